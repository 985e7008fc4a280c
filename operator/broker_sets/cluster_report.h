// SPDX-License-Identifier: Apache-2.0
// The broker sets' part of a GantryCluster's status, as `kubectl get gantry` shows it.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "client/connections.h"
#include "membership_client/set_state.h"
#include "operator/common/broker_sets.h"
#include "operator/common/custom_resource.h"
#include "operator/placement/member_placement.h"

namespace gantry::ops {

// The state of one broker set, as far as its leader has reported it.
struct SetReport {
  BrokerSet set{};
  std::string version{};
  double in_per_second = 0;  // messages, over the last minute
  double out_per_second = 0;
  double disk_used = 0;               // fraction of the log's volume, from 0 to 1
  std::optional<std::int64_t> lag{};  // messages that groups have not consumed
  std::optional<membership_client::SetState> members{};
  std::optional<bool> serves_anonymous{};  // true if any member does; empty if unknown
  std::optional<Colocation> colocation{};
  std::optional<std::int64_t> feature_level{}, supported_level{};
  std::string refuses_because{};  // why the leader rejects all sends; empty if it does not
};

SetReport ask(const BrokerSet& set, client::Connections& connections);

// Adds a standby member's feature levels to its set's entry in the status, if it responds.
void add_standby_levels(const std::string& address, client::Connections& connections,
                        nlohmann::json& entry);

// Ready, Degraded, QuorumAtRisk, Progressing and AnonymousAccess.
std::vector<Condition> conditions_of(const std::vector<SetReport>& sets);

// Returns the status fields other than the conditions.
nlohmann::json summary_of(const std::vector<SetReport>& sets);

}  // namespace gantry::ops

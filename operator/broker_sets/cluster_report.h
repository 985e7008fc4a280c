// SPDX-License-Identifier: Apache-2.0
// What a GantryCluster shows of its broker sets: `kubectl get gantry`.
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

// One broker set, as far as its leader has answered.
struct SetReport {
  BrokerSet set{};
  std::string version{};
  double in_per_second = 0;  // messages, over the last minute
  double out_per_second = 0;
  double disk_used = 0;               // of the volume with the log, from 0 to 1
  std::optional<std::int64_t> lag{};  // messages that groups have not consumed
  std::optional<membership_client::SetState> members{};
  std::optional<bool> serves_anonymous{};  // any member does; empty: not known for all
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

// What stands beside them in the status.
nlohmann::json summary_of(const std::vector<SetReport>& sets);

}  // namespace gantry::ops

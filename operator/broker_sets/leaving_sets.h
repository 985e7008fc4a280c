// SPDX-License-Identifier: Apache-2.0
// Removes the broker sets beyond the chart's `broker.sets`, which the chart keeps. Closes each for
// writing once its topics have other sets, and deletes its StatefulSet once its messages are
// consumed. Volumes stay, unless the StatefulSet says otherwise. A standby deletes a set only after
// its primary has.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "base/clock.h"
#include "client/connections.h"
#include "client/name_server.h"
#include "config/operator_config.h"
#include "kube/api_client.h"
#include "kube/objects.h"
#include "operator/broker_sets/drain_records.h"
#include "operator/common/broker_sets.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

// Returns the brokerName of each set that is being removed.
std::vector<std::string> leaving_names(const config::OperatorConfig& config);

class LeavingSets {
 public:
  // All arguments must outlive this. Use it only on the thread of `client`.
  LeavingSets(const config::OperatorConfig& config, kube::ApiClient& client,
              const std::string& name_space, client::Connections& connections,
              client::NameServer& names, const Clock& clock);

  // `topics` maps a set to a topic that needs it open until a replacement set is. No set is closed
  // before the first call.
  void keep_open(std::map<std::string, std::string> topics) { needed_by_ = std::move(topics); }
  // Takes the next steps and returns ScaleInBlocked. If `act` is false, only reports them.
  Condition look_after(bool act, const std::stop_token& stop, const SiteView& site = {});
  // The sets whose StatefulSets have been deleted.
  const std::set<std::string>& drained() const { return drained_; }

 private:
  struct Leaving {
    std::string broker;
    std::string stateful_set;
  };
  void reopen_returned(const SiteView& site);
  // Each returns what keeps the set from being deleted, or an empty string.
  std::string close(const BrokerSet& set, bool act);
  std::string drain(const std::string& broker, bool act);
  std::string follow_primary(const std::string& broker, bool act, const SiteView& site);

  std::vector<Leaving> sets_;               // in ascending order
  const std::vector<std::string> staying_;  // brokerName of each
  const std::string cluster_;
  std::set<std::string> drained_;
  std::optional<std::map<std::string, std::string>> needed_by_;
  std::map<std::string, std::int64_t> closed_since_us_;  // by set
  const Clock& clock_;
  kube::Objects stateful_sets_;
  client::Connections& connections_;
  client::NameServer& names_;
  DrainRecords records_;
};

}  // namespace gantry::ops

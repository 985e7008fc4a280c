// SPDX-License-Identifier: Apache-2.0
// What the brokers of a simulated set answer to their sidecars. The rules are those of
// broker/control/replication; only HTTP and the connections between members are left out.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "broker/control/replication/stop_permits.h"
#include "membership_client/set_state.h"
#include "tests/sim/cluster.h"

namespace gantry::simtest {

class SetApi {
 public:
  explicit SetApi(Cluster& cluster) : cluster_(cluster) {}

  // As that member knows it.
  membership_client::SetState state(Node& node);
  // Whom `node` takes for the leader, if that one does lead.
  Result<Node*> leader_of(Node& node);

  // These only begin a change: whoever asked sees later what came of it.
  Result<void> join(Node& leader, const std::string& address);
  Result<void> promote(Node& leader, const std::string& uuid);
  Result<void> demote(Node& leader, const std::string& uuid);
  Result<void> remove(Node& leader, const std::string& uuid);
  Result<void> may_stop(Node& leader, const std::string& uuid);
  Result<void> waits(Node& leader, const std::string& uuid);

  // Called with each membership that a leader begins to use.
  std::function<void(const raft::Membership&)> on_change;
  // Its process has ended.
  void forget(const Node& node) { permits_.erase(node.number()); }

 private:
  broker::StopPermits& permits_of(Node& node);
  static Result<void> hand_over_if_self(Node& leader, const std::string& uuid);
  Result<void> change(Node& leader, const raft::Membership& next);

  Cluster& cluster_;
  std::map<int, broker::StopPermits> permits_;  // by node
};

}  // namespace gantry::simtest

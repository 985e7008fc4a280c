// SPDX-License-Identifier: Apache-2.0
#include "operator/broker_sets/leader_spread.h"

#include <algorithm>
#include <map>
#include <utility>

namespace gantry::ops {
namespace {

using membership_client::SetMember;

// Returns the leader if every member is a healthy pod and no change is pending, or else null.
const SetMember* settled_leader(const SetReport& report, const PodMap& map) {
  if (!report.members || !report.members->waiting.empty()) return nullptr;
  const SetMember* leader = nullptr;
  for (const SetMember& member : report.members->members) {
    const BrokerPod* pod = map.pod_at(member.address);
    if (pod == nullptr || !pod->serving || !member.follows) return nullptr;
    if (member.leader) leader = &member;
  }
  return leader;
}

bool accepts_leaders(const PodMap& map, const std::string& name) {
  const auto node = std::ranges::find(map.nodes, name, &kube::Node::name);
  return node == map.nodes.end() || node->usable;
}

}  // namespace

std::optional<LeaderMove> plan_leader_move(const std::vector<SetReport>& sets, const PodMap& map) {
  std::map<std::string, int> leaders;  // node name -> number of leaders on that node
  for (const SetReport& report : sets) {
    const SetMember* leader = settled_leader(report, map);
    if (leader == nullptr) return std::nullopt;
    ++leaders[map.pod_at(leader->address)->node];
  }
  std::optional<LeaderMove> best;
  int best_difference = 1;
  for (const SetReport& report : sets) {
    const SetMember& leader = *settled_leader(report, map);
    const std::string& from = map.pod_at(leader.address)->node;
    for (const SetMember& member : report.members->members) {
      const std::string& to = map.pod_at(member.address)->node;
      const int difference = leaders[from] - leaders[to];
      if (!member.voter || difference <= best_difference || !accepts_leaders(map, to)) continue;
      best_difference = difference;
      best = {report.set.name, leader.http_address, member.uuid, from, to};
    }
  }
  return best;
}

std::optional<LeaderMove> LeaderSpread::observe(const std::vector<SetReport>& sets,
                                                const PodMap& map) {
  const auto move = plan_leader_move(sets, map);
  times_ = move == std::exchange(planned_, move) ? times_ + 1 : 1;
  return times_ < kObservations ? std::nullopt : std::exchange(planned_, std::nullopt);
}

}  // namespace gantry::ops

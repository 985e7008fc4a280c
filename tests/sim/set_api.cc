// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/set_api.h"

#include <algorithm>

#include "broker/control/replication/member_rules.h"

namespace gantry::simtest {
namespace {

const raft::Core& core_of(Node& node) { return node.storage().replica().core(); }

}  // namespace

membership_client::SetState SetApi::state(Node& node) {
  const raft::Core& core = core_of(node);
  membership_client::SetState set{.self = core.self(), .leader = core.leader()};
  for (const raft::Member& member : core.membership().members) {
    const Node* const other = cluster_.by_uuid(member.id);
    membership_client::SetMember shown{.uuid = member.id,
                                       .address = member.address,
                                       .voter = member.voter,
                                       .leader = member.id == core.leader(),
                                       .self = other == &node,
                                       .connected = other != nullptr && other->up()};
    shown.follows = shown.leader;
    if (const auto it = core.progress().find(member.id);
        core.leading() && it != core.progress().end()) {
      shown.follows = core.answers(it->second) && !it->second.recovering &&
                      it->second.state() == raft::Progress::State::kReplicate;
    }
    set.members.push_back(std::move(shown));
  }
  for (const auto& other : cluster_.nodes()) {
    if (other->up() && core.membership().find(other->uuid()) == nullptr) {
      set.candidates.push_back({other->uuid(), other->address()});
    }
  }
  return set;
}

Result<Node*> SetApi::leader_of(Node& node) {
  const raft::MemberId& id = core_of(node).leader();
  Node* const leader = id.empty() ? nullptr : cluster_.by_uuid(id);
  if (leader != nullptr && leader->leading()) return leader;
  return make_error(ErrorCode::kUnavailable, "there is no leader");
}

Result<void> SetApi::join(Node& leader, const std::string& address) {
  const auto& nodes = cluster_.nodes();
  const auto newcomer = std::ranges::find(nodes, address, &Node::address);
  if (newcomer == nodes.end() || !(*newcomer)->up()) {
    return make_error(ErrorCode::kUnavailable, "it is being connected");
  }
  raft::Membership next = core_of(leader).membership();
  if (next.find((*newcomer)->uuid()) != nullptr) return {};
  next.put({(*newcomer)->uuid(), address, next.free_number(), false});
  return change(leader, next);
}

Result<void> SetApi::promote(Node& leader, const std::string& uuid) {
  raft::Membership next = core_of(leader).membership();
  const raft::Member* const known = next.find(uuid);
  if (known == nullptr || known->voter) return {};
  GANTRY_TRY(broker::check_promotion(core_of(leader), permits_of(leader), *known));
  raft::Member member = *known;
  member.voter = true;
  next.put(member);
  return change(leader, next);
}

Result<void> SetApi::demote(Node& leader, const std::string& uuid) {
  raft::Membership next = core_of(leader).membership();
  const raft::Member* const known = next.find(uuid);
  if (known == nullptr || !known->voter) return {};
  GANTRY_TRY(broker::check_demotion(core_of(leader), permits_of(leader), *known));
  GANTRY_TRY(hand_over_if_self(leader, uuid));
  raft::Member member = *known;
  member.voter = false;
  next.put(member);
  return change(leader, next);
}

Result<void> SetApi::remove(Node& leader, const std::string& uuid) {
  raft::Membership next = core_of(leader).membership();
  const raft::Member* const known = next.find(uuid);
  if (known == nullptr) return make_error(ErrorCode::kNotFound, "it is no member");
  GANTRY_TRY(broker::check_removal(core_of(leader), permits_of(leader), *known));
  GANTRY_TRY(hand_over_if_self(leader, uuid));
  next.remove(uuid);
  return change(leader, next);
}

Result<void> SetApi::hand_over_if_self(Node& leader, const std::string& uuid) {
  if (uuid != leader.uuid()) return {};
  sim::SimLoop::Task hand_over = [&] {
    ignore_result(leader.storage().replica().transfer({}, true), "it is asked for again");
  };
  leader.loop().enter(hand_over);
  return make_error(ErrorCode::kUnavailable, "the leader hands over first");
}

Result<void> SetApi::may_stop(Node& leader, const std::string& uuid) {
  return permits_of(leader).ask(core_of(leader), uuid);
}

Result<void> SetApi::waits(Node& leader, const std::string& uuid) {
  return permits_of(leader).wait(core_of(leader), uuid);
}

broker::StopPermits& SetApi::permits_of(Node& node) {
  return permits_.try_emplace(node.number(), node.clock).first->second;
}

Result<void> SetApi::change(Node& leader, const raft::Membership& next) {
  GANTRY_TRY(core_of(leader).may_change(next));
  sim::SimLoop::Task begin = [&] {
    leader.storage().replica().change_membership(next, [](const Result<void>&) {});
  };
  leader.loop().enter(begin);
  on_change(core_of(leader).membership());
  return make_error(ErrorCode::kUnavailable, "it is not committed yet");
}

}  // namespace gantry::simtest

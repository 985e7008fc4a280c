// SPDX-License-Identifier: Apache-2.0
// Changes the members of the broker set, one at a time, and its leader. Only the leader decides.
// Every request may be repeated; members are named by their uuid. Log shard only.
//
//   join     a connected stranger becomes a learner: it gets the log and is not counted
//   promote  a learner that has caught up becomes a voter
//   demote   a voter becomes a learner; the leader hands over first
//   remove   a member leaves; the leader hands over first
//   stop     a member may be away for a while, see StopPermits
//
// One request is for a set that can no longer elect a leader:
//
//   recover  this member begins again as the only voter; see raft::Core::recover()
//
// Errors: kUnavailable - not the leader, or ask again in a moment; kNotFound - no such member;
// kConflict and kInvalidArgument - refused, the message says why.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "broker/control/context.h"
#include "broker/control/replication/stop_permits.h"
#include "logging/log_deduplicator.h"
#include "raft_transport/hello.h"
#include "replog/replica.h"
#include "storage/storage.h"

namespace gantry::broker {

class RaftPeers;

class MembershipManager final : private LifecycleListener {
 public:
  using Done = replog::Replica::Done;
  // Every voter of the set but this member, which is asked, is in one of the two.
  struct Recovery {
    std::vector<raft::MemberId> survivors, given_up;
  };
  using HandedOver = std::move_only_function<void(Result<raft::MemberId> leader)>;

  MembershipManager(BrokerContext& context, storage::Storage& storage, RaftPeers& peers);
  ~MembershipManager() override;

  // `uuid` or `address` (host:port of the Raft listener) or both. `done` when committed.
  void join(const raft::MemberId& uuid, const std::string& address, Done done);
  void promote(const raft::MemberId& uuid, Done done);
  void demote(const raft::MemberId& uuid, Done done);
  void remove(const raft::MemberId& uuid, Done done);
  // Whether the others can do without a member that is about to stop.
  Result<void> may_stop(const raft::MemberId& uuid);
  // The member is in maintenance, but will not stop without asking again.
  Result<void> waits(const raft::MemberId& uuid);
  // Begins to hand over leadership; empty: to the voter that is furthest ahead.
  Result<void> transfer(const raft::MemberId& target);
  // ... and waits: `done` gets the next leader, or why leadership stays or nobody is known to have
  // it, after some seconds at most.
  void hand_over(const raft::MemberId& target, HandedOver done);
  // ... because this member stops: to one in maintenance if there is nobody else.
  void leave(HandedOver done);
  // Durable when it returns. Done already is done.
  Result<void> recover(const Recovery& recovery);
  void set_passive(bool passive) { storage_.replica().set_passive(passive); }  // see raft::Core

 private:
  struct Plan {
    raft::Membership next;
    std::string what;  // for the log; empty: it is so already
  };

  const raft::Core& core() const { return storage_.replica().core(); }
  Result<raft_transport::Hello> candidate(const raft::MemberId& uuid, const std::string& address);
  Result<void> check_candidate(const raft_transport::Hello& hello) const;
  Result<void> check_address(const raft::Membership& group, const raft::Member& member) const;
  Result<Plan> plan_join(const raft::MemberId& uuid, const std::string& address);
  Result<Plan> plan_promotion(const raft::MemberId& uuid) const;
  Result<void> hand_over_if_self(const raft::MemberId& uuid);
  Result<Plan> plan_demotion(const raft::MemberId& uuid);
  Result<Plan> plan_removal(const raft::MemberId& uuid);
  // Changes the membership, or says why not; a refusal that repeats itself is logged once.
  void carry_out(const std::string& request, Result<Plan> plan, Done done);
  void refused(const std::string& request, const Error& why);
  bool recovered_already(const Recovery& recovery) const;
  Result<void> check_recovery(const Recovery& recovery) const;
  void on_raft_changed() override;
  Result<void> begin_transfer(const raft::MemberId& target, bool leaves);
  void wait_for_leader(const Result<void>& begun, HandedOver done);
  void settle_hand_over();
  void end_hand_over(const Result<raft::MemberId>& leader);

  BrokerContext& context_;
  storage::Storage& storage_;
  RaftPeers& peers_;
  logging::LogDeduplicator news_;  // of refusals, by request
  StopPermits permits_;
  std::vector<HandedOver> handing_over_;
  std::unique_ptr<runtime::Timer> hand_over_timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

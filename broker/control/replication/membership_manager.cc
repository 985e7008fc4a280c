// SPDX-License-Identifier: Apache-2.0
#include "broker/control/replication/membership_manager.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "broker/control/replication/member_rules.h"
#include "broker/control/replication/raft_peers.h"
#include "logging/log.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("group");

// A broker cannot join if its clock differs from the leader's by this much or more.
constexpr std::int64_t kClocksTooFarApartMs = 60000;
constexpr std::chrono::seconds kTransferWaitMax{3};

std::unexpected<Error> not_leader() {
  return make_error(ErrorCode::kUnavailable, "this member is not the leader of its broker set");
}

}  // namespace

MembershipManager::MembershipManager(BrokerContext& context, storage::Storage& storage,
                                     RaftPeers& peers)
    : LifecycleListener(context.lifecycle, Stage::kReplication),
      context_(context),
      storage_(storage),
      peers_(peers),
      log_deduplicator_(context.clock),
      permits_(context.clock) {}

MembershipManager::~MembershipManager() {
  lifetime_.end();
  end_transfer(make_error(ErrorCode::kUnavailable, "the broker is stopping"));
}

Result<raft_transport::Hello> MembershipManager::candidate(const raft::MemberId& uuid,
                                                           const std::string& address) {
  if (uuid.empty() && address.empty()) {
    return make_error(ErrorCode::kInvalidArgument, "a uuid or an address is required");
  }
  if (!address.empty()) {
    const auto valid = net::parse_host_port(address);
    if (!valid) return make_error(ErrorCode::kInvalidArgument, "address: " + valid.error().message);
  }
  // A standalone broker has not opened its Raft port yet.
  GANTRY_TRY(peers_.open());
  auto hello = uuid.empty() ? peers_.hello_at(address) : peers_.hello_of(uuid);
  if (hello) return std::move(*hello);
  const std::string who = uuid.empty() ? address : "member " + uuid;
  if (address.empty()) {
    return make_error(ErrorCode::kUnavailable,
                      fmt::format("{} is not connected to this broker set; give its address "
                                  "(host:raftListenPort)",
                                  who));
  }
  peers_.invite(address);
  const std::string problem = peers_.problem_at(address);
  if (!problem.empty()) return make_error(ErrorCode::kConflict, problem);
  return make_error(
      ErrorCode::kUnavailable,
      fmt::format("connecting to {}; retry in a moment. A joining member needs an empty store and "
                  "raftInitialMembers: a standalone broker does not listen on its Raft port",
                  who));
}

// Checks a joining broker's feature level and clock, and that its store is empty or shares this
// broker set's log.
Result<void> MembershipManager::check_candidate(const raft_transport::Hello& hello) const {
  const raft::Membership& ours = core().membership();
  const std::uint32_t level = static_cast<std::uint32_t>(storage_.state().feature_level());
  if (hello.feature_level < level) {
    return make_error(ErrorCode::kConflict,
                      fmt::format("{} supports feature level {}, this broker set uses {}",
                                  hello.address, hello.feature_level, level));
  }
  const std::int64_t ahead_ms = peers_.clock_ahead_ms(hello.member_uuid);
  if (std::abs(ahead_ms) >= kClocksTooFarApartMs) {
    return make_error(
        ErrorCode::kConflict,
        fmt::format("the clock of {} is {} ms {} the leader's: synchronize the clocks, restart "
                    "that member and retry",
                    hello.address, std::abs(ahead_ms), ahead_ms > 0 ? "ahead of" : "behind"));
  }
  if (!hello.formed || ours.find(hello.member_uuid) != nullptr) return {};
  for (const raft::Member& member : hello.membership.members) {
    if (member.id != hello.member_uuid && ours.find(member.id) != nullptr) return {};
  }
  return make_error(
      ErrorCode::kConflict,
      fmt::format("{} belongs to another broker set of {} members; only an empty store, started "
                  "with raftInitialMembers naming a member of this set, can join",
                  hello.address, hello.membership.members.size()));
}

// Fails if another member has the same address. However, a learner can reuse a disconnected
// member's address. This lets a broker that has lost its disk rejoin with a new uuid.
Result<void> MembershipManager::check_address(const raft::Membership& membership,
                                              const raft::Member& member) const {
  for (const raft::Member& other : membership.members) {
    if (other.id == member.id || other.address != member.address) continue;
    if (!member.voter && !peers_.hello_of(other.id)) continue;
    return make_error(
        ErrorCode::kConflict,
        fmt::format(
            "member {} already has the address {}; remove it first if it is permanently lost",
            other.id, other.address));
  }
  return {};
}

Result<MembershipManager::Plan> MembershipManager::plan_join(const raft::MemberId& uuid,
                                                             const std::string& address) {
  const auto hello = GANTRY_TRY(candidate(uuid, address));
  GANTRY_TRY(check_candidate(hello));
  if (!address.empty() && address != hello.address) {
    const auto there = peers_.hello_at(address);
    if (!there || there->member_uuid != hello.member_uuid) {
      return make_error(ErrorCode::kConflict,
                        fmt::format("member {} advertises the address {}, not {}",
                                    hello.member_uuid, hello.address, address));
    }
  }
  raft::Member member{hello.member_uuid, address.empty() ? hello.address : address, 0, false};
  raft::Membership next = core().membership();
  if (const raft::Member* known = next.find(member.id)) {
    if (known->address == member.address) return Plan{};
    member.number = known->number;
    member.voter = known->voter;
  } else {
    member.number = next.free_number();
  }
  GANTRY_TRY(check_address(next, member));
  // A standalone broker's own member entry has no Raft address yet, so it is filled in now.
  raft::Member self = *next.find(core().self());
  if (self.address.empty()) {
    self.address = peers_.self().address;
    next.put(self);
  }
  next.put(member);
  return Plan{std::move(next),
              fmt::format("member {} at {} is a {} with number {}", member.id, member.address,
                          member.voter ? "voter" : "learner", member.number)};
}

Result<MembershipManager::Plan> MembershipManager::plan_promotion(
    const raft::MemberId& uuid) const {
  raft::Membership next = core().membership();
  const raft::Member* known = next.find(uuid);
  if (known == nullptr) return no_member(uuid);
  if (known->voter) return Plan{};
  GANTRY_TRY(check_promotion(core(), permits_, *known));
  raft::Member member = *known;
  member.voter = true;
  GANTRY_TRY(check_address(next, member));
  next.put(member);
  return Plan{std::move(next), fmt::format("member {} is a voter", uuid)};
}

Result<void> MembershipManager::transfer_if_self(const raft::MemberId& uuid) {
  if (uuid != core().self()) return {};
  GANTRY_TRY(begin_transfer({}, true));
  return make_error(
      ErrorCode::kUnavailable,
      "the leader must transfer leadership before it stops being a voter; retry in a moment");
}

Result<MembershipManager::Plan> MembershipManager::plan_demotion(const raft::MemberId& uuid) {
  raft::Membership next = core().membership();
  const raft::Member* known = next.find(uuid);
  if (known == nullptr) return no_member(uuid);
  if (!known->voter) return Plan{};
  GANTRY_TRY(check_demotion(core(), permits_, *known));
  GANTRY_TRY(transfer_if_self(uuid));
  raft::Member member = *known;
  member.voter = false;
  next.put(member);
  return Plan{std::move(next), fmt::format("member {} is a learner", uuid)};
}

Result<MembershipManager::Plan> MembershipManager::plan_removal(const raft::MemberId& uuid) {
  raft::Membership next = core().membership();
  const raft::Member* known = next.find(uuid);
  if (known == nullptr) return no_member(uuid);
  GANTRY_TRY(check_removal(core(), permits_, *known));
  GANTRY_TRY(transfer_if_self(uuid));
  next.remove(uuid);
  return Plan{std::move(next), fmt::format("member {} is removed", uuid)};
}

void MembershipManager::join(const raft::MemberId& uuid, const std::string& address, Done done) {
  if (!storage_.leading()) return done(not_leader());
  carry_out(fmt::format("join uuid=\"{}\" address=\"{}\"", uuid, address), plan_join(uuid, address),
            std::move(done));
}

void MembershipManager::promote(const raft::MemberId& uuid, Done done) {
  if (!storage_.leading()) return done(not_leader());
  carry_out(fmt::format("promote uuid=\"{}\"", uuid), plan_promotion(uuid), std::move(done));
}

void MembershipManager::demote(const raft::MemberId& uuid, Done done) {
  if (!storage_.leading()) return done(not_leader());
  carry_out(fmt::format("demote uuid=\"{}\"", uuid), plan_demotion(uuid), std::move(done));
}

void MembershipManager::remove(const raft::MemberId& uuid, Done done) {
  if (!storage_.leading()) return done(not_leader());
  carry_out(fmt::format("remove uuid=\"{}\"", uuid), plan_removal(uuid), std::move(done));
}

Result<void> MembershipManager::may_stop(const raft::MemberId& uuid) {
  if (!storage_.leading()) return not_leader();
  return permits_.ask(core(), uuid);
}

Result<void> MembershipManager::waits(const raft::MemberId& uuid) {
  if (!storage_.leading()) return not_leader();
  return permits_.wait(core(), uuid);
}

void MembershipManager::carry_out(const std::string& request, Result<Plan> plan, Done done) {
  if (!plan) {
    refused(request, plan.error());
    return done(std::unexpected(plan.error()));
  }
  if (!plan->what.empty()) {
    if (const auto may = core().may_change(plan->next); !may) {
      refused(request, may.error());
      return done(may);
    }
  }
  log_deduplicator_.settled(request);
  if (plan->what.empty()) return done({});
  storage_.replica().change_membership(
      plan->next,
      [what = std::move(plan->what), done = std::move(done)](Result<void> result) mutable {
        if (result) {
          kLog.info("membership: {}", what);
        } else {
          kLog.warn("membership change failed wanted=\"{}\": {}", what, result.error().message);
        }
        done(std::move(result));
      });
}

void MembershipManager::refused(const std::string& request, const Error& why) {
  // Do not log kUnavailable, which only means "try again".
  if (why.code == ErrorCode::kUnavailable || !log_deduplicator_.is_new(request, why.message))
    return;
  kLog.warn("membership change rejected request={} reason=\"{}\"", request, why.message);
}

// Whether an earlier recovery has already removed all members that this one would remove.
bool MembershipManager::recovered_already(const Recovery& recovery) const {
  const raft::Membership& membership = core().membership();
  return !core().given_up() && !recovery.given_up.empty() && membership.is_voter(core().self()) &&
         std::ranges::all_of(recovery.given_up,
                             [&](const raft::MemberId& id) { return membership.gave_up(id); });
}

Result<void> MembershipManager::check_recovery(const Recovery& recovery) const {
  const auto in = [](const std::vector<raft::MemberId>& list, const raft::MemberId& id) {
    return std::ranges::find(list, id) != list.end();
  };
  const raft::Membership& membership = core().membership();
  for (const raft::MemberId& id : recovery.given_up) {
    if (id == core().self() || !membership.is_voter(id)) {
      return make_error(
          ErrorCode::kInvalidArgument,
          fmt::format("{} must be a voter of this broker set, and not this member itself", id));
    }
  }
  for (const raft::Member& member : membership.members) {
    if (!member.voter || member.id == core().self()) continue;
    if (in(recovery.survivors, member.id) == in(recovery.given_up, member.id)) {
      return make_error(
          ErrorCode::kInvalidArgument,
          fmt::format("voter {} at {} must be listed either as a survivor or as given up",
                      member.id, member.address));
    }
  }
  for (const raft::MemberId& id : recovery.given_up) {
    const auto hello = peers_.hello_of(id);
    if (!hello) continue;
    return make_error(
        ErrorCode::kConflict,
        fmt::format("member {} at {} is reachable: it cannot be given up", id, hello->address));
  }
  if (storage_.state().applied() < storage_.log().begin()) {
    return make_error(ErrorCode::kConflict,
                      "this member has not finished installing its leader's snapshot");
  }
  return storage_.replica().core().may_recover(recovery.survivors);
}

Result<void> MembershipManager::recover(const Recovery& recovery) {
  const std::string request =
      fmt::format("recover survivors=\"{}\" givenUp=\"{}\"", fmt::join(recovery.survivors, ","),
                  fmt::join(recovery.given_up, ","));
  if (recovered_already(recovery)) return {};
  const LogPosition committed = core().committed();
  const raft::LogEnd end = core().log_end();
  const raft::Membership before = core().membership();
  auto done = check_recovery(recovery);
  if (done) done = storage_.replica().recover(recovery.survivors);
  if (!done) {
    refused(request, done.error());
    return done;
  }
  log_deduplicator_.settled(request);
  std::vector<std::string> gone;
  for (const raft::Member& member : before.members) {
    if (member.id == core().self()) continue;
    gone.push_back(
        fmt::format("{} {} at {}", member.voter ? "voter" : "learner", member.id, member.address));
  }
  kLog.warn(
      "forced recovery: the broker set restarts with only this member; the other members are given "
      "up, and data that is not in this member's log is lost recovery={} term={} lastTerm={} "
      "end={} committed={} givenUp=\"{}\"",
      core().membership().recoveries.back().id, core().term().v, end.last_term.v, end.end.v,
      committed.v, fmt::join(gone, ", "));
  return {};
}

Result<void> MembershipManager::begin_transfer(const raft::MemberId& target, bool leaves) {
  if (!storage_.leading()) return not_leader();
  // Flushes the consumer offsets first, because the next leader knows only the flushed offsets.
  storage_.offsets().flush([](const Result<void>&) {});
  return storage_.replica().transfer(target, leaves);
}

Result<void> MembershipManager::transfer(const raft::MemberId& target) {
  return begin_transfer(target, false);
}

void MembershipManager::transfer_leadership(const raft::MemberId& target, TransferDone done) {
  wait_for_leader(begin_transfer(target, false), std::move(done));
}

void MembershipManager::leave(TransferDone done) {
  wait_for_leader(begin_transfer({}, true), std::move(done));
}

void MembershipManager::wait_for_leader(const Result<void>& begun, TransferDone done) {
  if (!begun) return done(std::unexpected(begun.error()));
  transfer_waiters_.push_back(std::move(done));
  transfer_timer_ = context_.loop.after(kTransferWaitMax, [this] {
    end_transfer(
        make_error(ErrorCode::kTimeout, "no leader is known after the leadership transfer"));
  });
  settle_transfer();
}

// Runs inside a call from replog::Replica. The work is posted, so that the callbacks of a finished
// leadership transfer cannot re-enter the Replica.
void MembershipManager::on_raft_changed() {
  if (transfer_waiters_.empty()) return;
  context_.loop.post(lifetime_.guard([this] { settle_transfer(); }));
}

void MembershipManager::settle_transfer() {
  const raft::Core& now = core();
  if (now.leading() && !now.transfer_target().empty()) return;  // transfer in flight
  if (!now.leading() && now.leader().empty()) return;           // election in progress
  end_transfer(now.leader());
}

void MembershipManager::end_transfer(const Result<raft::MemberId>& leader) {
  transfer_timer_.reset();
  for (TransferDone& done : std::exchange(transfer_waiters_, {})) done(leader);
}

}  // namespace gantry::broker

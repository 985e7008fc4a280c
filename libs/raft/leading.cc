// SPDX-License-Identifier: Apache-2.0
// The leader's part of Core: replication, commits and membership changes.
#include <algorithm>
#include <cassert>

#include "raft/core.h"

namespace gantry::raft {
namespace {

// Clients and NameServers might not know the address of a member that has just restarted or
// reconnected. Leadership transfers avoid such a member for this many election timeouts.
constexpr int kNewTimeouts = 10;

}  // namespace

void Core::tick_leader() {
  if (++quorum_elapsed_ >= options_.election_ticks) {
    quorum_elapsed_ = 0;
    check_quorum();
    if (role_ != Role::kLeader) return;
  }
  if (!transfer_to_.empty() && ++transfer_elapsed_ >= options_.election_ticks) give_up_transfer();
  // A leader with a hung disk stalls the broker set, so it transfers leadership.
  if (flush_ticks_ > options_.election_ticks && transfer_to_.empty()) {
    ignore_result(transfer({}, true), "the next tick tries again");
  }
  const bool beat = ++heartbeat_elapsed_ >= options_.heartbeat_ticks;
  if (beat) heartbeat_elapsed_ = 0;
  for (auto& [id, progress] : progress_) {
    ++progress.silent_ticks;
    if (progress.shunned_ticks > 0) --progress.shunned_ticks;
    if (progress.new_ticks > 0) --progress.new_ticks;
    if (progress.unanswered(options_.resend_ticks)) progress.resend();
    if (beat) {
      heartbeat(id, progress);
      progress.release_probe();
    }
    send_appends(id, progress);
    if (!progress.commit_told) heartbeat(id, progress);
  }
}

void Core::follow_membership() {
  const Membership& membership = memberships_.current();
  std::erase_if(progress_, [&](const auto& p) { return membership.find(p.first) == nullptr; });
  for (const Member& member : membership.members) {
    if (member.id != options_.self) progress_.try_emplace(member.id, Progress(end_));
  }
}

void Core::on_term_started(LogPosition start, LogPosition end, CommitMode mode) {
  epochs_.add({hard_.term, start, false});
  term_start_ = start;
  term_pending_ = false;
  has_caught_up_ = true;
  mode_ = mode;
  output_.role_changed = true;
  on_appended(end);
}

void Core::on_appended(LogPosition end) {
  end_ = std::max(end_, end);
  broadcast();
}

void Core::on_membership_appended(const MembershipLog::Entry& entry) {
  memberships_.add(entry);
  follow_membership();
  on_appended(entry.end);
}

void Core::retry() { broadcast(); }

void Core::broadcast() {
  if (role_ != Role::kLeader) return;
  for (auto& [id, progress] : progress_) send_appends(id, progress);
}

void Core::send_appends(const MemberId& to, Progress& progress) {
  while (progress.may_send(options_.inflight_max, options_.inflight_bytes_max)) {
    if (progress.next() < begin_) {
      progress.snapshot();
      return send(to, describe_install());
    }
    if (progress.next() >= end_) {
      if (progress.state() == Progress::State::kProbe) {
        send_append(to, progress, progress.next(), progress.next());
      }
      break;
    }
    const auto bound = bounds_.bound(progress.next(), options_.append_bytes_max);
    if (!bound) break;
    // `bound` can exceed end_, because records reach the log before on_appended() tells Core of
    // them.
    send_append(to, progress, progress.next(), std::min(*bound, end_));
  }
}

void Core::send_append(const MemberId& to, Progress& progress, LogPosition from, LogPosition end) {
  Append append;
  append.from = from;
  append.to = end;
  append.term_before = epochs_.term_before(from);
  append.commit = commit_;
  append.leader_end = end_;
  append.epochs = epochs_.starting_in(from, end);
  append.memberships = memberships_.starting_in(from, end);
  // A lagging follower with an obsolete membership could win an election without a quorum of the
  // current voters. So send the newest committed membership now, ahead of its log record.
  const MembershipLog::Entry& newest = memberships_.all().front();
  if (newest.start >= end && newest.end.v > 0) append.memberships.push_back(newest);
  progress.sent(end);
  progress.commit_told = true;
  send(to, std::move(append));
}

// A heartbeat is an empty append at the matched position, so it is never rejected.
Append Core::heartbeat_for(const Progress& progress) const {
  Append beat;
  beat.from = beat.to = progress.matched();
  beat.term_before = epochs_.term_before(beat.from);
  beat.commit = commit_;
  beat.leader_end = end_;
  return beat;
}

void Core::heartbeat(const MemberId& to, Progress& progress) {
  progress.commit_told = true;
  send(to, heartbeat_for(progress));
}

InstallSnapshot Core::describe_install() const {
  InstallSnapshot install;
  install.begin = begin_;
  install.position = commit_;
  install.leader_end = end_;
  for (const Epoch& epoch : epochs_.all()) {
    if (epoch.start < begin_) install.epochs.push_back(epoch);
  }
  // Send the newest committed membership. Uncommitted memberships arrive later, with the log.
  install.membership = memberships_.all().front();
  return install;
}

// Marks the sender as active and returns its Progress. Returns null if the sender is not a member,
// or has restarted since it sent the message.
Progress* Core::progress_of(const Message& message) {
  const auto it = progress_.find(message.from);
  if (it == progress_.end() || message.start < it->second.start) return nullptr;
  Progress& progress = it->second;
  bool came_back = !answers(progress);
  if (message.start > progress.start) {
    if (progress.start != 0) {
      progress.forget();
      came_back = true;
    }
    progress.start = message.start;
  }
  if (came_back) progress.new_ticks = kNewTimeouts * options_.election_ticks;
  progress.active = true;
  progress.silent_ticks = 0;
  return &progress;
}

void Core::on_append_answer(const Message& message, const AppendAnswer& answer) {
  Progress* progress = progress_of(message);
  if (progress == nullptr) return;
  const bool counts_now = progress->recovering && !answer.recovering;
  progress->recovering = answer.recovering;
  progress->passive = answer.passive;
  if (progress->acknowledged(answer.matched, answer.written, answer.durable) || counts_now) {
    advance_commit();
  }
  if (role_ != Role::kLeader) return;
  // The response to a snapshot can get lost. Resume appends if the follower needs no snapshot.
  if (progress->state() == Progress::State::kSnapshot && progress->matched() >= begin_) {
    progress->probe(progress->matched());
  }
  send_appends(message.from, *progress);
  if (message.from == transfer_to_) drive_transfer();
}

void Core::on_append_refusal(const Message& message, const AppendRefusal& refusal) {
  Progress* progress = progress_of(message);
  if (progress == nullptr) return;
  progress->recovering = refusal.recovering;
  // Ignore stale rejections.
  if (progress->state() == Progress::State::kSnapshot) return;
  if (progress->state() == Progress::State::kReplicate &&
      (refusal.from <= progress->matched() || refusal.end < progress->matched())) {
    return;
  }
  if (progress->probing() && refusal.from != progress->next()) return;
  const LogPosition common =
      common_end(epochs_.all(), end_, refusal.epochs, refusal.end, refusal.commit);
  progress->refused(std::max(progress->matched(), std::min({common, refusal.from, end_})));
  send_appends(message.from, *progress);
}

void Core::on_install_answer(const Message& message, const InstallAnswer& answer) {
  Progress* progress = progress_of(message);
  if (progress == nullptr || progress->state() != Progress::State::kSnapshot) return;
  progress->recovering = true;
  progress->probe(std::min(answer.begin, end_));
  send_appends(message.from, *progress);
}

// A follower's response shows that the snapshot transfer is progressing, so postpone the timeout
// after which the snapshot is sent again.
void Core::on_snapshot_answer(const Message& message) {
  Progress* progress = progress_of(message);
  if (progress != nullptr && progress->state() == Progress::State::kSnapshot) {
    progress->snapshot_moves();
  }
}

// The highest position that a quorum has written or made durable, depending on `mode`.
LogPosition Core::quorum_reached(CommitMode mode, const Membership& membership) const {
  std::vector<LogPosition>& positions = reached_;
  positions.clear();
  for (const Member& member : membership.members) {
    if (!member.voter) continue;
    if (member.id == options_.self) {
      positions.push_back(mode == CommitMode::kDurable ? std::min(written_, durable_) : written_);
      continue;
    }
    const auto it = progress_.find(member.id);
    if (it == progress_.end() || it->second.recovering) {
      positions.emplace_back(0);
    } else {
      positions.push_back(mode == CommitMode::kDurable ? it->second.durable()
                                                       : it->second.written());
    }
  }
  return quorum_position(positions, membership.quorum());
}

// Returns the highest position that can be committed.
//
// Even under ASYNC_FLUSH, a membership record must be durable on a quorum of the new voters. A
// power failure could otherwise bring back the old membership. While that record is uncommitted,
// the records before it must be either:
// - written on a quorum of the old voters, or
// - durable on a quorum of the new voters.
LogPosition Core::committable() const {
  const Membership& newest = memberships_.current();
  const auto& all = memberships_.all();
  if (mode_ == CommitMode::kDurable || all.back().end <= commit_)
    return quorum_reached(mode_, newest);
  const LogPosition durable = quorum_reached(CommitMode::kDurable, newest);
  // Find the newest membership record that can commit. All earlier records commit with it.
  for (std::size_t i = all.size(); i-- > 0;) {
    const Membership& voters = all[i].membership;
    if (all[i].end > std::max(commit_, quorum_reached(CommitMode::kDurable, voters))) continue;
    const LogPosition written = quorum_reached(mode_, voters);
    return i + 1 == all.size() ? written : std::max(durable, std::min(written, all[i + 1].start));
  }
  return durable;
}

void Core::advance_commit() {
  if (role_ != Role::kLeader || term_pending_ || commit_ == end_) return;
  LogPosition position = committable();
  // Only records of the current term commit by counting replicas. Records of earlier terms commit
  // along with them (Raft paper, 5.4.2).
  if (position <= commit_ || position <= term_start_) return;
  // The other site continues the log after a hand-over, so a later term start must never commit.
  if (membership().handover) position = std::min(position, memberships_.all().back().end);
  if (position <= commit_) return;
  const bool membership_pending = memberships_.pending(commit_);
  assert(position <= end_);
  commit_ = position;
  memberships_.commit(commit_);
  output_.commit_advanced = true;
  for (auto& [id, progress] : progress_) progress.commit_told = false;
  broadcast();
  // During a membership change or leadership transfer, announce the commit at once. At other times,
  // the next append or tick carries it, which saves a round trip per append.
  if (membership_pending || !transfer_to_.empty()) {
    for (auto& [id, progress] : progress_) {
      if (!progress.commit_told) heartbeat(id, progress);
    }
  }
  drive_transfer();
  // A removed leader steps down once its removal is committed.
  if (!memberships_.pending(commit_) && !memberships_.current().is_voter(options_.self)) {
    const MemberId target = best_target(true);
    if (!target.empty()) send(target, TimeoutNow{});
    become_follower(hard_.term, {});
  }
}

Result<void> Core::may_change(const Membership& next) const {
  if (!accepting()) {
    return make_error(ErrorCode::kUnavailable, "only the leader changes the membership");
  }
  if (commit_ <= term_start_) {
    return make_error(ErrorCode::kUnavailable,
                      "nothing of this term is committed yet; try again in a moment");
  }
  if (memberships_.pending(commit_)) {
    return make_error(ErrorCode::kConflict,
                      "another change of the membership is not committed yet");
  }
  return check_change(memberships_.current(), next);
}

}  // namespace gantry::raft

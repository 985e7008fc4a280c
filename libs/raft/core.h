// SPDX-License-Identifier: Apache-2.0
// The Raft algorithm for one member of a broker set. Byte positions in the CommitLog serve as
// Raft's log indexes. The inputs are messages, ticks and reports of local disk progress; an Output
// says what to store, send and commit. The core is deterministic, and has no I/O, clock or thread.
// "Thesis" in this library means Diego Ongaro's dissertation on Raft.
//
// The driver (replog::Replica) owns the core and uses it on the log shard only. After every call it
// takes the Output and carries it out in the order of its fields.
//
// Differences from textbook Raft:
//  - A follower reports three positions: durable <= written <= matched (in memory). Commits count
//    `written` under ASYNC_FLUSH and `durable` under SYNC_FLUSH, on the leader as well.
//  - A member that may have lost acknowledged bytes is `recovering` until it has caught up with a
//    leader. It could help elect a leader that lacks those bytes, so its vote counts only in a
//    unanimous election. Its positions as a follower do not count for commits.
//  - A membership change commits by durable positions in every flush mode. Otherwise a power
//    failure could make members count votes by an obsolete membership. See committable().
//  - If retention has trimmed the log that a member needs, it gets a state snapshot and then the
//    remaining log. The driver sends the snapshot in pieces; the core treats them as heartbeats.
//  - If a quorum is lost for good, an operator can restart the broker set as a new Raft group of
//    one voter (recover(); docs/internals/adr/0009-recovery-without-a-majority.md).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "raft/epoch_table.h"
#include "raft/membership.h"
#include "raft/message.h"
#include "raft/progress.h"
#include "raft/quorum.h"

namespace gantry::raft {

enum class Role : std::uint8_t { kFollower, kPreCandidate, kCandidate, kLeader };
enum class CommitMode : std::uint8_t { kWritten, kDurable };  // ASYNC_FLUSH, SYNC_FLUSH

const char* to_string(Role role);

// Persistent state. It must be durable before the messages of the same Output are sent.
struct HardState {
  Term term;
  MemberId voted_for;  // empty if no vote was cast in `term`
  // Set while this member's log might lack bytes that it has acknowledged, as after a power
  // failure.
  bool recovering = false;
  // The membership that the last Core::recover() created after a loss of quorum, or empty. It
  // overrides all earlier memberships.
  Membership recovered{};
  // True if the broker set lost its quorum and was restarted without this member. This member's log
  // might conflict with that of the restarted set.
  bool given_up = false;
  bool operator==(const HardState&) const = default;
};

struct Options {
  MemberId self;
  std::uint64_t start = 1;  // incremented each time this member's process starts
  int election_ticks = 10;  // an election timeout is 1 to 2 times this
  int heartbeat_ticks = 1;
  int resend_ticks = 10;  // unanswered appends are resent after this long
  std::size_t inflight_max = 256;
  std::int64_t inflight_bytes_max = 16 << 20;
  std::int64_t append_bytes_max = 256 << 10;
  std::uint64_t seed = 1;  // seeds the random election timeouts
};

// Another voter's log positions, as it reported them during an election.
struct Heard {
  LogEnd log, committed;
  bool recovering = false;
  int ticks = 0;  // age of the report
};

// The membership that a peer announces in the handshake when it connects.
struct Introduction {
  MemberId from;
  Membership group;
  // True if the peer is verified to belong to this Raft group. A member that has no group yet
  // trusts its configured peers.
  bool trusted = false;
};

// Finds record boundaries in the local log, so that an append never splits a record.
class RecordBounds {
 public:
  virtual ~RecordBounds() = default;
  // Returns the end of a batch that starts at `from`. The batch has as many whole records as fit in
  // `bytes_max`, but at least one. End-of-file padding counts as part of the next record.
  // Returns nullopt if the bytes are not in memory, and calls Core::retry() once they are loaded.
  virtual std::optional<LogPosition> bound(LogPosition from, std::int64_t bytes_max) = 0;
};

// The persistent state and the log that this member found on disk when it started.
struct InitialLog {
  HardState hard;
  LogPosition begin, end, durable;
  LogPosition committed;  // known to be committed, at most `end`
  EpochTable epochs;
  MembershipLog memberships;
};

struct Output {
  // Make this state durable before acting on any other field.
  std::optional<HardState> save;
  // Truncate the log here. Zero and sync the removed range before writing anything else.
  std::optional<LogPosition> truncate;
  // Discard the log, restart it at install->begin, and load the snapshot that the leader sent.
  std::optional<InstallSnapshot> install;
  // The part [from, to) of the received Append that the caller must write to the log.
  struct Accept {
    LogPosition from, to;
  };
  std::optional<Accept> accept;
  // This member leads now: append the term-start record, then call on_term_started().
  bool start_term = false;
  bool role_changed = false;     // role(), leader(), term() or accepting() has changed
  bool commit_advanced = false;  // committed() has grown
  bool recovered = false;        // this member has caught up and is no longer recovering
  // The messages to send. An Append holds only a log range, whose bytes the caller must attach. For
  // an InstallSnapshot, the caller must send the recipient a snapshot.
  std::vector<Message> messages;
  // Describes a violated Raft invariant. If set, end the process without touching the log.
  std::optional<std::string> fault;
};

class Core {
 public:
  Core(Options options, InitialLog log, RecordBounds& bounds);

  void tick();
  // Ignores a message that check() rejects.
  void step(const Message& message);
  // Checks that the sender is a known member and the numbers are plausible. Returns kCorrupt for a
  // message that no correct member would send.
  Result<void> check(const Message& message) const;
  // Messages from unknown members are rejected, but after a missed membership change the leader can
  // be unknown. This makes the members listed in `introductions` known. An introduction counts only
  // if it lists this member and comes from a known or trusted peer.
  void set_introductions(const std::vector<Introduction>& introductions);
  // Starts an election without waiting for the timeout, if this member is eligible as a candidate.
  void campaign();

  // A leader calls this once per loop iteration with the new end of its log.
  void on_appended(LogPosition end);
  // Adds the epoch of the records that Apache RocketMQ wrote before Gantry took over the store.
  // Called when this member starts its term as the leader.
  void note_epoch(const Epoch& epoch) { epochs_.add(epoch); }
  void on_term_started(LogPosition start, LogPosition end, CommitMode mode);
  void on_membership_appended(const MembershipLog::Entry& entry);
  // Report how far the local log is written or durable. Only a truncation lowers these positions.
  // With `answer` false, a follower does not tell its leader yet. Use that if on_durable() is next.
  void on_written(LogPosition position, bool answer = true);
  void on_durable(LogPosition position);
  // Replication pauses when the log bytes to send are not in memory. Call this to resume it once
  // they are loaded.
  void retry();
  // Call this after installing the snapshot that Output::install asked for.
  void on_installed();
  // Sets how long the current flush has been running, or 0. Lets a leader detect a hung disk.
  void set_flush_ticks(int ticks) { flush_ticks_ = ticks; }
  // A member in maintenance is passive: it votes, but becomes the leader only as a last resort. It
  // waits longer before starting an election, and leadership transfers prefer other members. Making
  // a leader passive does not end its leadership; call transfer() for that.
  void set_passive(bool passive);
  // Retention removed the log below `begin`.
  void on_trimmed(LogPosition begin);

  // Whether the member has responded within an election timeout.
  bool answers(const Progress& progress) const {
    return progress.silent_ticks < options_.election_ticks;
  }

  // Checks whether the membership may change to `next` now. Fails with kConflict, kUnavailable or
  // kInvalidArgument.
  Result<void> may_change(const Membership& next) const;
  // Transfers leadership. Appends pause for up to one election timeout. An empty `target` picks the
  // best voter. If `leaves` is set, that can be a voter in maintenance, as a last resort.
  // Fails with kUnavailable if this member is not the leader, or no voter can take over.
  // Fails with kConflict if `target` is recovering or in maintenance.
  Result<void> transfer(const MemberId& target, bool leaves = false);

  // Checks whether recover() is allowed. `survivors` names the voters that still run. Their logs
  // must not be ahead of this member's. The errors are:
  // kConflict: recovery is not needed, or must start from another member.
  // kInvalidArgument: a survivor is not a voter.
  // kUnavailable: a survivor has not reported its log's end, or an unlisted voter was just active.
  Result<void> may_recover(const std::vector<MemberId>& survivors) const;
  // Forms a new Raft group `id` with this member as the only voter, keeping its log. Use it when
  // the quorum is lost for good. The next Output persists the change.
  Result<void> recover(const std::vector<MemberId>& survivors, const std::string& id);
  // Checks whether `newer` shows that the broker set was restarted without this member after a loss
  // of quorum. If so, this member ignores all further messages. Returns true if this call caused
  // that change.
  bool give_up(const Membership& newer);

  Output take_output();

  // Wraps `body` in a message from this member. The caller must send it; it is not in the Output.
  Message compose(const MemberId& to, decltype(Message::body) body) const;
  // Returns messages that tell peers that this member is alive. Send them during long work that
  // delays tick().
  std::vector<Message> signs_of_life() const;
  // Builds the InstallSnapshot message for a member that needs a snapshot from this leader.
  InstallSnapshot describe_install() const;
  // Whether this member must replace its log and state with the offered snapshot.
  bool needs(const InstallSnapshot& install) const;

  Role role() const { return role_; }
  Term term() const { return hard_.term; }
  const MemberId& self() const { return options_.self; }
  const MemberId& leader() const { return leader_; }  // empty if unknown
  // Ticks since a follower last heard from its leader; 0 if it has none.
  int leader_silent_ticks() const { return leading() || leader_.empty() ? 0 : election_elapsed_; }
  bool leading() const { return role_ == Role::kLeader; }
  // Whether appends are allowed: the leader has begun its term, and is neither transferring
  // leadership nor handing the set over to another site.
  bool accepting() const {
    return leading() && !term_pending_ && transfer_to_.empty() && !membership().handover;
  }
  bool recovering() const { return hard_.recovering; }
  // Whether, at any time since it started, this member was the leader or was at most
  // inflight_bytes_max behind the leader's commit position.
  bool has_caught_up() const { return has_caught_up_; }
  LogPosition committed() const { return commit_; }
  LogPosition begin() const { return begin_; }
  LogPosition end() const { return end_; }
  // The end of the leader's log, as last reported.
  LogPosition leader_end() const { return leading() ? end_ : std::max(leader_end_, end_); }
  bool passive() const { return passive_; }
  const EpochTable& epochs() const { return epochs_; }
  const Membership& membership() const { return memberships_.current(); }
  const MembershipLog& membership_log() const { return memberships_; }
  const HardState& hard_state() const { return hard_; }
  const std::map<MemberId, Progress>& progress() const { return progress_; }
  // The votes of the current election, so that diagnostics can name the missing voters.
  const std::map<MemberId, Ballot>& ballots() const { return ballots_; }
  const MemberId& transfer_target() const { return transfer_to_; }
  // The log positions that other voters recently reported in elections. Cleared once there is a
  // leader.
  const std::map<MemberId, Heard>& heard() const { return heard_; }
  bool given_up() const { return hard_.given_up; }
  LogEnd log_end() const { return {epochs_.term_before(end_), end_}; }

 private:
  // Defined in election.cc.
  void begin_pre_vote();
  void begin_election(bool transfer);
  void count();
  void become_follower(Term term, const MemberId& leader);
  void become_leader();
  void on_vote_request(const Message& message, const VoteRequest& request);
  void on_vote_answer(const Message& message, const VoteAnswer& answer);
  void on_timeout_now(const Message& message);
  bool may_campaign() const;
  bool follows_live_leader() const;
  void reset_election_timer();
  void check_quorum();
  void drive_transfer();
  bool reachable(const Progress& progress) const;
  void give_up_transfer();
  Result<void> may_lead(const MemberId& id, const Progress& progress) const;
  MemberId best_target(bool leaves) const;
  std::string why_nobody() const;

  // Defined in speakers.cc.
  bool knows(const MemberId& id) const;

  // Defined in recovery.cc.
  void note_heard(const MemberId& from, const LogEnd& log, const LogEnd& committed);
  void tick_heard();
  bool holds(const LogEnd& committed) const;
  Result<void> check_survivor(const Member& member, bool survives) const;

  // Defined in leading.cc.
  void on_append_answer(const Message& message, const AppendAnswer& answer);
  void on_append_refusal(const Message& message, const AppendRefusal& refusal);
  void on_install_answer(const Message& message, const InstallAnswer& answer);
  void on_snapshot_answer(const Message& message);
  Progress* progress_of(const Message& message);
  void tick_leader();
  LogPosition quorum_reached(CommitMode mode, const Membership& membership) const;
  LogPosition committable() const;
  void advance_commit();
  void send_appends(const MemberId& to, Progress& progress);
  void send_append(const MemberId& to, Progress& progress, LogPosition from, LogPosition end);
  void broadcast();
  Append heartbeat_for(const Progress& progress) const;
  void heartbeat(const MemberId& to, Progress& progress);
  void follow_membership();

  // Defined in following.cc.
  void on_append(const Message& message, const Append& append);
  void on_install(const Message& message, const InstallSnapshot& install);
  bool follow(const Message& message);
  std::optional<LogPosition> first_difference(const Append& append, LogPosition from) const;
  bool truncate_conflict(LogPosition at, LogPosition from);
  void refuse(const Message& message, const Append& append);
  bool has_leader_to_answer() const;
  AppendAnswer append_answer() const;
  void answer_append();
  void advance_commit_to(LogPosition commit);
  void note_leader_end(const Message& message, LogPosition leader_end);
  void note_recovered();

  void send(const MemberId& to, decltype(Message::body) body);
  void send_with_term(const MemberId& to, Term term, decltype(Message::body) body);
  Message compose_with_term(const MemberId& to, Term term, decltype(Message::body) body) const;
  void check_invariants();  // defined in invariants.cc
  void save_hard_state();
  void fault(std::string what);
  LogEnd committed_end() const { return {epochs_.term_before(commit_), commit_}; }
  int random_timeout();

  const Options options_;
  RecordBounds& bounds_;
  HardState hard_;
  Role role_ = Role::kFollower;
  MemberId leader_;

  // None of these positions exceeds end_.
  LogPosition begin_, end_, written_, durable_, commit_;
  EpochTable epochs_;
  MembershipLog memberships_;
  std::set<MemberId> introduced_;

  // A follower's log matches its leader's up to this position, which is at most end_.
  LogPosition matched_;
  LogPosition leader_end_;
  bool answer_due_ = false;
  bool has_caught_up_ = false;
  std::optional<LogPosition> recover_to_;  // a recovering member must catch up to this position
  bool installing_ = false;
  bool passive_ = false;

  // State for elections.
  std::map<MemberId, Ballot> ballots_;
  std::map<MemberId, Heard> heard_;
  int election_elapsed_ = 0;
  int election_timeout_ = 0;

  // State that only a leader uses.
  std::map<MemberId, Progress> progress_;
  bool term_pending_ = false;
  LogPosition term_start_;
  CommitMode mode_ = CommitMode::kWritten;
  int heartbeat_elapsed_ = 0;
  int quorum_elapsed_ = 0;
  MemberId transfer_to_;
  int transfer_elapsed_ = 0;
  bool transfer_sent_ = false;
  int flush_ticks_ = 0;

  std::uint64_t random_;
  Output output_;
  mutable std::vector<LogPosition> reached_;  // scratch space of quorum_reached()

  // The values that check_invariants() last saw, so that it can detect an illegal change.
  struct Checked {
    Term term;
    MemberId voted_for;
    LogPosition commit, end;
    bool leads = false;
  };
  Checked checked_{hard_.term, hard_.voted_for, commit_, end_};
};

}  // namespace gantry::raft

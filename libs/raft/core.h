// SPDX-License-Identifier: Apache-2.0
// The consensus core of one member of a broker set: Raft (Ongaro and Ousterhout 2014; Ongaro's
// thesis) with the byte position of the CommitLog as index. Pure: messages, ticks and reports of
// the own disk go in; what to store, send and commit comes out as Output. No I/O, clock, thread or
// randomness of its own: equal inputs give equal outputs.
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
//    remaining log. The driver splits the snapshot; to the core, the pieces only prove liveness.
//  - If a quorum is lost for good, an operator can restart the broker set as a new Raft group of
//    one voter (recover(); docs/adr/0009-recovery-without-a-majority.md).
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
  MemberId voted_for;  // empty: no vote in `term`
  // Acknowledged bytes may be missing from the log.
  bool recovering = false;
  // The result of the last recover(), or empty. It overrides memberships with fewer recoveries.
  Membership recovered{};
  // The group `recovered` excludes this member, so this log may have diverged from the group's.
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
  std::uint64_t seed = 1;  // of the election timeouts
};

// Another voter's log positions, as it reported them during an election.
struct Heard {
  LogEnd log, committed;
  bool recovering = false;
  int ticks = 0;  // age of the report
};

// The membership that a peer announces in its hello (the transport's handshake).
struct Introduction {
  MemberId from;
  Membership group;
  // The peer has proved that it belongs to the group (libs/raft_transport), or this member has no
  // group yet and was configured to contact that peer.
  bool trusted = false;
};

// Finds record boundaries in the local log, so that an append never splits a record.
class RecordBounds {
 public:
  virtual ~RecordBounds() = default;
  // Returns the last record end in (from, from + bytes_max], or else the end of the first record.
  // `from` is a record's start, below the log's end. A file's first record and the padding before
  // it count as one. Returns nullopt if the bytes must be loaded first; Core::retry() follows.
  virtual std::optional<LogPosition> bound(LogPosition from, std::int64_t bytes_max) = 0;
};

// The log as found at start.
struct InitialLog {
  HardState hard;
  LogPosition begin, end, durable;
  LogPosition committed;  // known to be committed, at most `end`
  EpochTable epochs;
  MembershipLog memberships;
};

struct Output {
  std::optional<HardState> save;  // durable before anything below happens
  // Truncate the log here. Zero and sync the removed range before writing anything else.
  std::optional<LogPosition> truncate;
  // Discard the log and restart it at `begin`, with the snapshot that came with the message.
  std::optional<InstallSnapshot> install;
  // Write [from, to) of the Append that was just passed to step() into the log.
  struct Accept {
    LogPosition from, to;
  };
  std::optional<Accept> accept;
  // This member leads now: append the term-start record, then call on_term_started().
  bool start_term = false;
  bool role_changed = false;     // role(), leader() or term()
  bool commit_advanced = false;  // committed()
  bool recovered = false;        // caught up with the leader's end, durably
  // An Append names only a range, and the driver attaches the bytes. An InstallSnapshot asks the
  // driver to send the member a state snapshot.
  std::vector<Message> messages;
  // A state that a correct group cannot reach: end the process, the log must not be touched.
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
  // Replaces the list of connected peers. A member that missed a membership change, or has no group
  // yet, learns from it which senders to accept besides those in its log. An introduction counts
  // only if it names this member and comes from a known or trusted peer.
  void set_introductions(const std::vector<Introduction>& introductions);
  // Begins an election now if this member may; for a group of one at start, and for operators.
  void campaign();

  // Events of the local log. A leader reports its new `end` once per loop iteration.
  void on_appended(LogPosition end);
  // Adds an earlier epoch that was discovered late: a range written by Apache RocketMQ.
  void note_epoch(const Epoch& epoch) { epochs_.add(epoch); }
  void on_term_started(LogPosition start, LogPosition end, CommitMode mode);
  void on_membership_appended(const MembershipLog::Entry& entry);
  // Positions only grow, except after Output::truncate. With `answer`, a follower responds to its
  // leader at once; pass false if on_durable() follows soon.
  void on_written(LogPosition position, bool answer = true);
  void on_durable(LogPosition position);
  // Resumes sending once a bound that RecordBounds lacked has been loaded.
  void retry();
  // The snapshot of an Output::install is in place.
  void on_installed();
  // Sets how long the current flush has been running, or 0. Lets a leader detect a hung disk.
  void set_flush_ticks(int ticks) { flush_ticks_ = ticks; }
  // A passive member (in maintenance) votes, but leads only as a last resort: it campaigns late,
  // and its leader prefers other transfer targets. A passive leader leads until transfer().
  void set_passive(bool passive);
  // Retention removed the log below `begin`.
  void on_trimmed(LogPosition begin);

  // Whether the member has responded within an election timeout.
  bool answers(const Progress& progress) const {
    return progress.silent_ticks < options_.election_ticks;
  }

  // Whether `next` may be appended as the membership now (kConflict, kUnavailable,
  // kInvalidArgument).
  Result<void> may_change(const Membership& next) const;
  // Transfers leadership to `target`, or to best_target() if it is empty. First the target gets the
  // whole log and all of it is committed. Meanwhile accepting() is false, for one election timeout
  // at most. `leaves`: this member is leaving, so even a passive target will do.
  // kUnavailable: not the leader, or no voter can take over. kConflict: the target should not lead.
  Result<void> transfer(const MemberId& target, bool leaves = false);

  // Forms a new group `id` with this member's log and this member as its only voter, durable with
  // the next Output. Use it when a quorum is lost for good, or recovering members wait for a lost
  // voter. All voters but the `survivors` are excluded.
  // kConflict: recovery is not needed, or must start from another member.
  // kInvalidArgument: a survivor is not a voter.
  // kUnavailable: a survivor has not reported its log's end, or an excluded voter was just active.
  Result<void> may_recover(const std::vector<MemberId>& survivors) const;
  Result<void> recover(const std::vector<MemberId>& survivors, const std::string& id);
  // Records that the group `newer` has recovered without this member, which ignores all messages
  // from now on. Returns false if that is already known, or is not the case.
  bool give_up(const Membership& newer);

  Output take_output();

  // Builds a message with the current term and start, for the driver to send itself.
  Message compose(const MemberId& to, decltype(Message::body) body) const;
  // Returns a leader's heartbeats or a follower's response, for a driver that is too busy to tick.
  std::vector<Message> signs_of_life() const;
  // Builds the offer for a member that needs a snapshot from this leader.
  InstallSnapshot describe_install() const;
  // Whether this member must replace its log and state with the offered snapshot.
  bool needs(const InstallSnapshot& install) const;

  Role role() const { return role_; }
  Term term() const { return hard_.term; }
  const MemberId& self() const { return options_.self; }
  const MemberId& leader() const { return leader_; }  // empty: not known
  // Ticks since a follower last heard from its leader; 0 if it has none.
  int leader_silent_ticks() const { return leading() || leader_.empty() ? 0 : election_elapsed_; }
  bool leading() const { return role_ == Role::kLeader; }
  // Whether appends are allowed: the leader has begun its term and is not transferring leadership.
  bool accepting() const { return leading() && !term_pending_ && transfer_to_.empty(); }
  bool recovering() const { return hard_.recovering; }
  // Whether, since it started, this member has led or been within inflight_bytes_max of the commit.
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
  // Recent reports of other voters, while there is no leader.
  const std::map<MemberId, Heard>& heard() const { return heard_; }
  bool given_up() const { return hard_.given_up; }
  LogEnd log_end() const { return {epochs_.term_before(end_), end_}; }

 private:
  // election.cc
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

  // speakers.cc
  bool knows(const MemberId& id) const;

  // recovery.cc
  void note_heard(const MemberId& from, const LogEnd& log, const LogEnd& committed);
  void tick_heard();
  bool holds(const LogEnd& committed) const;
  Result<void> check_survivor(const Member& member, bool survives) const;

  // leading.cc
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

  // following.cc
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
  void check_invariants();  // invariants.cc
  void save_hard_state();
  void fault(std::string what);
  LogEnd committed_end() const { return {epochs_.term_before(commit_), commit_}; }
  int random_timeout();

  const Options options_;
  RecordBounds& bounds_;
  HardState hard_;
  Role role_ = Role::kFollower;
  MemberId leader_;

  // begin_, written_, durable_, commit_ <= end_. invariants.cc checks this and more.
  LogPosition begin_, end_, written_, durable_, commit_;
  EpochTable epochs_;
  MembershipLog memberships_;
  std::set<MemberId> introduced_;

  // Follower: the log equals the current leader's up to here. matched_ <= end_.
  LogPosition matched_;
  LogPosition leader_end_;
  bool answer_due_ = false;
  bool has_caught_up_ = false;
  std::optional<LogPosition> recover_to_;  // see note_leader_end()
  bool installing_ = false;
  bool passive_ = false;

  // Candidate.
  std::map<MemberId, Ballot> ballots_;
  std::map<MemberId, Heard> heard_;
  int election_elapsed_ = 0;
  int election_timeout_ = 0;

  // Leader.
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

  // As of the last check_invariants().
  struct Checked {
    Term term;
    MemberId voted_for;
    LogPosition commit, end;
    bool leads = false;
  };
  Checked checked_{hard_.term, hard_.voted_for, commit_, end_};
};

}  // namespace gantry::raft

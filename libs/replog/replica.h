// SPDX-License-Identifier: Apache-2.0
// Connects the Raft core to the log, the transport and a clock. It executes the core's output in
// this order: persist the hard state, truncate, write, send, commit. A broker without replicas also
// uses this class, as a Raft group of one.
//
// Owned by the broker's storage, one per log; log shard only.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "logging/log_deduplicator.h"
#include "raft/core.h"
#include "replog/append_verifier.h"
#include "replog/catch_up_reader.h"
#include "replog/log.h"
#include "replog/peer_transport.h"
#include "replog/replica_listener.h"
#include "replog/snapshot_inbox.h"
#include "replog/snapshot_sender.h"
#include "runtime/loop.h"

namespace gantry::replog {

class LogRepair;

struct ReplicaOptions {
  protocol::RecordHost store_host;  // the broker address in records that this member appends
  // Where the records written by Apache RocketMQ begin; negative if there are none. Those records
  // have no Raft term. They get a term of their own when this member first leads.
  LogPosition apache_from{-1};
  // Random election timeouts are whole numbers of ticks. A short tick makes it unlikely that two
  // members draw the same timeout and split the vote.
  std::chrono::milliseconds tick{25};
  std::chrono::milliseconds heartbeat{100};
  // The actual timeout is random, between 1 and 2 times this value.
  std::chrono::milliseconds election_timeout{1000};
  std::int64_t append_bytes_max = 256 << 10;
  std::int64_t inflight_bytes_max = 16 << 20;
  CatchUpReader::Options catch_up;
  SnapshotOptions snapshot;
  std::uint64_t seed = 1;
  std::int32_t supported_level = INT32_MAX;  // a standby applies no records of a higher level
  FindFacts find_facts = nullptr;     // runs for each record that a leader sends; may be null
  runtime::WorkPool* pool = nullptr;  // verifies large appends; null means that the shard does
};

// The values that a standby reports in place of a Raft leader and term.
struct StandbyView {
  raft::MemberId leader{};  // the primary's leader; empty if requests cannot be forwarded to it
  Term term{};
  raft::MemberId front{};  // the member that represents this site until the site has a leader
  Term front_term{};
  bool operator==(const StandbyView&) const = default;
};

class Replica final : public LogDriver, public raft::RecordBounds {
 public:
  using Done = std::move_only_function<void(Result<void>)>;

  Replica(runtime::Loop& loop, Log& log, PeerTransport& transport, ReplicaListener& listener,
          Clock& clock, ReplicaOptions options);
  ~Replica() override;

  // If this broker belongs to no Raft group yet, it waits for a leader to add it. If it is the only
  // voter, it becomes leader at once.
  Result<void> start(RecoveredLog recovered);
  // Stops the Raft timer and Raft messaging. The caller stops the log afterwards.
  void stop();

  // Handles another member's message. `bytes` is its payload of log or snapshot data.
  void receive(raft::Message message, std::string_view bytes) {
    verifier_.add(std::move(message), bytes);
  }
  void receive_repair(const raft::MemberId& sender, const RepairMessage& message,
                      std::string_view bytes);

  // Tells the core which peers are connected, and which membership each has announced.
  void set_introductions(const std::vector<raft::Introduction>& introductions) {
    if (core_) core_->set_introductions(introductions);
  }

  // Sends heartbeats if they are due, without changing the Raft state. Code that blocks the event
  // loop for long must call this often; otherwise the other members would start an election.
  void send_due_heartbeats();

  // Transfers leadership. The arguments and errors are those of raft::Core::transfer().
  Result<void> transfer(const raft::MemberId& target, bool leaves = false);
  // `done` runs when the new membership is committed, or with an error if the change fails.
  void change_membership(const raft::Membership& next, Done done);
  // Restarts a broker set that has lost its quorum, with this member as the only voter. On return,
  // the new membership is durable and a term has begun.
  Result<void> recover(const std::vector<raft::MemberId>& survivors);
  // Durably records that this member is excluded: another member's recover() has restarted the
  // broker set without it. `newer` is the new membership. Returns false if nothing changed.
  bool give_up(const raft::Membership& newer);
  // A passive member (in maintenance) votes, but leads only if no other member can.
  void set_passive(bool passive);
  // Bootstraps a new broker set, in which all stores are still empty, with its initial membership.
  Result<void> form(const raft::Membership& membership);

  bool formed() const { return !core_->membership().members.empty(); }
  // SiteRole changes the results of these two.
  bool is_standby() const { return log_.hard_state().state().standby.has_value(); }
  // The newest committed membership of the group whose log this member has.
  const raft::Membership& committed_membership() const {
    return is_standby() ? log_.hard_state().state().recovered
                        : core_->membership_log().all().front().membership;
  }
  const StandbyView& standby_view() const { return standby_view_; }
  void set_standby_view(const StandbyView& view);

  // True if this member leads and its term's first record is applied.
  bool leading() const { return term_ready_; }
  // Like leading(), but false during a leadership transfer.
  bool accepting() const { return term_ready_ && core_->accepting(); }
  const raft::Core& core() const { return *core_; }
  // Null if no leader is known.
  const raft::Member* leader() const;
  Log& log() { return log_; }
  LogRepair& repair() { return *repair_; }  // valid only after start()
  // Returns nullopt unless this leader is sending a snapshot to the member.
  std::optional<SnapshotSender::Progress> snapshot_progress(const raft::MemberId& to) const {
    return snapshots_ ? snapshots_->progress(to) : std::nullopt;
  }

  struct Stats {
    std::uint64_t elections = 0;       // elections in which this member was a candidate
    std::uint64_t leader_changes = 0;  // as observed by this member
  };
  const Stats& stats() const { return stats_; }

  void on_written(LogPosition written) override;
  void on_durable(LogPosition durable) override;
  void on_applied(LogPosition applied) override;
  void on_trimmed(LogPosition begin) override;

  std::optional<LogPosition> bound(LogPosition from, std::int64_t bytes_max) override;

 private:
  friend class SiteRole;

  struct PendingChange {
    LogPosition end;
    Done done;
  };

  void make_core(raft::InitialLog initial);
  void replace_core(raft::InitialLog initial);
  raft::InitialLog initial_log(LogPosition committed) const;  // without memberships
  void process(const LogRange* range = nullptr, const io::Spool* snapshot = nullptr);
  void carry_out(raft::Output& output, const LogRange* range, const io::Spool* snapshot);
  void save(const raft::HardState& hard);
  void install(const raft::InstallSnapshot& install, const io::Spool& snapshot);
  void tell_appended();
  void begin_term();
  void end_term();
  void send(const raft::Message& message);
  void note_role();
  void finish_changes();
  void receive_snapshot(raft::Message message, std::string_view bytes);
  int ticks(std::chrono::milliseconds time) const;
  Result<LogRange> check_append(const raft::Message& message, raft::Append& append,
                                std::string_view bytes, LogRange* verified);
  void step(raft::Message message, std::string_view bytes, LogRange* verified);

  runtime::Loop& loop_;
  Log& log_;
  PeerTransport& transport_;
  ReplicaListener& listener_;
  Clock& clock_;
  ReplicaOptions options_;
  AppendVerifier verifier_{options_.pool, log_.file_bytes(), options_.find_facts,
                           std::bind_front(&Replica::step, this)};
  std::unique_ptr<raft::Core> core_;
  std::unique_ptr<LogRepair> repair_;
  std::unique_ptr<CatchUpReader> catch_up_;
  std::unique_ptr<SnapshotSender> snapshots_;
  SnapshotInbox inbox_;
  std::unique_ptr<runtime::Timer> tick_timer_;
  std::vector<PendingChange> changes_;
  std::vector<io::Slice> slices_;
  bool processing_ = false, again_ = false, stopped_ = false;
  bool leading_ = false;     // the log accepts records of this member's term
  bool term_ready_ = false;  // implies leading_; the term's first record is applied
  LogPosition term_end_;     // where the term's first record ends
  bool group_changed_ = false;
  std::int64_t next_sign_us_ = 0;  // when send_due_heartbeats() sends next
  StandbyView standby_view_;
  Stats stats_;
  raft::MemberId last_leader_;
  logging::LogDeduplicator warnings_;  // suppresses repeated warnings about ignored Raft messages
};

}  // namespace gantry::replog

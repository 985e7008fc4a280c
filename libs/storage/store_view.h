// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "replog/raft_status.h"
#include "state/offset_manager.h"
#include "state/proposals.h"
#include "storage/parts.h"
#include "storage/queue_repair.h"
#include "storage/store_time.h"

namespace gantry::storage {

class Member;
struct Recovered;

// The store as a broker's services see it. They can read the log, the indexes and the state,
// propose changes, and report corruption. The view owns nothing. Direct changes need a StoreWriter,
// and driving Raft needs the Storage itself. Log shard only.
class StoreView {
 public:
  StoreView(const StoreView&) = delete;
  StoreView& operator=(const StoreView&) = delete;

  // log() and recovery() are valid only after Storage::open().
  const replog::Log& log() const { return *parts_.log; }
  const replog::ScanResult& recovery() const;
  // True if the replicated state names this member as the only voter of its set.
  bool alone() const;
  // The accessors from here to log_repair() are valid only after Storage::start().
  const replog::Replica& replica() const { return *running_.replica; }
  replog::RaftStatus raft() const { return replog::RaftStatus(replica()); }
  state::Proposals& proposals() { return *running_.proposals; }
  state::OffsetManager& offsets() { return *running_.offsets; }
  StoreTime& store_time() { return *running_.store_time; }
  replog::LogRepair& log_repair() { return running_.replica->repair(); }
  const QueueRepair& queue_repair() const { return repairer_; }
  std::int64_t repairs();  // counts the repairs of the log and the indexes since the start

  // How much of the log the standby site is known to have. The bucket must keep every object that
  // was in use at that position.
  LogPosition standby_end() const { return standby_end_; }

  // True if this member is the leader and has applied the first record of its term.
  bool leading() const { return running_.replica != nullptr && running_.replica->leading(); }
  // Like leading(), but false during a leadership transfer.
  bool accepting() const { return running_.replica != nullptr && running_.replica->accepting(); }
  // True while this leader waits to commit a fork: a note that the offsets of lost messages will be
  // reused (ADR 0045).
  bool is_recording_fork() const;
  // True while the topics and groups of an Apache RocketMQ store are still being imported.
  bool is_importing() const;
  // Grows whenever a name might resolve to something else: a topic's or group's settings, a user, a
  // consume queue or an offset's cursor. Messages and consumers' progress do not change it.
  std::uint64_t tables_version() {
    return state().settings_version() + proposals().view_version() + offsets().version() +
           queues().version();
  }
  const state::StateMachine& state() const { return parts_.state; }

  Result<io::Spool> spool_state() const { return parts_.spool_state(); }
  const index::QueueStore& queues() const { return parts_.queues; }
  // Has these entries rebuilt from the log, even if the whole queue is missing.
  void report_damage(std::string_view topic, std::int32_t queue_id,
                     const index::OffsetRange& range) {
    parts_.queues.get(topic, queue_id).report_damage(range);
  }
  const TimerIndex& timers() const { return parts_.timers; }
  const DedupIndex& dedup() const { return parts_.dedup; }
  bool has_key_index() const { return parts_.index.index() != nullptr; }
  // See KeyIndex::query_async(). Call it only if has_key_index().
  Result<void> query_keys(const index::KeyQuery& query, index::KeyIndex::Done done) const {
    return parts_.index.index()->query_async(query, std::move(done));
  }
  const state::SystemTopics& system_topics() const { return parts_.system_topics; }
  const DelayLevels& delay_levels() const { return parts_.delay_levels; }

  void add_listener(state::StateMachine::Listener* l) { parts_.state.add_listener(l); }
  void remove_listener(state::StateMachine::Listener* l) { parts_.state.remove_listener(l); }
  void add_observer(CommitObserver& observer) { parts_.commit_observers.push_back(&observer); }
  void remove_observer(CommitObserver& o) { std::erase(parts_.commit_observers, &o); }
  void add_role_observer(RoleObserver& observer) { parts_.role_observers.push_back(&observer); }
  void remove_role_observer(RoleObserver& o) { std::erase(parts_.role_observers, &o); }

 private:
  friend class Storage;
  friend class StoreWriter;
  // The arguments need not be constructed yet.
  StoreView(Parts& parts, Recovered& recovered, QueueRepair& repairer)
      : parts_(parts), found_(recovered), repairer_(repairer) {}

  Parts& parts_;
  const Recovered& found_;
  const QueueRepair& repairer_;
  // All are null until Storage::start().
  struct Running {
    Member* member = nullptr;
    replog::Replica* replica = nullptr;
    state::Proposals* proposals = nullptr;
    state::OffsetManager* offsets = nullptr;
    StoreTime* store_time = nullptr;
  } running_;
  LogPosition standby_end_;
};

}  // namespace gantry::storage

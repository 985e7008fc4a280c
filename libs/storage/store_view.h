// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "replog/raft_status.h"
#include "storage/applier.h"
#include "storage/checkpoints.h"
#include "storage/member.h"
#include "storage/parts.h"
#include "storage/queue_repair.h"
#include "storage/recovery.h"
#include "storage/write_back.h"

namespace gantry::storage {

// The store as a broker's services see it. They can read the log, the queues and the state, and
// propose changes. Appending messages and driving Raft need the Storage itself. Log shard only.
class StoreView {
 public:
  // log() and recovery() are valid only after Storage::open().
  const replog::Log& log() const { return *parts_.log; }
  const replog::ScanResult& recovery() const { return recovered_.log.scan; }
  // True if the replicated state names this member as the only voter of its set.
  bool alone() const;
  // The accessors from here to log_repair() are valid only after Storage::start().
  const replog::Replica& replica() const { return member_->replica(); }
  replog::RaftStatus raft() const { return replog::RaftStatus(replica()); }
  state::Proposals& proposals() { return member_->proposals(); }
  state::OffsetManager& offsets() { return member_->offsets(); }
  StoreTime& store_time() { return member_->store_time(); }
  replog::LogRepair& log_repair() { return member_->replica().repair(); }
  const QueueRepair& queue_repair() const { return queue_repair_; }
  std::int64_t repairs();  // counts the repairs of the log and the indexes since the start
  void count_index_repair() { ++parts_.index_repairs; }
  void set_disk_full(bool full, std::string remedy = {}) {
    parts_.log->set_disk_full(full, std::move(remedy));
  }
  Result<void> prepend_log_file() { return parts_.log->prepend_file(); }
  // Proposes to delete the log files before `position`, which is the start of a file.
  void propose_trim(LogPosition position, state::Proposals::Done done);

  // How much of the log the standby site is known to have. The bucket must keep every object that
  // was in use at that position.
  LogPosition standby_end() const { return standby_end_; }

  // True if this member is the leader and has applied the first record of its term.
  bool leading() const { return member_ && member_->replica().leading(); }
  // Like leading(), but false during a leadership transfer.
  bool accepting() const { return member_ && member_->replica().accepting(); }
  // True while this leader waits to commit a fork: a note that the offsets of lost messages will be
  // reused (ADR 0045).
  bool is_recording_fork() const { return member_ && member_->is_recording_fork(); }
  // True while the topics and groups of an Apache RocketMQ store are still being imported.
  bool is_importing() const {
    return (member_ && member_->is_importing()) || parts_.state.import_open();
  }
  // Grows whenever a name might resolve to something else: a topic's or group's settings, a user, a
  // consume queue or an offset's cursor. Messages and consumers' progress do not change it.
  std::uint64_t tables_version() {
    return state().settings_version() + proposals().view_version() + offsets().version() +
           queues().version();
  }
  const state::StateMachine& state() const { return parts_.state; }
  // Advances the state's applied position past committed records that change no state, so that the
  // next snapshot covers them.
  void advance_state() { parts_.state.advance(log().committed()); }
  Result<io::Spool> spool_state() const { return parts_.spool_state(); }
  const index::QueueStore& queues() const { return parts_.queues; }
  // Has these entries rebuilt from the log, even if the whole queue is missing.
  void report_damage(std::string_view topic, std::int32_t queue_id,
                     const index::OffsetRange& range) {
    parts_.queues.get(topic, queue_id).report_damage(range);
  }
  TimerIndex& timers() { return parts_.timers; }
  DedupIndex& dedup() { return parts_.dedup; }
  index::KeyIndex* index() { return parts_.index.index(); }  // null if there is no key index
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
  StoreView(runtime::Loop& shard, io::FileSystem& files, const config::BrokerConfig& config,
            Clock& clock, std::int32_t supported_level)
      : parts_(shard, files, config, clock, supported_level) {}

  std::shared_ptr<void> lock_;
  Parts parts_;
  Applier applier_{parts_};
  WriteBack write_back_{parts_};
  Checkpoints checkpoints_{parts_};
  LogPosition standby_end_{parts_.config.site_peer.empty() ? INT64_MAX : 0};
  Recovered recovered_;
  std::unique_ptr<Member> member_;
  QueueRepair queue_repair_{parts_, applier_};
};

}  // namespace gantry::storage

// SPDX-License-Identifier: Apache-2.0
// The running member of a broker set. Owns the replica and the components that a leader needs, and
// handles role changes and snapshot installation. Log shard only.
#pragma once

#include <memory>
#include <optional>

#include "base/lifetime.h"
#include "base/result.h"
#include "replog/replica.h"
#include "state/offset_manager.h"
#include "state/proposals.h"
#include "storage/checkpoints.h"
#include "storage/parts.h"
#include "storage/queue_ends.h"
#include "storage/state_digester.h"
#include "storage/store_time.h"
#include "storage/topic_begins.h"

namespace gantry::storage {

class Member final : private replog::ReplicaListener {
 public:
  // `import`: state read from an Apache RocketMQ store, to be proposed in the first term.
  Member(Parts& parts, Checkpoints& checkpoints, replog::PeerTransport& transport,
         const replog::ReplicaOptions& options, std::optional<state::ImportedState> import);
  ~Member() override;
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  Result<void> start(const replog::RecoveredLog& recovered);
  // Writes and syncs the log. No append may follow.
  Result<void> stop();

  replog::Replica& replica() { return replica_; }
  state::OffsetManager& offsets() { return offsets_; }
  state::Proposals& proposals() { return proposals_; }
  QueueEnds& queue_ends() { return queue_ends_; }
  StoreTime& store_time() { return store_time_; }
  bool is_importing() const { return is_importing_; }
  bool is_recording_fork() const { return is_recording_fork_; }

 private:
  void flush_offsets();
  void on_leading(Term term) override;
  void on_following() override;
  void on_raft_changed() override;
  void provide_snapshot(LogPosition at_least, SnapshotDone done) override {
    checkpoints_.provide_snapshot(at_least, std::move(done));
  }
  io::Spool make_spool() override { return parts_.make_spool(); }
  Result<void> install_snapshot(LogPosition begin, const io::Spool& snapshot) override;

  void raise_to_serving_level();
  void record_fork_if_needed();
  void import_from_apache();
  void create_system_topics();
  void write_down_membership();

  Parts& parts_;
  Checkpoints& checkpoints_;
  std::optional<state::ImportedState> import_;  // not proposed yet
  bool is_importing_ = import_.has_value();
  bool may_lack_messages_ = false;  // a loss was possible at start, and no leader has repaired it
  bool is_recording_fork_ = false;
  state::OffsetManager offsets_;
  state::Proposals proposals_;
  StoreTime store_time_;
  TopicBegins topic_begins_;
  QueueEnds queue_ends_;
  StateDigester digester_{parts_};
  replog::Replica replica_;
  std::unique_ptr<runtime::Timer> offsets_timer_, more_offsets_timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::storage

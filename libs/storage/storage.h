// SPDX-License-Identifier: Apache-2.0
// Opens and closes everything that a broker keeps on disk: the log and its replica, the replicated
// state and its snapshots, the consume queues and the key index.
//   store_view.h   gives services access to them
//   recovery.h     makes them consistent when the store is opened
//   applier.h      applies each committed record
//   member.h       handles changes of role, and snapshots from the leader
//   checkpoints.h  records where the next start can begin
// Log shard only.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "storage/store_view.h"

namespace gantry::storage {

class Storage final : public StoreView {
 public:
  // May change the options of the log and of its replica before they are made; tests and the
  // simulator use it.
  using TuneLog = std::function<void(replog::LogOptions&)>;
  using TuneReplica = std::function<void(replog::ReplicaOptions&)>;
  Storage(runtime::Loop& shard, io::FileSystem& files, const config::BrokerConfig& config,
          Clock& clock, TuneLog tune = {}, TuneReplica tune_replica = {},
          std::int32_t supported_level = state::kSupportedFeatureLevel);

  // Takes the lock, opens and recovers. Runs before the shard does or on it; blocks.
  Result<void> open();
  // Starts the replica. A single broker leads as soon as its first record is committed.
  // `store_host` goes into records. `transport` outlives this object.
  Result<void> start(const protocol::RecordHost& store_host, replog::PeerTransport& transport);
  // Writes everything out and leaves the directory as Apache RocketMQ expects a cleanly stopped
  // one.
  Result<void> stop();

  replog::Log& log() { return *parts_.log; }
  replog::Replica& replica() { return member_->replica(); }
  state::StateMachine& state() { return parts_.state; }
  Checkpoints& checkpoints() { return checkpoints_; }

 private:
  Result<void> write_first_checkpoint();
  replog::ReplicaOptions replica_options(const protocol::RecordHost& store_host) const;

  const TuneLog tune_;
  const TuneReplica tune_replica_;
  LogPosition found_begin_;  // earlier log files were lost, and open() has recreated them
  bool started_ = false;
  std::unique_ptr<runtime::Timer> write_back_timer_, index_timer_;
};

}  // namespace gantry::storage

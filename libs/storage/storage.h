// SPDX-License-Identifier: Apache-2.0
// Opens and closes everything that a broker keeps on disk: the log and its replica, the replicated
// state and its snapshots, the consume queues and the key index.
//   store_view.h   lets the broker's services read these components
//   store_writer.h lets a few of them change the components directly
//   recovery.h     makes the components consistent when the store is opened
//   applier.h      applies each committed record
//   member.h       handles changes of role, and snapshots from the leader
//   checkpoints.h  records the position from which the next start replays the log
// Log shard only.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "storage/applier.h"
#include "storage/checkpoints.h"
#include "storage/member.h"
#include "storage/recovery.h"
#include "storage/store_writer.h"
#include "storage/write_back.h"

namespace gantry::storage {

class Storage final : public StoreWriter {
 public:
  // Hooks with which tests and the simulator adjust the options of the log and the replica.
  using TuneLog = std::function<void(replog::LogOptions&)>;
  using TuneReplica = std::function<void(replog::ReplicaOptions&)>;
  Storage(runtime::Loop& shard, io::FileSystem& files, const config::BrokerConfig& config,
          Clock& clock, TuneLog tune = {}, TuneReplica tune_replica = {},
          std::int32_t supported_level = state::kSupportedFeatureLevel);

  // Locks the data directory, opens the files and recovers. It blocks. Call it on the shard, or
  // before the shard starts.
  Result<void> open();
  // Starts Raft. A broker without peers leads as soon as the first record of its term is committed.
  // `store_host` is the broker address to write into new records. `transport` must outlive this
  // object.
  Result<void> start(const protocol::RecordHost& store_host, replog::PeerTransport& transport,
                     runtime::WorkPool* pool = nullptr);
  // Flushes everything, and leaves the directory in a state that Apache RocketMQ recognizes as a
  // clean shutdown.
  Result<void> stop();

  replog::Log& log() { return *parts_.log; }
  replog::Replica& replica() { return member_->replica(); }
  state::StateMachine& state() { return parts_.state; }
  index::QueueStore& queues() { return parts_.queues; }
  index::KeyIndex* index() { return parts_.index.index(); }  // null if there is no key index
  Checkpoints& checkpoints() { return checkpoints_; }
  io::Spool make_spool() const { return parts_.make_spool(); }
  void set_standby_end(LogPosition end) { standby_end_ = end; }

 private:
  Result<void> write_first_checkpoint();
  replog::ReplicaOptions replica_options(const protocol::RecordHost& store_host) const;

  std::shared_ptr<void> lock_;
  Parts owned_parts_;
  Applier applier_{parts_};
  WriteBack write_back_{parts_};
  Checkpoints checkpoints_{parts_};
  Recovered recovered_;
  std::unique_ptr<Member> member_;
  QueueRepair queue_repair_{parts_, applier_};
  const TuneLog tune_;
  const TuneReplica tune_replica_;
  // The start of the first log file that open() found on disk. If earlier files were lost, open()
  // recreates them filled with zeros, and start() requests their repair.
  LogPosition found_begin_;
  bool started_ = false;
  std::unique_ptr<runtime::Timer> write_back_timer_, index_timer_;
};

}  // namespace gantry::storage

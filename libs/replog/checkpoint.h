// SPDX-License-Identifier: Apache-2.0
// How far everything is known to be on disk, in store/raft/checkpoint (two checksummed slots).
// Written every few seconds and at a clean stop; recovery starts from it.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "base/result.h"
#include "base/types.h"
#include "io/two_slot_file.h"

namespace gantry::replog {

struct Checkpoint {
  LogPosition durable;         // the log is synced up to here
  LogPosition queues_applied;  // consume queues are synced for all records below
  LogPosition index_applied;   // key index, likewise
  LogPosition committed;       // known to be committed by the group, and durable here
  LogPosition index_from;      // older records are in RocketMQ's index files, not in ours
  // >= 0: the log from here up to the term-start record behind it was written by Apache RocketMQ,
  // and no snapshot knows that yet.
  LogPosition apache_from{-1};
  std::string boot_id;                  // of the file system when it was written
  std::int64_t run = 0;                 // names the WriteMark that belongs to it; 0: none
  bool clean = false;                   // written by a clean stop: `durable` is the log's end
  bool async_flush = false;             // the group's flush mode when written
  std::int64_t last_store_time_ms = 0;  // of the last committed record; 0: not known
  std::uint64_t truncations = 0;  // CheckpointFile::truncations() when it was made; not in the file
};

class CheckpointFile {
 public:
  static Result<std::unique_ptr<CheckpointFile>> open(io::FileSystem& fs, const std::string& path);
  // nullopt: none was ever written (a new store, or one of Apache RocketMQ). Log shard, while
  // nothing saves.
  const std::optional<Checkpoint>& value() const { return value_; }
  // Durable when it returns. Any thread, one at a time. Bytes truncated since `checkpoint` was
  // taken are not recorded as durable.
  Result<void> save(Checkpoint checkpoint);
  // Call before truncating the log, so that recovery does not count the removed bytes as lost.
  // Durable when it returns. Log shard; waits for a save on another thread.
  Result<void> truncate(LogPosition position);
  std::uint64_t truncations() const;

 private:
  Result<void> write(const Checkpoint& checkpoint);

  mutable std::mutex mutex_;
  std::unique_ptr<io::TwoSlotFile> file_;
  std::optional<Checkpoint> value_;
  std::uint64_t truncations_ = 0;
};

}  // namespace gantry::replog

// SPDX-License-Identifier: Apache-2.0
// The positions up to which the store's files are durable, kept in store/raft/checkpoint (two
// checksummed slots). Written every few seconds and at a clean stop; recovery starts from it.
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
  // If not negative, Apache RocketMQ wrote the log from here to the next term-start record, and no
  // snapshot records that yet.
  LogPosition apache_from{-1};
  std::string boot_id;                  // FileSystem::boot_id() when written
  std::int64_t run = 0;                 // identifies the matching WriteMark; 0 if none
  bool clean = false;                   // written by a clean stop: `durable` is the log's end
  bool async_flush = false;             // the group's flush mode when written
  std::int64_t last_store_time_ms = 0;  // of the last committed record; 0 if unknown
  std::uint64_t truncations = 0;        // CheckpointFile::truncations() when taken; not stored
};

class CheckpointFile {
 public:
  static Result<std::unique_ptr<CheckpointFile>> open(io::FileSystem& fs, const std::string& path);
  // Nullopt if no checkpoint was ever written, as in a new store or one of Apache RocketMQ. Call it
  // on the log shard, while no save() is running.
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

// SPDX-License-Identifier: Apache-2.0
// Maintains the files that Apache RocketMQ keeps next to the log, so that a store can move between
// RocketMQ and Gantry: the in-use marker (`abort`) and the checkpoint with three store times. Also
// finds the position from which the queues must be rebuilt. Blocks; for start and stop.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "io/file_system.h"
#include "replog/log.h"
#include "state/state_machine.h"

namespace gantry::storage {

class ApacheStore {
 public:
  ApacheStore(io::FileSystem& files, std::string root) : files_(files), root_(std::move(root)) {}

  // Whether the store is in use, or was not stopped cleanly.
  Result<bool> in_use() const { return files_.exists(path("abort")); }
  Result<void> mark_in_use();
  Result<void> mark_stopped();

  // The store time up to which RocketMQ's index files are complete; 0 if unknown.
  std::int64_t index_time_ms() const { return checkpoint_time_ms(kIndexTimeAt); }
  // Follows RocketMQ's rule: after a clean stop, replay the last file. After a crash, start at the
  // last file whose first message is older than the checkpoint's time for the queues.
  Result<LogPosition> replay_start(const replog::Log& log) const;
  // The log position up to which RocketMQ's queue files are complete: everything after a clean
  // stop, up to `replay_start` after a crash, and nothing if there are no files. These files must
  // be used, because RocketMQ records nowhere else where a topic begins.
  Result<LogPosition> queues_end(const replog::Log& log, LogPosition replay_start) const;

  // Writes config/*.json and the checkpoint, so that Apache RocketMQ can start from this store.
  Result<void> write(const state::StateMachine& state, const replog::Log& log);

 private:
  // Byte offsets of the checkpoint's fields. The times are store times in milliseconds.
  static constexpr std::size_t kLogTimeAt = 0;
  static constexpr std::size_t kQueuesTimeAt = 8;
  static constexpr std::size_t kIndexTimeAt = 16;
  static constexpr std::size_t kCommittedAt = 32;

  std::string path(const char* name) const { return root_ + "/" + name; }
  std::int64_t checkpoint_time_ms(std::size_t at) const;

  io::FileSystem& files_;
  const std::string root_;
};

}  // namespace gantry::storage

// SPDX-License-Identifier: Apache-2.0
// Indexes timers by due time. Each ten-minute slot that has timers gets a queue, with entries in
// log order. Like consume queues, whose file format they share, these queues are derived from the
// log. Log shard only.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "base/result.h"
#include "index/queue_store.h"
#include "io/file_system.h"
#include "state/timer_table.h"

namespace gantry::storage {

struct TimerEntry {
  state::TimerKey key;
  std::int32_t size = 0;
  bool recall = false;  // not a message; it cancels a timer with the same due time
};

// Encodes a timer's due time as the tags code of a queue entry.
std::int64_t timer_code(std::int64_t out_ms, bool recall);
// Returns nullopt if the entry has no due time, as in a timer queue written by Apache RocketMQ.
std::optional<TimerEntry> timer_entry(const index::QueueEntry& entry);

class TimerIndex {
 public:
  static constexpr std::int64_t kSlotMs = 600'000;

  TimerIndex(io::FileSystem& files, std::string directory);

  // These work like the methods of QueueStore.
  Result<void> load(LogPosition log_begin, LogPosition log_applied, bool writes_lost = true);
  Result<void> reload(LogPosition log_begin, LogPosition log_applied, bool writes_lost = true);
  Result<void> clear();
  Result<void> write_back() { return queues_.write_back(); }
  Result<index::QueueStore::SyncWork> begin_sync() { return queues_.begin_sync(); }
  // Frees the memory of entries that are on disk.
  void relax();
  Result<void> trim(LogPosition log_begin) { return queues_.trim(log_begin); }

  void add(const TimerEntry& entry, LogPosition record_end);
  // Call when all timers due before `out_ms` have been delivered.
  void drop_before(std::int64_t out_ms);

  // Returns the first slot that has entries and does not end before `out_ms`. A slot is identified
  // by its start time.
  std::optional<std::int64_t> slot_from(std::int64_t out_ms) const;
  // Reads a slot's entries from `at` on, in log order, and advances `at` past them. Returns their
  // count, which is 0 at the end of the slot.
  Result<std::size_t> read(std::int64_t slot, QueueOffset& at, std::span<TimerEntry> out);
  std::int64_t entries() const;  // includes the delivered ones of the first slot

 private:
  void find_slots();

  index::QueueStore queues_;
  std::set<std::int64_t> slots_;
};

}  // namespace gantry::storage

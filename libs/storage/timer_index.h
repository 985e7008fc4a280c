// SPDX-License-Identifier: Apache-2.0
// Timers by their times. There is a queue for every ten minutes in which one is due, with entries
// in the order of the log; the file format is that of consume queues. Derived from the log, as
// these are. Log shard only.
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
  bool recall = false;  // no message: a timer of the same time is not to be delivered
};

// How an entry's time stands in the tags code of a queue entry.
std::int64_t timer_code(std::int64_t out_ms, bool recall);
// Nullopt: no time. Apache RocketMQ puts none into the queue of the timer topic.
std::optional<TimerEntry> timer_entry(const index::QueueEntry& entry);

class TimerIndex {
 public:
  static constexpr std::int64_t kSlotMs = 600'000;

  TimerIndex(io::FileSystem& files, std::string directory);

  // As those of QueueStore.
  Result<void> load(LogPosition log_begin, LogPosition log_applied, bool writes_lost = true);
  Result<void> reload(LogPosition log_begin, LogPosition log_applied, bool writes_lost = true);
  Result<void> clear();
  Result<void> write_back() { return queues_.write_back(); }
  Result<index::QueueStore::SyncWork> begin_sync() { return queues_.begin_sync(); }
  // What is on disk needs no memory.
  void relax();
  Result<void> trim(LogPosition log_begin) { return queues_.trim(log_begin); }

  void add(const TimerEntry& entry, LogPosition record_end);
  // Everything due before has been delivered.
  void drop_before(std::int64_t out_ms);

  // The first slot that has entries and does not end before `out_ms`; a slot is named by the time
  // at which it begins.
  std::optional<std::int64_t> slot_from(std::int64_t out_ms) const;
  // Entries of a slot from `at` on, in the order of the log, and moves `at` behind them; 0 at the
  // end of the slot.
  Result<std::size_t> read(std::int64_t slot, QueueOffset& at, std::span<TimerEntry> out);
  std::int64_t entries() const;  // delivered ones of the first slot are among them

 private:
  void find_slots();

  index::QueueStore queues_;
  std::set<std::int64_t> slots_;
};

}  // namespace gantry::storage

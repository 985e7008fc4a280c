// SPDX-License-Identifier: Apache-2.0
// The timers that are due next, in memory, in the order in which they are delivered. The rest lies
// in storage::TimerIndex, from where the window is filled a part at a time. Log shard only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "storage/timer_index.h"

namespace gantry::broker {

class TimerWindow {
 public:
  // `entries_max` is a soft limit on the number of timers in memory.
  explicit TimerWindow(storage::TimerIndex& index, std::size_t entries_max = kEntriesMax)
      : index_(index), entries_max_(entries_max) {}

  // Empties the window. The next fill() begins at `from_ms`.
  void begin(std::int64_t from_ms);

  // Returns null if the window is empty and needs fill().
  const storage::TimerEntry* first() const { return heap_.empty() ? nullptr : &heap_.front(); }
  void pop();
  // Adds a newly stored timer. One that lies beyond the window is left to a later fill().
  void add(const storage::TimerEntry& timer);

  // The start time of the next part, or nullopt if no timers remain. Use when first() is null.
  std::optional<std::int64_t> next_part_ms() const;
  // Reads a piece of that part; false while there is more to read.
  Result<bool> fill(const state::TimerTable& progress);

 private:
  static constexpr std::size_t kEntriesMax = 500'000;
  void shorten();

  storage::TimerIndex& index_;
  const std::size_t entries_max_;
  std::vector<storage::TimerEntry> heap_;
  std::int64_t known_to_ms_ = 0;  // all earlier timers have been loaded into heap_
  // The part that is being read.
  struct Part {
    std::int64_t slot = 0;
    QueueOffset at;
    std::int64_t end_ms = 0;  // timers from this time on are left to the next part
    std::vector<storage::TimerEntry> found;
  };
  std::optional<Part> part_;
};

}  // namespace gantry::broker

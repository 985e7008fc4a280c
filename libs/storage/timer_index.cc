// SPDX-License-Identifier: Apache-2.0
#include "storage/timer_index.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/decimal.h"
#include "logging/log.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");
constexpr std::int64_t kFileBytes = 50'000 * index::ConsumeQueue::kEntryBytes;
constexpr std::size_t kOpenFilesMax = 32;
constexpr std::int32_t kQueue = 0;  // each slot has only this queue

std::int64_t slot_of(std::int64_t out_ms) { return out_ms - out_ms % TimerIndex::kSlotMs; }

}  // namespace

std::int64_t timer_code(std::int64_t out_ms, bool recall) { return recall ? -out_ms : out_ms; }

std::optional<TimerEntry> timer_entry(const index::QueueEntry& entry) {
  // A tag hash fits in 32 bits, while any real time in milliseconds is larger.
  const std::int64_t out_ms = std::abs(entry.tags_code);
  if (entry.blank() || out_ms <= std::int64_t{1} << 32) return std::nullopt;
  return TimerEntry{{out_ms, entry.position}, entry.size, entry.tags_code < 0};
}

TimerIndex::TimerIndex(io::FileSystem& files, std::string directory)
    : queues_(files, std::move(directory), kFileBytes, kOpenFilesMax) {}

Result<void> TimerIndex::load(LogPosition log_begin, LogPosition log_applied, bool writes_lost) {
  queues_.watch({});
  GANTRY_TRY(queues_.load(log_begin, log_applied, writes_lost));
  find_slots();
  return {};
}

Result<void> TimerIndex::reload(LogPosition log_begin, LogPosition log_applied, bool writes_lost) {
  queues_.watch({});
  GANTRY_TRY(queues_.reload(log_begin, log_applied, writes_lost));
  find_slots();
  return {};
}

Result<void> TimerIndex::clear() {
  slots_.clear();
  return queues_.clear();
}

void TimerIndex::find_slots() {
  queues_.watch([] {});  // after a load, reads of corrupt entries fail until the index is rebuilt
  slots_.clear();
  for (const std::string& name : queues_.topics())
    slots_.insert(leading_number<std::int64_t>(name));
}

void TimerIndex::relax() {
  queues_.for_each(
      [](std::string_view, std::int32_t, index::ConsumeQueue& queue) { queue.relax(); });
}

void TimerIndex::add(const TimerEntry& entry, LogPosition record_end) {
  const std::int64_t slot = slot_of(entry.key.out_ms);
  const std::string name = std::to_string(slot);
  slots_.insert(slot);
  queues_.append(name, kQueue, queues_.get(name, kQueue).max(),
                 {entry.key.position, entry.size, timer_code(entry.key.out_ms, entry.recall)},
                 record_end);
}

void TimerIndex::drop_before(std::int64_t out_ms) {
  while (!slots_.empty() && *slots_.begin() + kSlotMs <= out_ms) {
    const std::string name = std::to_string(*slots_.begin());
    slots_.erase(slots_.begin());
    if (const auto removed = queues_.remove_topic(name); !removed) {
      kLog.warn("removing the index of delivered timers failed: {}", removed.error().message);
    }
  }
}

std::optional<std::int64_t> TimerIndex::slot_from(std::int64_t out_ms) const {
  const auto slot = slots_.lower_bound(slot_of(out_ms));
  return slot == slots_.end() ? std::nullopt : std::optional(*slot);
}

Result<std::size_t> TimerIndex::read(std::int64_t slot, QueueOffset& at,
                                     std::span<TimerEntry> out) {
  index::ConsumeQueue* const queue = queues_.find(std::to_string(slot), kQueue);
  if (queue == nullptr) return std::size_t{0};
  std::array<index::QueueEntry, 256> entries;
  at = std::max(at, queue->min());
  const auto count =
      GANTRY_TRY(queue->read(at, {entries.data(), std::min(out.size(), entries.size())}));
  at += static_cast<std::int64_t>(count);
  for (std::size_t i = 0; i < count; ++i) out[i] = timer_entry(entries[i]).value_or(TimerEntry{});
  return count;
}

std::int64_t TimerIndex::entries() const {
  std::int64_t count = 0;
  queues_.for_each([&](std::string_view, std::int32_t, const index::ConsumeQueue& queue) {
    count += queue.max() - queue.min();
  });
  return count;
}

}  // namespace gantry::storage

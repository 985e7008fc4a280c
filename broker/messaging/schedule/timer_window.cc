// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/schedule/timer_window.h"

#include <algorithm>
#include <array>
#include <utility>

namespace gantry::broker {
namespace {

using storage::TimerEntry;
constexpr int kReadsPerFill = 64;
constexpr std::size_t kTimerEntriesPerRead = 256;

// Orders a min-heap by due time. Among entries with the same time, recalls (cancellations of a
// timer) come first, so that they are seen before the timers that they cancel.
bool later(const TimerEntry& a, const TimerEntry& b) {
  if (a.key.out_ms != b.key.out_ms) return a.key.out_ms > b.key.out_ms;
  if (a.recall != b.recall) return b.recall;
  return a.key.position > b.key.position;
}

}  // namespace

void TimerWindow::begin(std::int64_t from_ms) {
  heap_.clear();
  part_.reset();
  known_to_ms_ = from_ms;
}

void TimerWindow::pop() {
  std::ranges::pop_heap(heap_, later);
  heap_.pop_back();
}

void TimerWindow::add(const TimerEntry& timer) {
  if (timer.key.out_ms >= known_to_ms_) return;  // A later fill() loads this timer from the index.
  heap_.push_back(timer);
  std::ranges::push_heap(heap_, later);
}

std::optional<std::int64_t> TimerWindow::next_part_ms() const {
  const auto slot = index_.slot_from(known_to_ms_);
  return slot ? std::optional(std::max(*slot, known_to_ms_)) : std::nullopt;
}

Result<bool> TimerWindow::fill(const state::TimerTable& progress) {
  if (!part_) {
    const auto slot = index_.slot_from(known_to_ms_);
    if (!slot) return true;
    part_ = {*slot, QueueOffset(0), *slot + storage::TimerIndex::kSlotMs, {}};
    known_to_ms_ = std::max(known_to_ms_, *slot);
  }
  std::array<TimerEntry, kTimerEntriesPerRead> entries;
  for (int i = 0; i < kReadsPerFill; ++i) {
    const auto count = GANTRY_TRY(index_.read(part_->slot, part_->at, entries));
    if (count == 0) {
      Part part = *std::exchange(part_, std::nullopt);
      known_to_ms_ = part.end_ms;
      heap_.insert(heap_.end(), part.found.begin(), part.found.end());
      std::ranges::make_heap(heap_, later);
      return true;
    }
    for (const TimerEntry& timer : std::span(entries).first(count)) {
      if (timer.key.out_ms >= known_to_ms_ && timer.key.out_ms < part_->end_ms &&
          progress.waits(timer.key)) {
        part_->found.push_back(timer);
      }
    }
    if (part_->found.size() >= 2 * entries_max_) shorten();
  }
  return false;
}

// Saves memory by keeping only about entries_max_ of the earliest timers. The rest are reloaded
// later. Timers with the same due time are all kept or all dropped.
void TimerWindow::shorten() {
  auto& found = part_->found;
  const auto middle = found.begin() + static_cast<std::ptrdiff_t>(entries_max_);
  std::ranges::nth_element(found, middle, {}, [](const TimerEntry& t) { return t.key.out_ms; });
  const std::int64_t end_ms = middle->key.out_ms;
  const std::int64_t first_ms = std::ranges::min_element(found, {}, [](const TimerEntry& t) {
                                  return t.key.out_ms;
                                })->key.out_ms;
  // Keep all timers that are due at first_ms, however many there are.
  part_->end_ms = std::max(end_ms, first_ms + 1);
  std::erase_if(found, [&](const TimerEntry& t) { return t.key.out_ms >= part_->end_ms; });
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "index/tag_search.h"

#include <algorithm>
#include <array>
#include <functional>

#include "logging/log.h"

namespace gantry::index {
namespace {

constexpr Logger kLog("storage");
constexpr std::size_t kTagsPerStep = 1024;

// The progress of the backward scan of one queue.
struct Walk {
  QueueView* queue = nullptr;
  QueueOffset next;     // entries from here on have been scanned
  LogPosition reached;  // all unscanned entries point below this
};

// Scans the next older entries and adds the matches to `found`.
Result<void> step(Walk& walk, const TagSearch& search, std::vector<LogPosition>& found) {
  std::array<QueueEntry, kTagsPerStep> entries;
  const auto read = GANTRY_TRY(walk.queue->read_before(walk.next, entries));
  walk.next = walk.next - static_cast<std::int64_t>(read.size());
  for (const QueueEntry& entry : read) {
    if (entry.blank()) continue;
    walk.reached = std::min(walk.reached, entry.position);
    const bool inside = entry.position >= search.range.begin && entry.position < search.range.end;
    if (inside && entry.tags_code == search.tags_code) found.push_back(entry.position);
  }
  return {};
}

void keep_newest(std::vector<LogPosition>& found, std::size_t max) {
  if (found.size() <= max) return;
  std::ranges::nth_element(found, found.begin() + static_cast<std::ptrdiff_t>(max), std::greater{});
  found.resize(max);
}

void report(const Error& error) {
  // Retention deletes files while they are read.
  if (error.code == ErrorCode::kNotFound) return;
  static RateLimit limit(60'000);
  kLog.warn(limit, "a consume queue cannot be read, messages may not be found by tag reason={}",
            error.message);
}

}  // namespace

std::vector<LogPosition> find_tagged(std::vector<QueueView> queues, const TagSearch& search,
                                     const std::atomic<bool>& stop) {
  std::vector<Walk> walks;
  for (QueueView& queue : queues) {
    const auto end = queue.find(search.range.end);
    if (!end) {
      report(end.error());
    } else if (*end > queue.min()) {
      walks.push_back({&queue, *end, search.range.end});
    }
  }
  // Always advance the queue that has the newest unscanned messages, so that all keep pace.
  std::vector<LogPosition> found;
  while (!walks.empty() && !stop) {
    const auto walk = std::ranges::max_element(walks, {}, &Walk::reached);
    keep_newest(found, search.max);
    if (found.size() == search.max && (found.empty() || std::ranges::min(found) >= walk->reached)) {
      break;
    }
    const auto stepped = step(*walk, search, found);
    if (!stepped) report(stepped.error());
    const bool over = walk->next <= walk->queue->min() || walk->reached <= search.range.begin;
    if (!stepped || over) walks.erase(walk);
  }
  keep_newest(found, search.max);
  std::ranges::sort(found, std::greater{});
  return found;
}

}  // namespace gantry::index

// SPDX-License-Identifier: Apache-2.0
// The interface of services that depend on old log records. Before retention deletes a log file, it
// asks each service to copy the records that it still needs to the end of the log.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string_view>

#include "base/types.h"
#include "base/work_budget.h"
#include "state/queue_tree.h"

namespace gantry::broker {

// Returns a pause that limits relocation to 100 MB/s. The limit leaves disk bandwidth for clients,
// and time to allocate the next log file.
inline std::chrono::milliseconds pause_after(std::size_t bytes) {
  return std::chrono::milliseconds(bytes / 100'000);
}

// A search for the oldest record below `limit` that a service still needs.
struct HoldSearch {
  explicit HoldSearch(LogPosition before) : limit(before) {}
  void add(LogPosition needed) { oldest = std::min(oldest.value_or(needed), needed); }

  LogPosition limit;
  std::optional<LogPosition> oldest;
  state::RowCursor next;  // where the next slice begins
};

class RetentionHold {
 public:
  virtual ~RetentionHold() = default;
  // Describes the held records for operators, such as "open transactions".
  virtual std::string_view needs() const = 0;
  // Does one slice of the search. Returns true after the last.
  virtual bool find_needed(HoldSearch& search, WorkBudget& budget) const = 0;
  // Tries to release the records below `limit`, usually by copying them to the end of the log.
  // Calls `done` when finished, even if some are still needed.
  virtual void relocate(LogPosition limit, std::move_only_function<void()> done) = 0;
};

}  // namespace gantry::broker

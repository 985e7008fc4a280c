// SPDX-License-Identifier: Apache-2.0
// Who needs stored messages again, although their log files are old enough to be deleted.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string_view>

#include "base/types.h"

namespace gantry::broker {

// How long to wait after writing so many bytes again: 100 MB per second leave the disk to clients,
// and give the next log file time to be allocated.
inline std::chrono::milliseconds pause_after(std::size_t bytes) {
  return std::chrono::milliseconds(bytes / 100'000);
}

class RetentionHold {
 public:
  virtual ~RetentionHold() = default;
  // What it is that would be lost, for people: "open transactions".
  virtual std::string_view needs() const = 0;
  // The oldest position below `limit` that it needs.
  virtual std::optional<LogPosition> needed_before(LogPosition limit) const = 0;
  // Writes what it needs from below `limit` again, or ends the need, as far as that is possible;
  // `done` when all of it has been tried.
  virtual void relocate(LogPosition limit, std::move_only_function<void()> done) = 0;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Before retention deletes a log file, each RetentionHold relocates the records it still needs.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string_view>

#include "base/types.h"

namespace gantry::broker {

// The pause after relocating `bytes`. A rate of 100 MB/s leaves disk bandwidth for clients, and
// time to allocate the next log file.
inline std::chrono::milliseconds pause_after(std::size_t bytes) {
  return std::chrono::milliseconds(bytes / 100'000);
}

class RetentionHold {
 public:
  virtual ~RetentionHold() = default;
  // Describes the held records for operators, such as "open transactions".
  virtual std::string_view needs() const = 0;
  // The oldest position below `limit` that it needs.
  virtual std::optional<LogPosition> needed_before(LogPosition limit) const = 0;
  // Appends the needed records below `limit` again, or releases them, where possible. Calls `done`
  // after trying all of them.
  virtual void relocate(LogPosition limit, std::move_only_function<void()> done) = 0;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Detects a stuck thread. The thread calls beat() whenever it makes progress, and rest() before it
// waits. Any thread may read the result.
#pragma once

#include <atomic>
#include <cstdint>

#include "base/clock.h"

namespace gantry::sidecar {

class ProgressMonitor {
 public:
  void beat() { busy_since_us_ = system_clock().steady_us(); }
  void rest() { busy_since_us_ = 0; }
  // Returns the time since the last beat(), or 0 while the thread rests.
  std::int64_t silent_us() const {
    const std::int64_t since = busy_since_us_;
    return since == 0 ? 0 : system_clock().steady_us() - since;
  }

 private:
  std::atomic<std::int64_t> busy_since_us_{0};
};

}  // namespace gantry::sidecar

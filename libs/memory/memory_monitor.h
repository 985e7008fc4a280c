// SPDX-License-Identifier: Apache-2.0
// Keeps the process as a whole within its memory limit. The shares of all its parts add up to more
// than that, because no real load fills them all. So the watch measures what is resident, and the
// parts give way in this order (ADR 0030):
//
//   above 8/16 of the limit   caches shrink
//   above 9/16                memory is short: see room/shortage.h
//   above 10/16               buffers of connections shrink
//
// The rest is for long answers, for the kernel, and for what grows between two looks. Belongs to
// one thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "memory/memory_pressure.h"
#include "memory/process_memory.h"

namespace gantry::memory {

class MemoryMonitor {
 public:
  // How often its owner calls look().
  static constexpr std::chrono::milliseconds kPeriod{50};

  MemoryMonitor(std::size_t limit_bytes, Clock& clock,
                std::unique_ptr<ProcessMemory> memory = this_process());

  void look();

  // What a part may hold until the next look, if it holds `held` now and `full` is its share.
  std::size_t for_cache(std::size_t held, std::size_t full) const;
  // Empty: it cannot be told now, because buffers that were freed may still count as resident.
  std::optional<std::size_t> for_buffers(std::size_t held, std::size_t least,
                                         std::size_t full) const;
  // What one piece of work may take for a moment. It measures anew, and leaves room for the work
  // and the buffers that arrive meanwhile. Any thread.
  std::size_t for_a_moment() const;

 private:
  std::size_t sixteenths(std::size_t count) const { return limit_bytes_ / 16 * count; }
  std::size_t up_to(std::size_t mark, std::size_t held, std::size_t least, std::size_t full) const;
  void trim_if_due();

  const std::size_t limit_bytes_;
  Clock& clock_;
  const std::unique_ptr<ProcessMemory> memory_;
  std::size_t resident_bytes_ = 0;
  bool is_untrimmed_ = false;
  std::int64_t trim_at_us_ = 0;
  std::optional<MemoryPressure> pressure_;
};

}  // namespace gantry::memory

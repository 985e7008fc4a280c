// SPDX-License-Identifier: Apache-2.0
// The memory of a process as the kernel counts it.
#pragma once

#include <cstddef>
#include <memory>

namespace gantry::memory {

class ProcessMemory {
 public:
  virtual ~ProcessMemory() = default;
  // Excludes file-backed pages, which the kernel can reclaim. Returns 0 if unknown. Any thread.
  virtual std::size_t resident_bytes() = 0;
  // Returns the allocator's free memory to the kernel. Takes milliseconds.
  virtual void trim() = 0;
};

std::unique_ptr<ProcessMemory> this_process();

// From now on, the allocator returns a large block to the kernel as soon as it is freed. Otherwise
// it keeps blocks of up to 32 MiB, and large frames that come and go leave holes of that size. The
// price is a page fault for each page of each large block.
void return_large_blocks_at_once();

}  // namespace gantry::memory

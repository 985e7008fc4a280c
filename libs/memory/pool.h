// SPDX-License-Identifier: Apache-2.0
// Limits the memory of things that are in no table, such as requests that wait inside a callback.
// Each of them holds a claim. Only the destruction of a claim may happen on another thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>

#include "memory/memory_pressure.h"

namespace gantry::memory {

class Pool {
 public:
  // Releases its bytes when destroyed, and may outlive the pool.
  using Claim = std::shared_ptr<void>;

  explicit Pool(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns null if the pool is full.
  Claim claim(std::size_t bytes) {
    if (!pressure_limit_.has_capacity(bytes_max_, *used_)) return nullptr;
    *used_ += bytes;
    return {used_.get(), [used = used_, bytes](void*) { *used -= bytes; }};
  }

 private:
  const std::size_t bytes_max_;
  const std::shared_ptr<std::atomic<std::size_t>> used_ =
      std::make_shared<std::atomic<std::size_t>>(0);
  PressureLimit pressure_limit_{Holds::kOfConnections};
};

}  // namespace gantry::memory

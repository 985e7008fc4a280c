// SPDX-License-Identifier: Apache-2.0
// Limits the memory that all connections of a process hold together: incomplete frames, and output
// that peers do not read. A connection that makes progress keeps its memory. When the budget is
// exceeded, the connections that hold most and have stalled longest are closed.
//
// Connections report changes in their memory once per read or write, not per byte. The budget
// belongs to one shard and outlives its connections.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "logging/log.h"

namespace gantry::net {

class BufferHolder {
 public:
  using Time = std::chrono::steady_clock::time_point;

  BufferHolder() = default;
  BufferHolder(const BufferHolder&) = delete;
  BufferHolder& operator=(const BufferHolder&) = delete;

  // The bytes that a holder has, and how long they have made no progress.
  struct Stuck {
    std::size_t bytes = 0;
    std::chrono::steady_clock::duration time{};
  };
  virtual Stuck stuck(Time now) const = 0;
  // Frees unused buffer capacity.
  virtual void shrink() = 0;
  // Frees all buffers at once and closes the connection. Its callbacks run later.
  virtual void drop() = 0;

 protected:
  virtual ~BufferHolder() = default;

 private:
  friend class BufferBudget;
  std::size_t held_ = 0;
  std::size_t place_ = 0;  // index in BufferBudget::holders_, while held_ > 0
};

// Large enough for the largest frame and its response.
inline constexpr std::size_t kClientBufferBytesMin = 48U << 20;

// Returns the part of the process's memory that client connections may use.
inline std::size_t client_buffer_bytes(std::int64_t memory_bytes) {
  return std::max(static_cast<std::size_t>(memory_bytes / 4), kClientBufferBytesMin);
}

class BufferBudget {
 public:
  explicit BufferBudget(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  BufferBudget(const BufferBudget&) = delete;
  BufferBudget& operator=(const BufferBudget&) = delete;

  // Records the total that `holder` has; report 0 before destroying it. If the budget is exceeded,
  // holders are dropped, possibly including this one.
  void note(BufferHolder& holder, std::size_t bytes) {
    if (bytes != holder.held_) change(holder, bytes);
  }
  // Whether `bytes` more fit the budget. Drops only stalled holders; the others free memory soon.
  bool ensure_capacity(std::size_t bytes);
  // Drops holders if their total exceeds the new limit.
  void set_bytes_max(std::size_t bytes_max);

  std::size_t bytes() const { return bytes_; }
  std::size_t bytes_max() const { return bytes_max_; }
  std::uint64_t dropped() const { return dropped_; }

 private:
  void change(BufferHolder& holder, std::size_t bytes);
  void keep_within_budget();
  void free_down_to(std::size_t bytes, std::chrono::steady_clock::duration stuck_min);

  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::uint64_t dropped_ = 0;
  bool freeing_ = false;
  std::vector<BufferHolder*> holders_;
  BufferHolder::Time looked_{};  // the last scan for stalled holders
  RateLimit warn_rate_{1000};
};

}  // namespace gantry::net

// SPDX-License-Identifier: Apache-2.0
// While the memory of the process is short, every table is held near the size that it has. Its
// clients can still come and go, but nobody can make it much larger.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace gantry::memory {

// Memory is short as long as one of these exists. Any thread.
class MemoryPressure {
 public:
  MemoryPressure() {
    if (count++ == 0) ++number;
  }
  ~MemoryPressure() { --count; }
  MemoryPressure(const MemoryPressure&) = delete;
  MemoryPressure& operator=(const MemoryPressure&) = delete;

  static bool exists() { return count.load(std::memory_order_relaxed) > 0; }

 private:
  friend class PressureLimit;
  static inline std::atomic<int> count{0};
  static inline std::atomic<std::uint64_t> number{0};  // of the newest shortage
};

// What a table holds: entries that stay, or entries of clients that are connected. The second kind
// is empty after a restart or a failover, and must let its clients in even during a shortage.
enum class Holds : std::uint8_t { kLasting, kOfConnections };

// Lowers the limit of one table during a shortage. Belongs to the thread of that table.
class PressureLimit {
 public:
  PressureLimit() = default;
  explicit PressureLimit(Holds holds) : holds_(holds) {}

  // The limit that is in force for a table of size `used`, in bytes or in entries. During a
  // shortage, that is its size at the first call plus a thirty-second of the usual limit.
  // Entries of connections get at least a quarter.
  std::size_t of(std::size_t usual, std::size_t used) const {
    if (!MemoryPressure::exists()) return usual;
    if (const std::uint64_t now = MemoryPressure::number; pressure_ != now) {
      pressure_ = now;
      level_ = used;
    }
    return std::clamp(level_ + usual / 32, holds_ == Holds::kLasting ? 0 : usual / 4, usual);
  }
  bool has_capacity(std::size_t usual, std::size_t used) const { return used < of(usual, used); }

 private:
  Holds holds_ = Holds::kLasting;
  mutable std::uint64_t pressure_ = 0;
  mutable std::size_t level_ = 0;
};

}  // namespace gantry::memory

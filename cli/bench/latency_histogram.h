// SPDX-License-Identifier: Apache-2.0
// Counts latencies of up to hours in buckets that are at most 1.6 % wide. Takes constant memory and
// a few nanoseconds per value. Plain value; not thread-safe.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>

namespace gantry::cli {

class LatencyHistogram {
 public:
  void record(std::chrono::microseconds latency);
  void merge(const LatencyHistogram& other);
  void clear() { *this = {}; }

  std::int64_t count() const { return count_; }
  std::chrono::microseconds mean() const;
  std::chrono::microseconds max() const { return std::chrono::microseconds(max_); }
  // Returns the value that `percent` of all values do not exceed, or 0 if there are none.
  std::chrono::microseconds percentile(double percent) const;

 private:
  // The first 2^kLinearBits values have one bucket each. Above them, each doubling is divided into
  // 2^(kLinearBits - 1) buckets.
  static constexpr unsigned kLinearBits = 7;
  static constexpr unsigned kValueBits = 34;
  static constexpr std::size_t kBuckets =
      (std::size_t{1} << kLinearBits) +
      (kValueBits - kLinearBits) * (std::size_t{1} << (kLinearBits - 1));

  static std::size_t bucket_of(std::uint64_t value);
  static std::uint64_t upper_end(std::size_t bucket);

  std::array<std::int64_t, kBuckets> buckets_{};
  std::int64_t count_ = 0;
  std::int64_t sum_ = 0;
  std::int64_t max_ = 0;
};

}  // namespace gantry::cli

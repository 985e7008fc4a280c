// SPDX-License-Identifier: Apache-2.0
// The memory that one table may use. Only growth is rejected: a table that was filled under a
// larger budget keeps its entries. Belongs to the thread of its table.
#pragma once

#include <algorithm>
#include <cstddef>
#include <limits>
#include <string_view>

#include "base/result.h"
#include "memory/memory_pressure.h"

namespace gantry::memory {

inline constexpr std::size_t kUnlimited = std::numeric_limits<std::size_t>::max();

class MemoryBudget {
 public:
  // `of_what` is a plural noun, such as "topics". It must be a string literal.
  explicit MemoryBudget(std::string_view of_what, std::size_t bytes_max = kUnlimited,
                        Holds holds = Holds::kLasting)
      : of_what_(of_what), bytes_max_(bytes_max), pressure_limit_(holds) {}

  void set_bytes_max(std::size_t bytes_max) { bytes_max_ = bytes_max; }
  std::size_t bytes_max() const { return bytes_max_; }

  // Checks whether a table of `used` bytes can grow by `more`. Logs one rejection, then stays quiet
  // until the table has shrunk to half.
  Result<void> admit(std::size_t used, std::size_t more) {
    return admit_up_to(bytes_max_, used, more);
  }
  // Like admit(), but with a reserve of 25% above the budget, so that retry topics still fit.
  Result<void> admit_to_reserve(std::size_t used, std::size_t more) {
    return admit_up_to(bytes_max_ + std::min(bytes_max_ / 4, kUnlimited - bytes_max_), used, more);
  }

 private:
  Result<void> admit_up_to(std::size_t usual_max, std::size_t used, std::size_t more);

  std::string_view of_what_;
  std::size_t bytes_max_;
  PressureLimit pressure_limit_;
  std::size_t refused_at_ = 0;  // the table's size at the last logged rejection, or 0
};

bool is_refusal(const Error& error);

constexpr std::size_t growth(std::size_t before, std::size_t after) {
  return after > before ? after - before : 0;
}

}  // namespace gantry::memory

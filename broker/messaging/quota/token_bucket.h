// SPDX-License-Identifier: Apache-2.0
// A token bucket that holds one second's worth of tokens, starts full, and may go into debt.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

namespace gantry::broker {

class TokenBucket {
 public:
  // Adds the tokens earned since the last call and returns the balance, which can be negative. The
  // rate is a parameter so that a changed quota takes effect at once.
  double balance(std::int64_t per_second, std::int64_t now_us) {
    const auto rate = static_cast<double>(per_second);
    tokens_ = std::min(rate, tokens_ + rate * static_cast<double>(now_us - at_us_) / 1e6);
    at_us_ = now_us;
    return tokens_;
  }
  void take(std::int64_t tokens, std::int64_t per_second, std::int64_t now_us) {
    tokens_ = balance(per_second, now_us) - static_cast<double>(tokens);
  }
  // Returns the time until the balance is back at zero, or 0 if the balance is not negative.
  std::int64_t debt_us(std::int64_t per_second, std::int64_t now_us) {
    const double debt = std::max(0.0, -balance(per_second, now_us));
    return static_cast<std::int64_t>(1e6 * debt / static_cast<double>(per_second));
  }

 private:
  double tokens_ = std::numeric_limits<double>::infinity();
  std::int64_t at_us_ = 0;
};

}  // namespace gantry::broker

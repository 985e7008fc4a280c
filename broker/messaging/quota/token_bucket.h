// SPDX-License-Identifier: Apache-2.0
// A token bucket that holds one second of its rate, starts full, and may go into debt.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

namespace gantry::broker {

class TokenBucket {
 public:
  // The rate is given each time, so that a changed one also repays old debts.
  double balance(std::int64_t per_second, std::int64_t now_us) {
    const auto rate = static_cast<double>(per_second);
    tokens_ = std::min(rate, tokens_ + rate * static_cast<double>(now_us - at_us_) / 1e6);
    at_us_ = now_us;
    return tokens_;
  }
  void take(std::int64_t tokens, std::int64_t per_second, std::int64_t now_us) {
    tokens_ = balance(per_second, now_us) - static_cast<double>(tokens);
  }
  // How long it takes to repay the debt; 0: there is none.
  std::int64_t debt_us(std::int64_t per_second, std::int64_t now_us) {
    const double debt = std::max(0.0, -balance(per_second, now_us));
    return static_cast<std::int64_t>(1e6 * debt / static_cast<double>(per_second));
  }

 private:
  double tokens_ = std::numeric_limits<double>::infinity();
  std::int64_t at_us_ = 0;
};

}  // namespace gantry::broker

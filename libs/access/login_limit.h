// SPDX-License-Identifier: Apache-2.0
// An address that tries too many wrong passwords is locked out until the minute is over.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/string_hash.h"

namespace gantry::access {

class LoginLimit {
 public:
  static constexpr std::uint32_t kFailuresMax = 100;  // in a minute, from one address

  explicit LoginLimit(std::uint32_t failures_max = kFailuresMax) : failures_max_(failures_max) {}

  bool has_tries(std::string_view address, std::int64_t now_us);
  void failed(std::string_view address, std::int64_t now_us);

 private:
  void begin_minute(std::int64_t now_us);

  std::uint32_t failures_max_;
  std::int64_t minute_ = 0;
  StringMap<std::uint32_t> failures_;
};

}  // namespace gantry::access

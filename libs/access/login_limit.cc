// SPDX-License-Identifier: Apache-2.0
#include "access/login_limit.h"

namespace gantry::access {
namespace {

constexpr std::int64_t kMinuteUs = 60'000'000;
// With more addresses than this, new ones are not limited until the minute is over.
constexpr std::size_t kAddressesMax = 100'000;

}  // namespace

void LoginLimit::begin_minute(std::int64_t now_us) {
  const std::int64_t minute = now_us / kMinuteUs;
  if (minute == minute_) return;
  minute_ = minute;
  failures_.clear();
}

bool LoginLimit::has_tries(std::string_view address, std::int64_t now_us) {
  begin_minute(now_us);
  const auto found = failures_.find(address);
  return found == failures_.end() || found->second < failures_max_;
}

void LoginLimit::failed(std::string_view address, std::int64_t now_us) {
  begin_minute(now_us);
  const auto found = failures_.find(address);
  if (found != failures_.end()) {
    ++found->second;
  } else if (failures_.size() < kAddressesMax) {
    failures_.emplace(address, 1);
  }
}

}  // namespace gantry::access

// SPDX-License-Identifier: Apache-2.0
// Limits how many topics or groups one request may delete.
#pragma once

#include <fmt/core.h>

#include <cstddef>
#include <string_view>

#include "broker/common/refusal.h"

namespace gantry::broker {

inline Verdict check_deletion_list(std::string_view what, std::size_t names) {
  constexpr std::size_t kNamesMax = 1000;
  if (names == 0) {
    return refuse(protocol::ResponseCode::kInvalidParameter, Cause::kMalformedRequest,
                  fmt::format("The specified {} list is blank.", what));
  }
  if (names <= kNamesMax) return {};
  return refuse(protocol::ResponseCode::kInvalidParameter, Cause::kRequestTooLarge,
                fmt::format("the {} list has {} entries; the limit is {}", what, names, kNamesMax));
}

}  // namespace gantry::broker

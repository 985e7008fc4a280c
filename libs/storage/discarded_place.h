// SPDX-License-Identifier: Apache-2.0
// The identity under which the state remembers what became of a discarded transaction.
#pragma once

#include <cstdint>
#include <string_view>

#include "storage/transaction_records.h"

namespace gantry::storage {

// A message in TRANS_CHECK_MAX_TIME_TOPIC names its first half message, unless it was written below
// kSafeDefaultsLevel or by Apache RocketMQ. Its own place then stands in, with an offset that no
// half message can have. `first_half` is its kFirstHalfProperty.
inline state::HalfPlace place_of_discarded(std::string_view first_half, LogPosition position,
                                           QueueOffset offset) {
  constexpr std::int64_t kStandInOffsets = std::int64_t{1} << 60;
  return parse_half_place(first_half).value_or({position, offset + kStandInOffsets});
}

}  // namespace gantry::storage

// SPDX-License-Identifier: Apache-2.0
// Wire limits and constants for pops of both topics and lite topics.
#pragma once

#include <cstdint>

#include "base/saturating.h"

namespace gantry::broker {

inline constexpr std::int32_t kPopMessagesMax = 32;
inline constexpr std::int64_t kPopLateMs = 500;
inline constexpr std::int64_t kInvisibleMaxMs = std::int64_t{1} << 42;
// The revive queue id in a receipt handle tells whether the pop was ordinary or orderly.
inline constexpr std::int64_t kReviveQueue = 0;
inline constexpr std::int64_t kReviveQueueInOrder = 999;

// `born_ms` is when the client created the request. Apache's proxy sends 0, which counts as now.
inline bool has_client_given_up(std::int64_t now_ms, std::int64_t born_ms, std::int64_t poll_ms) {
  return born_ms != 0 && now_ms - kPopLateMs > saturating_add(born_ms, poll_ms);
}

}  // namespace gantry::broker

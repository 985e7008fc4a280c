// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace gantry::protocol {

// A property of sends only. A tool sends a stored message again on purpose, so deduplication must
// ignore its IDEMPOTENCY_KEY.
inline constexpr std::string_view kResentMark = "__GANTRY_RESENT";

}  // namespace gantry::protocol

// SPDX-License-Identifier: Apache-2.0
// Sizes and durations as people write them: a whole number, which may have a sign, and a unit in
// any case. Both functions return nullopt for other text, and if the result overflows.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace gantry {

// "512", "4k", "1 MiB", "2gb": powers of 1024.
std::optional<std::int64_t> parse_size(std::string_view text);
// "250ms", "10s", "5m", "5 min", "2h", "1d". A number without a unit counts `bare_ms`.
std::optional<std::int64_t> parse_millis(std::string_view text, std::int64_t bare_ms);

}  // namespace gantry

// SPDX-License-Identifier: Apache-2.0
// Reads numbers as Java does, because that decides which messages RocketMQ's filters match.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace gantry::filter {

// An optional sign and decimal digits of any script, without spaces.
std::optional<std::int64_t> parse_java_long(std::string_view text);
// Also accepts surrounding spaces, a type suffix, hexadecimal, NaN and Infinity.
std::optional<double> parse_java_double(std::string_view text);

}  // namespace gantry::filter

// SPDX-License-Identifier: Apache-2.0
// The values of logLevel and logFormat, which every program has.
#pragma once

#include <array>
#include <string_view>

namespace gantry::config {

inline constexpr std::array<std::string_view, 6> kLogLevels{"trace", "debug", "info",
                                                            "warn",  "error", "off"};
inline constexpr std::array<std::string_view, 2> kLogFormats{"text", "json"};

}  // namespace gantry::config

// SPDX-License-Identifier: Apache-2.0
// Characters that change how a terminal or a viewer shows the text around them.
#pragma once

#include <cstdint>
#include <string_view>

namespace gantry {

// `character` is one well-formed UTF-8 sequence.
constexpr char32_t code_point_of(std::string_view character) {
  const auto lead = static_cast<std::uint8_t>(character.front());
  char32_t code = character.size() == 1 ? lead : lead & (0x7FU >> character.size());
  for (const char c : character.substr(1))
    code = (code << 6U) | (static_cast<std::uint8_t>(c) & 0x3FU);
  return code;
}

// C0 and C1 controls, line and paragraph separators, and bidirectional controls.
constexpr bool is_unsafe_to_show(char32_t code) {
  return code < 0x20 || (code >= 0x7F && code <= 0x9F) || code == 0x061C || code == 0x200E ||
         code == 0x200F || (code >= 0x2028 && code <= 0x202E) || (code >= 0x2066 && code <= 0x2069);
}

}  // namespace gantry

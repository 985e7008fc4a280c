// SPDX-License-Identifier: Apache-2.0
// UTF-8 by the rules of RFC 3629, with utf8proc. Pure functions.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace gantry {

// Returns the size of the sequence at `p`, or 0 if it is malformed. `p` must be below `end`.
std::size_t utf8_sequence_size(const char* p, const char* end);
bool is_utf8(std::string_view bytes);

char* utf8_put_wide(char* out, unsigned point);
// Writes the UTF-8 form of a code point up to U+10FFFF; returns the byte after it.
inline char* utf8_put(char* out, unsigned point) {
  if (point >= 0x80) return utf8_put_wide(out, point);
  *out = static_cast<char>(point);  // every JSON header of a send has such escapes
  return out + 1;
}

// Returns at most `bytes_max` bytes, and splits no character.
std::string_view utf8_prefix(std::string_view text, std::size_t bytes_max);
// The columns that a terminal needs. A Chinese character takes two.
std::size_t display_width(std::string_view text);

// Replaces each character that changes how a terminal or a viewer shows the text around it, and
// each malformed byte, which has no `code`.
using Escape = std::string (*)(std::string_view bytes, std::optional<char32_t> code);
std::string with_escapes(std::string_view text, Escape escape);

}  // namespace gantry

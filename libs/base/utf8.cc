// SPDX-License-Identifier: Apache-2.0
#include "base/utf8.h"

#include <utf8proc.h>

namespace gantry {
namespace {

// Removes the first character of `text`. If that is malformed, removes one byte and returns
// nullopt.
std::optional<char32_t> take_character(std::string_view& text) {
  utf8proc_int32_t code = 0;
  const auto size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                     std::ssize(text), &code);
  text.remove_prefix(size > 0 ? static_cast<std::size_t>(size) : 1);
  return size > 0 ? std::optional(static_cast<char32_t>(code)) : std::nullopt;
}

// C0 and C1 controls, line and paragraph separators, and bidirectional controls.
constexpr bool is_unsafe_to_show(char32_t code) {
  return code < 0x20 || (code >= 0x7F && code <= 0x9F) || code == 0x061C || code == 0x200E ||
         code == 0x200F || (code >= 0x2028 && code <= 0x202E) || (code >= 0x2066 && code <= 0x2069);
}

}  // namespace

std::size_t utf8_sequence_size(const char* p, const char* end) {
  std::string_view rest(p, end);
  return take_character(rest) ? static_cast<std::size_t>(rest.data() - p) : 0;
}

bool is_utf8(std::string_view bytes) {
  while (!bytes.empty()) {
    if (!take_character(bytes)) return false;
  }
  return true;
}

char* utf8_put_wide(char* out, unsigned point) {
  return out + utf8proc_encode_char(static_cast<utf8proc_int32_t>(point),
                                    reinterpret_cast<utf8proc_uint8_t*>(out));
}

std::string_view utf8_prefix(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  while (bytes_max > 0 && (static_cast<unsigned char>(text[bytes_max]) & 0xC0U) == 0x80U)
    --bytes_max;
  return text.substr(0, bytes_max);
}

std::size_t display_width(std::string_view text) {
  int width = 0;
  while (!text.empty())
    width += utf8proc_charwidth(static_cast<utf8proc_int32_t>(take_character(text).value_or('?')));
  return static_cast<std::size_t>(width);
}

std::string with_escapes(std::string_view text, Escape escape) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const char* const begin = text.data();
    const auto code = take_character(text);
    const std::string_view bytes(begin, text.data());
    code && !is_unsafe_to_show(*code) ? out += bytes : out += escape(bytes, code);
  }
  return out;
}

}  // namespace gantry

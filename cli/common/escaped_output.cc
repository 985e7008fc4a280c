// SPDX-License-Identifier: Apache-2.0
#include "cli/common/escaped_output.h"

#include <fmt/core.h>

#include "base/utf8.h"

namespace gantry::cli {

std::string escaped_lines(std::string_view text) {
  return with_escapes(text, [](std::string_view bytes, std::optional<char32_t> code) {
    if (!code) return fmt::format("\\x{:02X}", static_cast<unsigned char>(bytes.front()));
    if (code == U'\n' || code == U'\t') return std::string(bytes);
    return fmt::format("\\u{:04x}", static_cast<unsigned>(*code));
  });
}

std::streamsize EscapedOutput::xsputn(const char* text, std::streamsize size) {
  return target_ << escaped_lines({text, static_cast<std::size_t>(size)}) ? size : 0;
}

int EscapedOutput::overflow(int c) {
  const char byte = static_cast<char>(c);
  return c == EOF || xsputn(&byte, 1) == 1 ? std::char_traits<char>::not_eof(c) : EOF;
}

}  // namespace gantry::cli

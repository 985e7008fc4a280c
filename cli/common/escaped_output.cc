// SPDX-License-Identifier: Apache-2.0
#include "cli/common/escaped_output.h"

#include <fmt/core.h>

#include "base/unsafe_text.h"
#include "protocol/utf8.h"

namespace gantry::cli {

std::string escaped_lines(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const std::size_t size = protocol::utf8_sequence_size(text.data(), text.data() + text.size());
    const char32_t code = size == 0 ? 0 : code_point_of(text.substr(0, size));
    if (size == 0) {
      out += fmt::format("\\x{:02X}", static_cast<unsigned char>(text.front()));
    } else if (is_unsafe_to_show(code) && code != '\n' && code != '\t') {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(code));
    } else {
      out += text.substr(0, size);
    }
    text.remove_prefix(size == 0 ? 1 : size);
  }
  return out;
}

std::streamsize EscapedOutput::xsputn(const char* text, std::streamsize size) {
  return target_ << escaped_lines({text, static_cast<std::size_t>(size)}) ? size : 0;
}

int EscapedOutput::overflow(int c) {
  const char byte = static_cast<char>(c);
  return c == EOF || xsputn(&byte, 1) == 1 ? std::char_traits<char>::not_eof(c) : EOF;
}

}  // namespace gantry::cli

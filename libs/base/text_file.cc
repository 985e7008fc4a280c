// SPDX-License-Identifier: Apache-2.0
#include "base/text_file.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

namespace gantry {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
constexpr std::string_view kLittleEndianMark = "\xFF\xFE", kBigEndianMark = "\xFE\xFF";

bool has_utf16_mark(std::string_view bytes) {
  return bytes.starts_with(kLittleEndianMark) || bytes.starts_with(kBigEndianMark);
}

void append_code_point(std::string& out, std::uint32_t point) {
  if (point < 0x80) return out.push_back(static_cast<char>(point));
  const unsigned more = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  out.push_back(static_cast<char>(0xFF80U >> more | point >> (6 * more)));
  for (unsigned i = more; i-- > 0;) {
    out.push_back(static_cast<char>(0x80U | (point >> (6 * i) & 0x3FU)));
  }
}

Result<std::string> from_utf16(std::string_view bytes, bool is_little_endian) {
  const auto unit = [&](std::size_t at) -> std::uint32_t {
    if (at + 1 >= bytes.size()) return 0;
    const auto first = static_cast<std::uint8_t>(bytes[at]);
    const auto second = static_cast<std::uint8_t>(bytes[at + 1]);
    return is_little_endian ? second * 256U + first : first * 256U + second;
  };
  std::string text;
  for (std::size_t at = 0; at < bytes.size(); at += 2) {
    std::uint32_t point = unit(at);
    if (point >> 10U == 0x36 && unit(at + 2) >> 10U == 0x37) {
      at += 2;
      point = 0x10000 + ((point & 0x3FFU) << 10U) + (unit(at) & 0x3FFU);
    }
    if (point == 0 || point >> 11U == 0x1B) {
      return make_error(ErrorCode::kInvalidArgument,
                        "the text is neither UTF-8 nor valid UTF-16; save it as UTF-8");
    }
    append_code_point(text, point);
  }
  return text;
}

}  // namespace

Result<std::string> decode_text(std::string bytes) {
  if (has_utf16_mark(bytes))
    return from_utf16(std::string_view(bytes).substr(2), bytes[0] == '\xFF');
  if (bytes.starts_with("\0\0\xFE\xFF"sv)) return from_utf16(bytes, false);  // UTF-32: an error
  // Without a byte order mark, detect UTF-16 by the zero bytes of the first two characters.
  if (bytes.size() >= 4 && (bytes[0] == 0) != (bytes[1] == 0) && bytes[2] * bytes[3] == 0) {
    return from_utf16(bytes, bytes[1] == 0);
  }
  while (bytes.starts_with(kUtf8Mark)) bytes.erase(0, kUtf8Mark.size());
  return bytes;
}

std::vector<std::string> split_lines(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(end);
    text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
  }
  return lines;
}

Result<bool> LineReader::next(std::string& line) {
  if (!remaining_.empty()) {
    line = std::move(remaining_.back());
    remaining_.pop_back();
    return true;
  }
  if (!std::getline(in_, line)) return false;
  if (std::exchange(is_first_, false)) {
    if (has_utf16_mark(line) || (in_.eof() && line.contains('\r'))) {
      if (!in_.eof()) line.append("\n").append(std::istreambuf_iterator<char>(in_), {});
      const auto text = GANTRY_TRY(decode_text(std::move(line)));
      remaining_ = split_lines(text);
      std::ranges::reverse(remaining_);
      return next(line);
    }
    if (line.starts_with(kUtf8Mark)) line.erase(0, kUtf8Mark.size());
  }
  if (line.ends_with('\r')) line.pop_back();
  return true;
}

}  // namespace gantry

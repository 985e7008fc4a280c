// SPDX-License-Identifier: Apache-2.0
#include "base/text_file.h"

#include <fmt/core.h>

#include <algorithm>
#include <bit>
#include <boost/locale/encoding_utf.hpp>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <ranges>
#include <system_error>

#include "base/ascii.h"

namespace gantry {

Result<std::string> decode_text(std::string_view bytes) {
  constexpr std::string_view kMark = "\xEF\xBB\xBF";
  const auto unreadable =
      make_error(ErrorCode::kInvalidArgument,
                 "the text is neither UTF-8 nor UTF-16 with a byte order mark; save it as UTF-8");
  std::string text(bytes);
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) {
    // `echo >>` appends single bytes, which would pass for Chinese and hide their keys.
    if (bytes.size() % 2 != 0 || (bytes[0] == '\xFF' && bytes.back() == '\n')) return unreadable;
    std::u16string units(bytes.size() / 2, 0);
    std::memcpy(units.data(), bytes.data(), bytes.size());
    if (units.front() != u'\uFEFF') {
      for (char16_t& unit : units) unit = std::byteswap(unit);
    }
    try {
      text = boost::locale::conv::utf_to_utf<char>(units, boost::locale::conv::stop);
    } catch (const boost::locale::conv::conversion_error&) {
      return unreadable;
    }
  }
  if (text.contains('\0')) return unreadable;
  return text.starts_with(kMark) ? text.substr(kMark.size()) : text;
}

Result<std::string> read_text(const std::string& path, std::size_t bytes_max) {
  std::string bytes(bytes_max + 1, '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(bytes.data(), std::ssize(bytes));
  if (const int error = errno; !file.is_open() || file.bad()) {
    return make_error(error == ENOENT ? ErrorCode::kNotFound : ErrorCode::kIo,
                      path + " cannot be read: " + std::generic_category().message(error));
  }
  if (!file.eof()) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("{} is larger than {} bytes", path, bytes_max));
  }
  auto text = decode_text({bytes.data(), static_cast<std::size_t>(file.gcount())});
  if (!text) text.error().message.insert(0, path + ": ");
  return text;
}

std::vector<std::string> split_lines(std::string_view text) {
  std::string unix_text(text);
  std::ranges::replace(unix_text, '\r', '\n');
  auto lines = std::views::split(unix_text, '\n') | std::ranges::to<std::vector<std::string>>();
  std::erase_if(lines, [](const std::string& line) { return trim(line).empty(); });
  return lines;
}

}  // namespace gantry

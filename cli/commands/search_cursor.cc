// SPDX-License-Identifier: Apache-2.0
// The format is CHECKSUM{_BROKER{.QUEUE-NEXT-COUNT}}, with the broker's name in hexadecimal. It
// needs no quoting in a shell or a URL.
#include "cli/commands/search_cursor.h"

#include <fmt/core.h>

#include <boost/algorithm/hex.hpp>

#include "base/crc32.h"
#include "base/decimal.h"
#include "config/option.h"

namespace gantry::cli {
namespace {

std::string name_from_hex(const std::string& hex) {
  try {
    return boost::algorithm::unhex(hex);
  } catch (const boost::algorithm::hex_decode_error&) {
    return {};  // the checksum will not match
  }
}

}  // namespace

std::string encode_search_cursor(const std::vector<SearchRange>& ranges, std::string_view search) {
  std::string text;
  std::string_view broker;
  for (const SearchRange& range : ranges) {
    if (range.next >= range.end) continue;
    if (range.broker != broker) {
      broker = range.broker;
      text += '_' + boost::algorithm::hex_lower(range.broker);
    }
    text += fmt::format(".{}-{}-{}", range.queue, range.next, range.end - range.next);
  }
  return text.empty() ? text : fmt::format("{:08x}{}", crc32(text, crc32(search)), text);
}

std::optional<std::vector<SearchRange>> decode_search_cursor(std::string_view cursor,
                                                             std::string_view search) {
  std::vector<SearchRange> ranges;
  std::int64_t total = 0;
  for (const std::string& set : config::split_list(cursor, '_')) {
    const std::vector<std::string> parts = config::split_list(set, '.');
    for (std::size_t i = 1; i < parts.size(); ++i) {
      const std::vector<std::string> numbers = config::split_list(parts[i], '-');
      SearchRange range{.broker = name_from_hex(parts[0])};
      std::int64_t count = 0;
      if (numbers.size() != 3 || !read_decimal(numbers[0], range.queue) ||
          !read_decimal(numbers[1], range.next) || !read_decimal(numbers[2], count) ||
          count > INT64_MAX - range.next || count > INT64_MAX - total) {
        return std::nullopt;
      }
      range.end = range.next + count;
      total += count;
      ranges.push_back(std::move(range));
    }
  }
  // This comparison verifies the checksum and the rest of the syntax.
  if (encode_search_cursor(ranges, search) != cursor) return std::nullopt;
  return ranges;
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
#include "protocol/recall_handle.h"

#include <fmt/compile.h>

#include <array>

#include "base/base64.h"
#include "base/decimal.h"

namespace gantry::protocol {
namespace {

constexpr std::size_t kParts = 5;

}  // namespace

std::string encode_recall_handle(std::string_view topic, std::string_view broker_name,
                                 std::int64_t deliver_ms, std::string_view unique_key) {
  fmt::memory_buffer text;
  fmt::format_to(fmt::appender(text), FMT_COMPILE("v1 {} {} {} {}"), topic, broker_name, deliver_ms,
                 unique_key);
  return to_base64_url({text.data(), text.size()});
}

Result<RecallHandle> decode_recall_handle(std::string_view text) {
  const auto bytes = from_base64(text);
  if (!bytes) return make_error(ErrorCode::kInvalidArgument, "recall handle is invalid: no Base64");
  std::array<std::string_view, kParts> parts;
  std::size_t count = 0;
  for (std::string_view rest = *bytes; count < kParts; ++count) {
    const std::size_t space = rest.find(' ');
    parts[count] = rest.substr(0, space);
    if (space == std::string_view::npos) {
      ++count;
      break;
    }
    rest.remove_prefix(space + 1);
  }
  RecallHandle handle{std::string(parts[1]), std::string(parts[2]), 0, std::string(parts[4])};
  if (count < kParts || parts[0] != "v1" || !read_decimal(parts[3], handle.deliver_ms) ||
      handle.topic.empty() || handle.broker_name.empty() || handle.unique_key.empty() ||
      // separators would inject properties
      bytes->find_first_of("\x01\x02") != std::string::npos) {
    return make_error(ErrorCode::kInvalidArgument,
                      "recall handle is invalid: expected 'v1 topic broker time key'");
  }
  return handle;
}

}  // namespace gantry::protocol

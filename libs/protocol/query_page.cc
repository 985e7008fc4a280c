// SPDX-License-Identifier: Apache-2.0
#include "protocol/query_page.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/decimal.h"

namespace gantry::protocol {
namespace {

constexpr std::int64_t kHourMs = 3'600'000;

std::string middle_of(const QueryTarget& query) {
  return fmt::format("@{}@{}@{}@", query.topic, query.index_type, query.key);
}

}  // namespace

std::string make_last_key(const QueryTarget& query, std::int64_t store_time_ms,
                          std::string_view unique_key, LogPosition position) {
  return fmt::format("{}{}{}@{}", store_time_ms - store_time_ms % kHourMs, middle_of(query),
                     unique_key, position.v);
}

// A key may contain '@' (a topic cannot), so compare the known parts instead of splitting.
Result<LogPosition> parse_last_key(std::string_view last_key, const QueryTarget& query) {
  const std::string middle = middle_of(query);
  const std::size_t hour = std::min(last_key.find('@'), last_key.size());
  const std::string_view rest = last_key.substr(hour);
  const std::size_t last = rest.rfind('@');
  if (rest.starts_with(middle) && last >= middle.size()) {
    const auto position = parse_integer<std::int64_t>(rest.substr(last + 1));
    if (position >= 0) return LogPosition(*position);
  }
  return make_error(ErrorCode::kInvalidArgument,
                    fmt::format("lastKey '{}' does not end a page of this query: expected "
                                "'<hour>{}<unique key>@<position>'",
                                last_key, middle));
}

}  // namespace gantry::protocol

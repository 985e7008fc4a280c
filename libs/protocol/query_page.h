// SPDX-License-Identifier: Apache-2.0
// Paging of QUERY_MESSAGE (12). To get the next page, a client sends the field lastKey, which names
// the last message of the previous page:
//   <hour in which it was stored, ms>@<topic>@<indexType>@<key>@<unique key>@<position in the log>
// Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/types.h"

namespace gantry::protocol {

// The values of the field indexType, which selects the kind of key to search for.
inline constexpr std::string_view kIndexKey = "K";  // a word of KEYS, or UNIQ_KEY
inline constexpr std::string_view kIndexUniqueKey = "U";
inline constexpr std::string_view kIndexTag = "T";

struct QueryTarget {
  std::string_view topic;
  std::string_view index_type = kIndexKey;
  std::string_view key;  // or the tag
};

std::string make_last_key(const QueryTarget& query, std::int64_t store_time_ms,
                          std::string_view unique_key, LogPosition position);

// Returns the message's position, or kInvalidArgument if `last_key` ends no page of this query.
Result<LogPosition> parse_last_key(std::string_view last_key, const QueryTarget& query);

}  // namespace gantry::protocol

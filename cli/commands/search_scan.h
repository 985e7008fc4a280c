// SPDX-License-Identifier: Apache-2.0
// Scans the queues of a topic for matching messages. The brokers only serve ordinary pulls, so
// permissions, quotas and tiered storage apply as they do for a consumer.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/commands/search_cursor.h"
#include "cli/common/context.h"
#include "client/message.h"
#include "client/topic_queues.h"
#include "filter/sql_expression.h"

namespace gantry::cli {

struct SearchQuery {
  std::string body;
  std::optional<filter::SqlExpression> sql;
  std::optional<std::int64_t> from_ms, to_ms;  // inclusive
  std::int64_t matches_max = 0, messages_max = 0, bytes_max = 0;
  std::chrono::milliseconds time_max{};
};

struct SearchMatch {
  std::string broker;
  client::Message message;
};

struct SearchState {
  std::vector<SearchRange> ranges;
  std::vector<SearchMatch> matches;
  std::vector<std::string> notes;  // the parts that could not be searched
  std::int64_t scanned = 0, bytes = 0;
  std::int64_t undecoded = 0;  // messages whose bodies could not be decompressed
  std::int64_t withheld = 0;   // offsets for which the broker returned no message
  // "count", "budget", "budget-bytes", "budget-time", "interrupt" or "error"; empty if complete.
  std::string_view stopped_by;

  std::int64_t remaining() const;
};

// Sets the ranges of a new search.
Outcome plan_search(Context& context, const std::vector<client::QueueAddress>& queues,
                    const SearchQuery& query, SearchState& state);
// Advances the ranges until they end or a limit is reached. A broker set that fails gets a note and
// keeps its ranges. The scan fails only if no range advanced.
Outcome scan_ranges(Context& context, const std::vector<client::QueueAddress>& queues,
                    const SearchQuery& query, SearchState& state);

}  // namespace gantry::cli

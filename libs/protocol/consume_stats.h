// SPDX-License-Identifier: Apache-2.0
// Consumer progress: ConsumeStats (208) and ConsumeStatsList (317).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "protocol/message_queue.h"

namespace gantry::protocol {

struct OffsetWrapper {
  std::int64_t broker_offset = 0;
  std::int64_t consumer_offset = 0;
  std::int64_t pull_offset = 0;
  std::int64_t last_timestamp_ms = 0;  // store time of message consumer_offset - 1, or 0
  // Gantry only: messages acknowledged after consumer_offset, which one failing POP can hold back.
  std::optional<std::int64_t> acknowledged{};
  // Gantry only, on request: the consumer lag, which takes the group's filter into account.
  std::optional<std::int64_t> unconsumed{};
  std::optional<bool> is_estimate{};
  // Gantry only, on request: the group's connected consumers that have asked for this queue.
  std::optional<std::int32_t> readers{};

  // The lag as Apache RocketMQ's tools show it.
  std::int64_t offset_difference() const {
    return std::max<std::int64_t>(0, broker_offset - consumer_offset);
  }
  // The number of unconsumed messages. Messages before `begin` have been deleted and do not count.
  std::int64_t lag(std::int64_t begin = 0) const {
    if (unconsumed) return *unconsumed;
    return std::max<std::int64_t>(
        0, broker_offset - std::max(consumer_offset + acknowledged.value_or(0), begin));
  }
  // The part of lag() that has been delivered to consumers.
  std::int64_t in_flight() const {
    return std::clamp<std::int64_t>(pull_offset - consumer_offset - acknowledged.value_or(0), 0,
                                    lag());
  }

  bool operator==(const OffsetWrapper&) const = default;
};

struct ConsumeStats {
  MessageQueueMap<OffsetWrapper> offset_table;
  double consume_tps = 0;
  std::optional<bool> broadcasts{};  // Gantry only, with OffsetWrapper::unconsumed

  bool operator==(const ConsumeStats&) const = default;

  std::string to_json() const;
  static Result<ConsumeStats> from_json(std::string_view body);
};

struct ConsumeStatsList {
  // Each element: group -> its stats, as Java's List<Map<String, List<ConsumeStats>>>.
  std::vector<std::map<std::string, std::vector<ConsumeStats>, std::less<>>> consume_stats_list;
  std::string broker_addr;
  std::int64_t total_diff = 0;
  std::int64_t total_inflight_diff = 0;

  bool operator==(const ConsumeStatsList&) const = default;

  std::string to_json() const;
  static Result<ConsumeStatsList> from_json(std::string_view body);
};

}  // namespace gantry::protocol

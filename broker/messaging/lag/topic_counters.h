// SPDX-License-Identifier: Apache-2.0
// Counts what a topic stores and what a group is delivered from it. Autoscaling derives the rates
// of arriving and finished messages from these counters and the lag. Log shard only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "broker/common/stats.h"
#include "broker/messaging/context.h"

namespace gantry::broker {

// One response with messages, to a pull or a pop.
struct ConsumerResponse {
  std::string_view topic, group;
  std::uint32_t messages = 0;
  std::size_t bytes = 0;
  std::int64_t arrived_us = 0;  // when the request, or the messages that it awaited, arrived
  std::uint32_t popped_again = 0;
  bool shares_queues = false;
};

// Counts the response here and in the broker's other statistics.
void count_delivery(MessagingContext& context, const ConsumerResponse& response);
// Counts delivered messages that have become ready again, because a consumer pulls from an earlier
// offset.
void count_rewound(MessagingContext& context, std::string_view topic, std::string_view group,
                   std::int64_t messages);

// The counters grow for as long as the process runs and the topic and the group exist.
struct TopicCounters {
  std::int64_t stored = 0;
  DeliveryCounts deliveries{};
};

// The deliveries of a light message queue, or to a group named like one, count from the first call.
TopicCounters counters_of(MessagingContext& context, std::string_view topic,
                          std::string_view group);

}  // namespace gantry::broker

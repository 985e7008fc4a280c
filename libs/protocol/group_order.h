// SPDX-License-Identifier: Apache-2.0
// Whether someone has chosen a group's delivery order. If not, the broker makes it ordered once a
// gRPC consumer subscribes to a FIFO topic. Pure functions.
#pragma once

#include <cstdint>
#include <optional>

#include "protocol/subscription_group_config.h"

namespace gantry::protocol {

// A bit of groupSysFlag, which RocketMQ and earlier releases store but do not interpret.
inline constexpr std::int32_t kOrderFollowsTopics = 1 << 30;

inline bool order_follows_topics(const SubscriptionGroupConfig& group) {
  return (group.group_sys_flag & kOrderFollowsTopics) != 0;
}

// The flags that a consumer gets with its messages.
inline std::int32_t flags_for_clients(const SubscriptionGroupConfig& group) {
  return group.group_sys_flag & ~kOrderFollowsTopics;
}

// Without `in_order`, the group keeps its present order, and the broker decides from now on.
inline void choose_order(SubscriptionGroupConfig& group, std::optional<bool> in_order) {
  group.consume_message_orderly = in_order.value_or(group.consume_message_orderly);
  group.group_sys_flag &= ~kOrderFollowsTopics;
  if (!in_order) group.group_sys_flag |= kOrderFollowsTopics;
}

}  // namespace gantry::protocol

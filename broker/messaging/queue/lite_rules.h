// SPDX-License-Identifier: Apache-2.0
// Reads the topic and group attributes that configure lite topics.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/ascii.h"
#include "base/decimal.h"
#include "protocol/subscription_group_config.h"
#include "protocol/topic_config.h"

namespace gantry::broker {

using Attributes = std::map<std::string, std::string, std::less<>>;

inline std::string_view attribute(const Attributes& attributes, std::string_view name) {
  const auto found = attributes.find(name);
  return found == attributes.end() ? std::string_view() : found->second;
}

// Returns the topic whose lite topics the group consumes, or "" for an ordinary group.
inline std::string_view lite_topic_of(const protocol::SubscriptionGroupConfig& group) {
  return attribute(group.attributes, "lite.bind.topic");
}
// Whether the group consumes all lite topics. As in RocketMQ, the attribute's value is ignored.
inline bool has_all_lites(const protocol::SubscriptionGroupConfig& group) {
  return group.attributes.contains("lite.sub.wildcard");
}
// Whether a lite topic belongs exclusively to the client that subscribed last.
inline bool has_lites_alone(const protocol::SubscriptionGroupConfig& group) {
  return attribute(group.attributes, "lite.sub.model") == "Exclusive";
}
inline bool resets_for_successor(const protocol::SubscriptionGroupConfig& group) {
  return is_true(attribute(group.attributes, "lite.sub.reset.offset.exclusive"));
}
inline bool resets_when_left(const protocol::SubscriptionGroupConfig& group) {
  return is_true(attribute(group.attributes, "lite.sub.reset.offset.unsubscribe"));
}
// The idle time after which the topic's lite topics expire; -1 means never.
inline std::int64_t lite_expiration_minutes(const protocol::TopicConfig& topic) {
  return leading_number<std::int64_t>(attribute(topic.attributes, "lite.topic.expiration"), -1);
}

}  // namespace gantry::broker

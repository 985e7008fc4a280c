// SPDX-License-Identifier: Apache-2.0
#include "state/footprint.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "memory/estimates.h"

namespace gantry::state {
namespace {

using memory::key_bytes;
using memory::text_bytes;

// A topic's first log position, its counters, and its entries in the queue table and name order.
constexpr std::size_t kBesideTopicBytes = 640 + memory::kNodeBytes;
// A topic's name is also in its config and in the keys of these three.
constexpr std::size_t kTopicNameCopies = 4;
// The longest group name, as the key of the group's subscriptions.
constexpr std::size_t kGroupKeyBytes = 360;

std::size_t attribute_bytes(const auto& attributes) {
  std::size_t bytes = 0;
  for (const auto& [key, value] : attributes) bytes += memory::pair_bytes(key, value);
  return bytes;
}

}  // namespace

std::size_t footprint(const protocol::TopicConfig& topic) {
  const std::size_t name = text_bytes(topic.topic_name);
  const auto queues =
      static_cast<std::size_t>(std::max({topic.read_queue_nums, topic.write_queue_nums, 0}));
  const std::size_t mapping =
      topic.mapping ? sizeof(*topic.mapping) + name + text_bytes(topic.mapping->scope) +
                          (topic.mapping->curr_id_map.size() + 1) * memory::kNodeBytes
                    : 0;
  return mapping + key_bytes(topic.topic_name) + sizeof(topic) + kBesideTopicBytes +
         kTopicNameCopies * name + attribute_bytes(topic.attributes) +
         queues * (kQueueBytes + name);
}

std::size_t footprint(const protocol::SubscriptionGroupConfig& group) {
  std::size_t bytes = key_bytes(group.group_name) + sizeof(group) + text_bytes(group.group_name) +
                      memory::kNodeBytes + attribute_bytes(group.attributes);
  if (const auto& policy = group.group_retry_policy.customized) {
    bytes += policy->next_ms.size() * sizeof(std::int64_t);
  }
  if (!group.subscription_data_set) return bytes;
  for (const protocol::SimpleSubscriptionData& entry : *group.subscription_data_set) {
    bytes += sizeof(entry) + text_bytes(entry.topic) + text_bytes(entry.expression_type) +
             text_bytes(entry.expression);
  }
  return bytes;
}

std::size_t footprint(const protocol::SubscriptionData& subscription) {
  std::size_t bytes = key_bytes(subscription.topic) + sizeof(subscription) +
                      text_bytes(subscription.topic) + text_bytes(subscription.sub_string) +
                      text_bytes(subscription.expression_type) +
                      subscription.code_set.size() * memory::kNodeBytes;
  for (const std::string& tag : subscription.tags_set) bytes += key_bytes(tag);
  return bytes;
}

std::size_t footprint(const GroupSubscriptions& subscriptions) {
  std::size_t bytes = kGroupKeyBytes + sizeof(subscriptions);
  for (const auto& [topic, subscription] : subscriptions.topics) bytes += footprint(subscription);
  for (const auto& [topic, start] : subscriptions.starts) bytes += key_bytes(topic) + sizeof(start);
  return bytes;
}

std::size_t footprint(const access::Rule& rule) {
  std::size_t bytes = sizeof(rule) + text_bytes(rule.resource.name);
  for (const std::string& source : rule.sources) bytes += sizeof(std::string) + text_bytes(source);
  return bytes;
}

std::size_t footprint(const access::User& user) {
  std::size_t bytes =
      key_bytes(user.name) + sizeof(user) + text_bytes(user.name) + text_bytes(user.password);
  for (const access::Rule& rule : user.rules) bytes += footprint(rule);
  return bytes;
}

std::size_t footprint_of_ban(std::string_view group, std::string_view topic) {
  return key_bytes(group) + memory::kNodeBytes + key_bytes(topic);
}

}  // namespace gantry::state

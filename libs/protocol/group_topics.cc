// SPDX-License-Identifier: Apache-2.0
#include "protocol/group_topics.h"

#include <fmt/core.h>

#include <cstdint>

#include "protocol/light_queue.h"

namespace gantry::protocol {
namespace {

// The result is stored in topic names, so this function must never change. It is idempotent.
std::string name_or_digest(std::string_view name) {
  constexpr std::size_t kPartBytesMax = 120;
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789%|_-";
  if (!has_light_prefix(name) ||
      (name.size() <= kPartBytesMax && name.find_first_not_of(kAllowed) == name.npos))
    return std::string(name);
  std::uint64_t fnv1a = 14695981039346656037U;
  for (const char byte : name) fnv1a = (fnv1a ^ static_cast<unsigned char>(byte)) * 1099511628211U;
  return fmt::format("{}|{:016x}", kLightPrefix, fnv1a);
}

std::string joined_retry_topic(std::string_view group, char separator, std::string_view topic) {
  if (has_light_prefix(topic))
    return retry_topic(name_or_digest(group)) + separator + name_or_digest(topic);
  std::string name;
  name.reserve(kRetryTopicPrefix.size() + group.size() + 1 + topic.size());
  name.append(kRetryTopicPrefix).append(group).append(1, separator).append(topic);
  return name;
}

}  // namespace

std::string pop_retry_topic(std::string_view group, std::string_view topic) {
  return joined_retry_topic(group, '_', topic);
}

std::string pop_retry_topic_v2(std::string_view group, std::string_view topic) {
  return joined_retry_topic(group, '+', topic);
}

std::string_view popped_topic(std::string_view group, std::string_view topic) {
  if (!is_retry_topic(topic)) return topic;
  for (const std::string& own : {retry_topic(group), retry_topic(name_or_digest(group))}) {
    if (topic.size() > own.size() + 1 && topic.starts_with(own) &&
        (topic[own.size()] == '_' || topic[own.size()] == '+'))
      return topic.substr(own.size() + 1);
  }
  return topic;
}

std::string stored_pop_topic(std::string_view group, std::string_view named) {
  const std::string_view topic = popped_topic(group, named);
  if (topic.size() == named.size()) return std::string(named);
  return joined_retry_topic(group, named[named.size() - topic.size() - 1], topic);
}

}  // namespace gantry::protocol

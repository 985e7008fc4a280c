// SPDX-License-Identifier: Apache-2.0
#include "broker/common/retry_topics.h"

#include "protocol/group_topics.h"
#include "protocol/light_queue.h"

namespace gantry::broker {
namespace {

bool can_be_popped(const state::Proposals& tables, std::string_view name) {
  return protocol::has_light_prefix(name) || tables.find_topic(name) != nullptr;
}

}  // namespace

bool retry_topic_has_group(const state::Proposals& tables, std::string_view retry_topic) {
  const std::string_view name = retry_topic.substr(protocol::kRetryTopicPrefix.size());
  if (tables.find_group(name.substr(0, name.find('+'))) != nullptr) return true;
  for (std::size_t at = name.find('_'); at != name.npos; at = name.find('_', at + 1)) {
    const bool is_pop_retry = can_be_popped(tables, name.substr(at + 1));
    if (is_pop_retry && tables.find_group(name.substr(0, at)) != nullptr) return true;
  }
  return false;
}

bool is_pop_retry_name_shared(const state::Proposals& tables, std::string_view group,
                              std::string_view topic) {
  if (protocol::has_light_prefix(group) && protocol::has_light_prefix(topic)) return true;
  const std::string name = std::string(group).append("_").append(topic);
  if (tables.find_group(name) != nullptr) return true;
  for (std::size_t at = name.find('_'); at != name.npos; at = name.find('_', at + 1)) {
    if (at == group.size() || tables.find_group(name.substr(0, at)) == nullptr) continue;
    if (can_be_popped(tables, name.substr(at + 1))) return true;
  }
  return false;
}

std::string own_pop_retry_topic(const state::Proposals& tables, std::string_view group,
                                std::string_view topic) {
  return is_pop_retry_name_shared(tables, group, topic) ? protocol::pop_retry_topic_v2(group, topic)
                                                        : protocol::pop_retry_topic(group, topic);
}

std::vector<std::string> pop_retry_topics(const state::Proposals& tables, std::string_view group,
                                          std::string_view topic) {
  if (protocol::is_retry_topic(topic)) return {};
  std::vector<std::string> names{protocol::pop_retry_topic_v2(group, topic)};
  if (!is_pop_retry_name_shared(tables, group, topic))
    names.push_back(protocol::pop_retry_topic(group, topic));
  return names;
}

}  // namespace gantry::broker

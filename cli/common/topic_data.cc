// SPDX-License-Identifier: Apache-2.0
#include "cli/common/topic_data.h"

#include <fmt/core.h>

#include <set>

#include "cli/common/text.h"
#include "protocol/group_topics.h"
#include "protocol/topic_placement.h"

namespace gantry::cli {

std::expected<TopicMap, Failure> collect_topics(Context& context,
                                                const std::vector<BrokerNode>& masters) {
  TopicMap topics;
  std::set<std::string, std::less<>> system;
  for (const BrokerNode& node : masters) {
    client::Broker broker = context.broker(node.address);
    auto configs = GANTRY_TRY(broker.topic_configs());
    auto names = GANTRY_TRY(broker.system_topics());
    system.insert(names.begin(), names.end());
    system.insert({node.cluster, node.name});
    for (auto& [name, config] : configs) {
      ListedTopic& topic = topics[name];
      if (topic.brokers.empty() || placement_of(topic.config) != protocol::Placement::kOpen)
        topic.config = config;
      topic.brokers.emplace_back(node.name, std::move(config));
    }
  }
  for (auto& [name, topic] : topics) {
    topic.system = system.contains(name) || name.starts_with("rmq_sys_");
  }
  return topics;
}

void keep_own_topics(TopicMap& topics) {
  std::erase_if(topics, [](const auto& entry) {
    return entry.second.system || protocol::is_retry_topic(entry.first) ||
           protocol::is_dlq_topic(entry.first);
  });
}

std::string topic_attribute(const protocol::TopicConfig& config, std::string_view name,
                            std::string_view fallback) {
  const auto found = config.attributes.find(name);
  return found == config.attributes.end() ? std::string(fallback) : found->second;
}

std::string describe_settings(const protocol::TopicConfig& config) {
  std::string text = fmt::format("{} write queues, {} read queues, permission {}{}",
                                 config.write_queue_nums, config.read_queue_nums,
                                 format_permission(config.perm), config.order ? ", ordered" : "");
  for (const auto& [name, value] : config.attributes) text += fmt::format(", {}={}", name, value);
  return text;
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// Collects information about topics from all brokers.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/common/context.h"
#include "cli/common/failure.h"
#include "protocol/topic_config.h"

namespace gantry::cli {

struct ListedTopic {
  protocol::TopicConfig config;  // from the first broker that has the topic
  std::vector<std::pair<std::string, protocol::TopicConfig>> brokers;
  bool system = false;
};
using TopicMap = std::map<std::string, ListedTopic, std::less<>>;

std::expected<TopicMap, Failure> collect_topics(Context& context,
                                                const std::vector<BrokerNode>& masters);
// Removes the system topics and those that belong to consumer groups.
void keep_own_topics(TopicMap& topics);

inline constexpr std::string_view kMessageType = "message.type";

std::string topic_attribute(const protocol::TopicConfig& config, std::string_view name,
                            std::string_view fallback);
std::string describe_settings(const protocol::TopicConfig& config);

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// Answers admin queries about lite topics, their parent topics, groups and clients. Log shard only.
#pragma once

#include <cstddef>
#include <expected>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lite/lite_subscribing.h"
#include "protocol/lite.h"

namespace gantry::broker {

// Finds `topic`, which must have the type LITE.
std::expected<const protocol::TopicConfig*, Refusal> find_lite_parent(
    const MessagingContext& context, std::string_view topic);
// Finds a group that consumes lite topics. If `topic` is given, it must be their parent topic.
std::expected<const protocol::SubscriptionGroupConfig*, Refusal> find_lite_group(
    const MessagingContext& context, std::string_view group, std::string_view topic);

protocol::BrokerLiteInfo broker_lite_info(const MessagingContext& context,
                                          const LiteEvents& events);
std::expected<protocol::ParentTopicInfo, Refusal> parent_topic_info(const MessagingContext& context,
                                                                    std::string_view topic);
std::expected<protocol::LiteTopicInfo, Refusal> lite_topic_info(const MessagingContext& context,
                                                                std::string_view topic,
                                                                std::string_view lite);
std::expected<protocol::LiteClientInfo, Refusal> lite_client_info(
    const MessagingContext& context, const LiteSubscribing& subscribing, std::string_view topic,
    std::string_view group, std::string_view client, std::size_t max);
// Returns the group's progress in one lite topic.
std::expected<protocol::LiteGroupInfo, Refusal> lite_group_info(const MessagingContext& context,
                                                                std::string_view group,
                                                                std::string_view lite);

}  // namespace gantry::broker

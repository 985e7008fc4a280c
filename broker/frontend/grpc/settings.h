// SPDX-License-Identifier: Apache-2.0
// Reads the Settings message of a gRPC client, and fills in the fields that the broker decides.
// Pure functions.
#pragma once

#include <vector>

#include "broker/frontend/grpc/values.h"
#include "config/broker_config.h"
#include "protocol/command.h"
#include "protocol/subscription_data.h"
#include "protocol/subscription_group_config.h"

namespace gantry::broker::grpc {

inline constexpr std::int32_t kBatchSizeMax = 32;
inline constexpr std::int64_t kPollMaxMs = 20'000;

void complete_for_producer(wire::Settings& settings, const config::BrokerConfig& config);
void complete_for_consumer(wire::Settings& settings,
                           const protocol::SubscriptionGroupConfig& group);

std::string_view type_of(const wire::Filter& filter);
// Skips malformed subscriptions. The client gets an error later, when it uses such a subscription
// in ReceiveMessage.
std::vector<protocol::SubscriptionData> subscriptions_of(const wire::Settings& settings,
                                                         std::int64_t version);
// The topics that the client publishes to or consumes.
std::vector<std::string> topics_of(const wire::Settings& settings);
protocol::Language language_of(const wire::Settings& settings);

}  // namespace gantry::broker::grpc

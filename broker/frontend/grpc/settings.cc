// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/grpc/settings.h"

#include <algorithm>

#include "base/decimal.h"
#include "broker/messaging/pop/retry_policy.h"
#include "broker/messaging/queue/lite_rules.h"
#include "protocol/lite.h"

namespace gantry::broker::grpc {
namespace {

constexpr std::int32_t kSendAttempts = 3;
constexpr protocol::ExponentialRetryPolicy kSendDelays{.initial_ms = 10, .max_ms = 1000};
constexpr std::int32_t kUsualLitesMax = 2000;

void set_growing(wire::RetryPolicy& retries, const protocol::ExponentialRetryPolicy& policy) {
  wire::GrowingDelays& growing = *retries.mutable_growing();
  set(*growing.mutable_first(), policy.initial_ms);
  set(*growing.mutable_longest(), policy.max_ms);
  growing.set_factor(static_cast<float>(policy.multiplier));
}

// Node.js clients understand only exponential backoff, and Python clients only a list of delays.
void set_delays(wire::RetryPolicy& retries, const protocol::GroupRetryPolicy& policy,
                wire::Language language) {
  const std::vector<std::int64_t> delays = retry_delays_ms(policy);
  if (policy.type == protocol::GroupRetryPolicyType::kExponential && language != wire::PYTHON) {
    set_growing(retries, policy.exponential.value_or(protocol::ExponentialRetryPolicy()));
  } else if (language == wire::NODE_JS) {
    set_growing(retries, {.initial_ms = delays.front(), .max_ms = delays.back()});
  } else {
    for (const std::int64_t ms : delays) set(*retries.mutable_listed()->add_delays(), ms);
  }
}

}  // namespace

void complete_for_producer(wire::Settings& settings, const config::BrokerConfig& config) {
  settings.set_metrics("");
  settings.mutable_retries()->set_attempts_max(kSendAttempts);
  set_growing(*settings.mutable_retries(), kSendDelays);
  wire::Publishing& publishing = *settings.mutable_publishing();
  publishing.set_body_bytes_max(static_cast<std::int32_t>(config.max_message_size));
  publishing.set_checks_type(config.enable_topic_message_type_check);
}

void complete_for_consumer(wire::Settings& settings,
                           const protocol::SubscriptionGroupConfig& group) {
  settings.set_metrics("");
  settings.clear_retries();
  settings.mutable_retries()->set_attempts_max(std::min(retries_max_of(group), INT32_MAX - 1) + 1);
  set_delays(*settings.mutable_retries(), group.group_retry_policy, settings.agent().language());
  wire::Consuming& consuming = *settings.mutable_consuming();
  consuming.set_in_order(group.consume_message_orderly);
  // When a message fails, the Go client consumes the rest of the batch before retrying it. Batches
  // of one keep the order.
  const bool one_by_one =
      group.consume_message_orderly && settings.agent().language() == wire::GOLANG;
  consuming.set_batch_size(one_by_one ? 1 : kBatchSizeMax);
  set(*consuming.mutable_poll(), kPollMaxMs);
  const std::string_view quota = attribute(group.attributes, "lite.sub.client.quota");
  consuming.set_lites_max(leading_number<std::int32_t>(quota, kUsualLitesMax));
  consuming.set_lite_bytes_max(protocol::kLiteNameBytesMax);
}

std::string_view type_of(const wire::Filter& filter) {
  return filter.type() == wire::SQL ? protocol::kExpressionTypeSql92 : protocol::kExpressionTypeTag;
}

std::vector<protocol::SubscriptionData> subscriptions_of(const wire::Settings& settings,
                                                         std::int64_t version) {
  std::vector<protocol::SubscriptionData> all;
  for (const wire::Subscription& one : settings.consuming().subscriptions()) {
    auto data = protocol::build_subscription(one.topic().name(), one.filter().expression(),
                                             type_of(one.filter()));
    if (!data) continue;
    data->sub_version = version;
    all.push_back(*std::move(data));
  }
  return all;
}

std::vector<std::string> topics_of(const wire::Settings& settings) {
  std::vector<std::string> topics;
  for (const wire::Resource& topic : settings.publishing().topics()) topics.push_back(topic.name());
  for (const auto& one : settings.consuming().subscriptions()) topics.push_back(one.topic().name());
  return topics;
}

protocol::Language language_of(const wire::Settings& settings) {
  using enum protocol::Language;
  constexpr std::array kByNumber = {kOther, kJava,   kCpp, kDotnet, kGo,
                                    kRust,  kPython, kPhp, kNodeJs, kRuby};
  const auto number = static_cast<std::size_t>(settings.agent().language());
  return number < kByNumber.size() ? kByNumber[number] : kOther;
}

}  // namespace gantry::broker::grpc

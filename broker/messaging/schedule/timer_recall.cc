// SPDX-License-Identifier: Apache-2.0

#include <fmt/core.h>

#include <utility>

#include "base/saturating.h"
#include "broker/messaging/schedule/timer_delivery.h"
#include "protocol/properties.h"
#include "protocol/recall_handle.h"
#include "state/system_topics.h"
#include "storage/dedup_index.h"
#include "storage/digest_text.h"
#include "storage/real_target.h"
#include "storage/timer_order.h"

namespace gantry::broker {
namespace {

namespace property = protocol::property;
using protocol::ResponseCode;

// Returns the timer's TIMER_OUT_MS. A recall handle stores that value plus 1.
std::int64_t out_ms_of(const protocol::RecallHandle& handle) {
  return saturating_sub(handle.deliver_ms, 1);
}

Verdict check_accepting(const MessagingContext& context, std::string_view topic) {
  const config::BrokerConfig& config = context.config;
  if (!config.recall_message_enable) {
    return refuse(ResponseCode::kNoPermission, Cause::kSwitchedOff,
                  "recall failed, operation is forbidden");
  }
  if (context.refuses_messages ||
      context.clock.wall_ms() < config.start_accept_send_request_time_stamp ||
      (config.broker_permission & protocol::kPermWrite) == 0) {
    return refuse(ResponseCode::kServiceNotAvailable,
                  context.refuses_messages ? Cause::kNotServing : Cause::kNotWritable,
                  "recall failed, broker service not available");
  }
  if (context.storage.proposals().find_topic(std::string(topic)) == nullptr) {
    return refuse(ResponseCode::kTopicNotExist, Cause::kNoTopic,
                  fmt::format("recall failed, the topic[{}] not exist", topic));
  }
  return {};
}

std::expected<protocol::RecallHandle, Refusal> read_handle(const MessagingContext& context,
                                                           const TimerDelivery& timers,
                                                           std::string_view topic,
                                                           std::string_view text) {
  const auto refuse_it = [](std::string_view why) {
    return refuse(ResponseCode::kIllegalOperation, Cause::kNotRecalled,
                  fmt::format("recall failed, {}", why));
  };
  auto handle = protocol::decode_recall_handle(text);
  if (!handle) {
    return refuse(ResponseCode::kIllegalOperation, Cause::kNotRecalled, handle.error().message);
  }
  if (handle->topic != topic) return refuse_it("topic not match");
  if (handle->broker_name != context.config.broker_name) return refuse_it("broker not match");
  if (!timers.can_recall(out_ms_of(*handle))) {
    return refuse_it("timestamp invalid: the message is due or has been delivered");
  }
  return *std::move(handle);
}

}  // namespace

void TimerDelivery::recall(std::string_view topic, std::string_view text, WhenRecalled done) {
  if (auto ok = check_accepting(context_, topic); !ok) return done(std::unexpected(ok.error()));
  auto handle = read_handle(context_, *this, topic, text);
  if (!handle) return done(std::unexpected(handle.error()));
  const std::int64_t out_ms = out_ms_of(*handle);
  std::string properties;
  protocol::append_property(properties, property::kTimerRecalledKey, handle->unique_key);
  protocol::append_property(properties, property::kUniqKey, handle->unique_key);
  protocol::append_property(properties, property::kTimerOutMs, std::to_string(out_ms));
  storage::append_real_target(properties, {handle->topic, 0});
  const bool deduplicates = context_.storage.proposals().find_topic(topic)->deduplicates();
  const std::uint64_t digest = storage::recall_digest(topic, handle->unique_key, out_ms);
  if (deduplicates)
    protocol::append_property(properties, property::kDigest, storage::DigestText(digest).view());
  OutgoingMessage message;
  message.topic = state::kTimerTopic;
  message.born_timestamp_ms = context_.clock.wall_ms();
  message.born_host = context_.store_host;
  message.body = "0";  // RocketMQ rejects an empty body
  message.properties = properties;
  const auto appended = append(message, out_ms);
  if (!appended) return done(std::unexpected(put_failure(appended.error())));
  if (deduplicates) {
    writer_.dedup().window().add(
        storage::DedupEntry::of(digest, appended->position, appended->store_ms));
  }
  appender_.when_committed(appended->end,
                           [done = std::move(done), key = std::move(handle->unique_key)](
                               MessageAppender::Outcome outcome) mutable {
                             if (outcome == MessageAppender::Outcome::kCommitted)
                               return done(std::move(key));
                             done(refuse(ResponseCode::kServiceNotAvailable, Cause::kMaybeStored,
                                         "recall failed, it is unknown whether it was stored"));
                           });
}

}  // namespace gantry::broker

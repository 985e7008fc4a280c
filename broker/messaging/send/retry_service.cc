// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/send/retry_service.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/saturating.h"
#include "broker/common/log_lookup.h"
#include "broker/common/retry_topics.h"
#include "broker/messaging/append/target.h"
#include "broker/messaging/client/pull_rules.h"
#include "broker/messaging/queue/stored_record.h"
#include "protocol/message_id.h"
#include "protocol/properties.h"
#include "state/name_rules.h"

namespace gantry::broker {
namespace {

namespace property = protocol::property;
using protocol::ResponseCode;
constexpr std::int32_t kFirstRetryLevel = 3;

protocol::Properties without_places(protocol::Properties properties) {
  properties.erase(property::kRealTopic);
  properties.erase(property::kRealQueueId);
  properties.erase(property::kLiteQueue);
  properties.erase(property::kLiteOffset);
  properties.erase(property::kLightQueueLinks);
  return properties;
}

// The properties for a retry: the record's own, plus its original topic and message id.
protocol::Properties properties_of(const protocol::RecordView& record) {
  const protocol::RecordFields original = protocol::fields_of(record);
  auto properties = protocol::Properties::parse(original.properties);
  // RETRY_TOPIC decides who is allowed to read the retry. On the first retry, overwrite any
  // existing value, because the producer could have forged it.
  const bool is_copy =
      protocol::is_retry_topic(record.topic) || protocol::is_dlq_topic(record.topic);
  if (!is_copy || !properties.find(property::kRetryTopic))
    properties.set(property::kRetryTopic, record.topic);
  if (!properties.find(property::kOriginMessageId)) {
    properties.set(property::kOriginMessageId,
                   protocol::message_id(record.store_host, record.position));
  }
  properties.set(property::kWait, "false");
  properties = without_places(std::move(properties));
  // A copy enters no light message queue, but a resent dead letter must return to them.
  const auto queues = protocol::find_property(record.properties, property::kLiteQueue);
  if (queues && (is_copy || protocol::find_property(record.properties, property::kLightQueueLinks)))
    properties.set(property::kLiteQueue, *queues);
  return properties;
}

// A send-back copies the message to a topic that the group can read. While the message's own topic
// is closed to the group, only a message that it has already pulled may be copied.
bool is_withheld(MessagingContext& context, std::string_view group,
                 const protocol::RecordView& record) {
  const auto* const topic = context.storage.proposals().find_topic(record.topic);
  if (topic == nullptr ||
      ((topic->perm & protocol::kPermRead) != 0 && may_read(context, group, record.topic)))
    return false;
  return context.storage.offsets().query_pull_offset(group, record.topic, record.queue_id) <=
         record.queue_offset;
}

}  // namespace

std::expected<RetryService::Rules, Refusal> RetryService::rules_for(const SendBackRequest& message,
                                                                    TopicResolver& topics) {
  const auto* config = groups_.preview(message.group, message.user);
  if (config == nullptr) {
    return std::unexpected(
        groups_.not_found(message.group, message.user,
                          fmt::format("subscription group not exist, {}", message.group)));
  }
  if ((context_.config.broker_permission & protocol::kPermWrite) == 0) {
    return refuse(
        ResponseCode::kNoPermission, Cause::kNotWritable,
        fmt::format("the broker[{}] sending message is forbidden", context_.config.broker_ip1));
  }
  const bool popped = !message.popped_topic.empty();
  Rules rules{.deliveries_max = message.max_reconsume_times.value_or(config->retry_max_times),
              .topic = {},
              .queues = popped ? 1 : config->retry_queue_nums};
  if (rules.queues <= 0) return rules;
  const auto found = popped ? topics.pop_retry_topic(message.group, message.popped_topic)
                            : topics.retry_topic(message.group, rules.queues, message.unit_mode);
  if (!found) return refuse(ResponseCode::kSystemError, found.error().cause, found.error().remark);
  const protocol::TopicConfig* const topic = *found;
  if ((topic->perm & protocol::kPermWrite) == 0) {
    return refuse(ResponseCode::kNoPermission, Cause::kNotWritable,
                  fmt::format("the topic[{}] sending message is forbidden", topic->topic_name));
  }
  // Raising the group's retryQueueNums adds no queues to an existing retry topic, so use no more
  // queues than the topic has.
  rules.topic = topic->topic_name;
  rules.queues = std::clamp(topic->read_queue_nums, 1, rules.queues);
  rules.creates =
      topics.has_drafts() || context_.storage.proposals().find_group(message.group) == nullptr;
  return rules;
}

Verdict RetryService::create_for(const SendBackRequest& message, const Rules& rules, bool is_dead,
                                 const OutgoingMessage& again) {
  if (const auto fits = appender_.check(again); !fits) {
    return refuse(ResponseCode::kSystemError, cause_of(fits.error()), fits.error().message);
  }
  TopicResolver preview = topics_.preview();
  for (TopicResolver* const topics : {&preview, &topics_}) {
    if (rules.creates) GANTRY_TRY(rules_for(message, *topics));
    if (!is_dead) continue;
    const auto dlq = topics->dlq_topic(message.group);
    if (!dlq) return refuse(ResponseCode::kSystemError, dlq.error().cause, dlq.error().remark);
  }
  if (rules.creates) groups_.find_or_create(message.group, message.user);
  return {};
}

void RetryService::take(SendBackRequest message, WhenDone done) {
  TopicResolver preview = topics_.preview();
  auto rules = rules_for(message, preview);
  if (!rules) return done(std::unexpected(rules.error()));
  if (rules->queues <= 0) return done({});
  read_and_store(std::move(message), *std::move(rules), std::move(done));
}

void RetryService::dead_letter(std::string group, LogPosition position, MessageCheck check,
                               WhenDone done) {
  read_and_store({.group = std::move(group),
                  .position = position,
                  .delay_level = -1,
                  .may_read = std::move(check)},
                 {}, std::move(done));
}

void RetryService::read_and_store(SendBackRequest message, Rules rules, WhenDone done) {
  look_up_messages(context_, lifetime_.guard([this, message = std::move(message),
                                              rules = std::move(rules),
                                              done = std::move(done)](LogLookup& lookup) mutable {
    if (lookup.failure()) return done(std::unexpected(bucket_failure(*lookup.failure())));
    const auto stored = lookup.record(message.position);
    if (!lookup.complete()) return;
    const auto record = stored ? protocol::decode_record(*stored) : std::unexpected(stored.error());
    if (record && ((message.check && !message.check(record->topic, access::kSub)) ||
                   (message.may_read && !message.may_read(*record)))) {
      return done(refuse(ResponseCode::kNoPermission, Cause::kNotAllowed,
                         "the message belongs to a topic that this user may not consume"));
    }
    const bool is_message = record && is_in_its_queue(context_, *record, message.position);
    if (is_message && message.is_from_client && is_withheld(context_, message.group, *record)) {
      return done(refuse(ResponseCode::kNoPermission, Cause::kNotAllowed,
                         "the message's topic is not readable, or is forbidden for this group"));
    }
    if (is_message) return store(message, rules, *record, std::move(done));
    done(refuse(ResponseCode::kSystemError, Cause::kNoMessage,
                fmt::format("{}, {}", kSendBackOfNoMessage, message.position.v)));
  }));
}

void RetryService::store(const SendBackRequest& message, const Rules& rules,
                         const protocol::RecordView& record, WhenDone done) {
  const bool dead = record.reconsume_times >= rules.deliveries_max || message.delay_level < 0;
  auto properties = properties_of(record);
  if (!dead && !message.light_queue.empty()) {
    properties.set(property::kRetryTopic, message.light_queue);
    properties.set(kSourceTopicProperty, record.topic);
  }
  std::string topic = rules.topic, text;
  Target target;
  if (dead) {
    topic = state::dlq_topic(message.group);
    target = {topic, 0};
    properties.erase(property::kDelay);
    text = properties.text();
    // If the added properties (such as RETRY_TOPIC) do not fit, use only the record's own.
    if (!properties_fit(text)) {
      text = without_places(protocol::Properties::parse(protocol::fields_of(record).properties))
                 .text();
    }
  } else {
    const std::int32_t level = context_.storage.delay_levels().clamp(
        message.delay_level == 0 ? saturating_add(kFirstRetryLevel, record.reconsume_times)
                                 : message.delay_level);
    target = {topic,
              static_cast<std::int32_t>(next_queue_++ % static_cast<std::uint32_t>(rules.queues))};
    properties.set(property::kDelay, std::to_string(level));
    text = properties.text();
    delay(context_.storage, level, target, text);
    if (!properties_fit(text)) {
      return store({.group = message.group,
                    .position = message.position,
                    .delay_level = -1,
                    .popped_topic = message.popped_topic,
                    .relocates = message.relocates,
                    .returns = message.returns,
                    .user = message.user},
                   rules, record, std::move(done));
    }
  }
  OutgoingMessage again = written_again(record);
  again.topic = target.topic;
  again.queue_id = target.queue_id;
  again.type = target.type;
  again.properties = text;
  if (message.relocates) again.kind = replog::AppendKind::kRelocated;
  again.reconsume_times = saturating_add(again.reconsume_times, message.returns + 1);
  if (rules.creates || dead) {
    if (auto ok = create_for(message, rules, dead, again); !ok) return done(ok);
  }
  const auto appended = appender_.append(again);
  if (!appended)
    return done(
        refuse(ResponseCode::kSystemError, cause_of(appended.error()), appended.error().message));
  GroupTopicStats& stats = context_.stats.group_topic(record.topic, message.group);
  ++stats.send_back_messages;
  if (dead) ++stats.dead_letters;
  appender_.when_committed(
      appended->end, [done = std::move(done)](MessageAppender::Outcome outcome) mutable {
        if (outcome == MessageAppender::Outcome::kCommitted) return done({});
        done(refuse(ResponseCode::kSystemError, Cause::kMaybeStored,
                    outcome == MessageAppender::Outcome::kFlushTimeout ? "FLUSH_DISK_TIMEOUT"
                                                                       : "SERVICE_NOT_AVAILABLE"));
      });
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// The part of SendPlanner that decides where a message goes and how it is delivered, if it is not
// plain.
#include <fmt/core.h>

#include <algorithm>

#include "broker/common/retry_topics.h"
#include "broker/messaging/queue/light_queues.h"
#include "broker/messaging/schedule/timer_times.h"
#include "broker/messaging/send/send_planner.h"
#include "protocol/lite.h"
#include "protocol/resent_mark.h"
#include "state/commands.h"
#include "state/name_rules.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;

// If a send-back fails, a push consumer sends the retry to any broker set. POP and gRPC consumers
// never come to a set that lacks their topic, so a retry there would be stranded if the group
// changed to them. After this refusal, the client tries another set, or consumes the message again.
Verdict check_has_retry_origin(const MessagingContext& context, const SendRequest& send) {
  const state::Proposals& tables = context.storage.proposals();
  const auto origin = protocol::find_property(send.properties, protocol::property::kRetryTopic);
  if (!origin || tables.find_topic(*origin) != nullptr || protocol::has_light_prefix(*origin))
    return {};
  const auto* const group =
      tables.find_subscriptions(send.topic.substr(state::kRetryTopicPrefix.size()));
  if (group == nullptr || group->find(*origin) == nullptr) return {};
  return refuse(ResponseCode::kTopicNotExist, Cause::kNoTopic,
                fmt::format("topic[{}] not exist in this broker set, so its retries belong in "
                            "another",
                            *origin));
}

// A message that missed the lite topic or light message queues that it names would reach none of
// their consumers. Retries, dead letters and messages that a consumer sends on only carry the
// names.
Verdict check_further_queues(const MessagingContext& context, const PlannedMessage& message,
                             const protocol::TopicConfig& topic,
                             const ClientProperties& properties) {
  const std::string& name = topic.topic_name;
  if ((properties.lite.empty() && properties.light_queues.empty()) || !can_feed_light_queues(name))
    return {};
  // Only a broker writes CLUSTER, and tools mark the stored messages that they send again.
  const std::string_view given = message.item.properties;
  const bool is_sent_on = protocol::find_property(given, protocol::property::kCluster) ||
                          protocol::find_property(given, protocol::kResentMark);
  if (!properties.lite.empty() && !topic.has_lites() && !is_sent_on) {
    return refuse(ResponseCode::kMessageIllegal, Cause::kWrongMessageType,
                  fmt::format("the message names a lite topic in __LITE_TOPIC, but topic {} does "
                              "not have the type LITE",
                              name));
  }
  // The broker itself lists a message's lite topic in INNER_MULTI_DISPATCH.
  if (properties.light_queues.empty() || (!properties.lite.empty() && is_sent_on) ||
      was_dispatched(properties.dispatch_mark, properties.light_queues, name)) {
    return {};
  }
  if (!properties.lite.empty()) {
    if (properties.light_queues == protocol::lite_queue(name, properties.lite)) return {};
    return refuse(ResponseCode::kMessageIllegal, Cause::kBadMessage,
                  "a message cannot have both __LITE_TOPIC and INNER_MULTI_DISPATCH");
  }
  if (dispatches_to_light_queues(context, name)) return {};
  return refuse(ResponseCode::kNoPermission, Cause::kSwitchedOff,
                "the message names light message queues in INNER_MULTI_DISPATCH, which needs "
                "enableLmq=true and enableMultiDispatch=true on the broker");
}

// What TRAN_MSG=true means in a send. Consumers send messages on with all their properties, and
// clients derive the sysFlag from that property, so neither alone begins a transaction.
enum class TransactionClaim : std::uint8_t { kNone, kBegins, kAmbiguous, kReused };

TransactionClaim transaction_claim(const SendRequest& send, const ClientProperties& properties,
                                   const Transactions& transactions) {
  using enum TransactionClaim;
  const bool is_retry = send.reconsume_times > 0 && properties.delay_level > 0;
  if (!properties.transaction || is_retry) return kNone;
  if (!properties.was_delivered) {
    // The Java client leaves TRAN_MSG and PGROUP in a Message, and adds this property after the
    // send.
    const auto earlier =
        protocol::find_property(send.properties, protocol::property::kTransactionId);
    if (!earlier || properties.producer_group.empty()) return kBegins;
    if (properties.producer_group != send.producer_group) return kNone;
    return transactions.has_seen_outcome(*earlier) ? kReused : kBegins;
  }
  // A transactional producer sets the flag, and writes its own group into PGROUP.
  if (properties.producer_group != send.producer_group ||
      (send.sys_flag & protocol::sys_flag::kTransactionPrepared) == 0)
    return kNone;
  return properties.committed_by == send.producer_group ? kAmbiguous : kBegins;
}

}  // namespace

Verdict SendPlanner::classify(const Draft& draft, const ClientProperties& properties,
                              PlannedMessage& message) {
  const SendRequest& send = draft.plan.send;
  const protocol::TopicConfig& topic = draft.topic;
  Target& target = message.target;
  if (state::is_retry_topic(send.topic)) {
    message.dead_letter_topic = GANTRY_TRY(dead_letter_topic_for(draft));
    if (!message.dead_letter_topic.empty()) {
      message.delivery = DeliveryKind::kDead;
      target.queue_id = 0;
      return {};
    }
    GANTRY_TRY(check_has_retry_origin(context_, send));
  }
  GANTRY_TRY(check_further_queues(context_, message, topic, properties));
  if (!properties.lite.empty() && topic.has_lites()) {
    GANTRY_TRY(admit_lite(send.topic, properties.lite));
    message.lite = properties.lite;
  } else if (!properties.light_queues.empty() && dispatches_to_light_queues(context_, send.topic) &&
             !was_dispatched(properties.dispatch_mark, properties.light_queues, send.topic)) {
    message.light_queues = GANTRY_TRY(light_queues_of(draft.plan, properties));
  }
  // Priorities, transactions and delays do not apply to a batch.
  if (send.batch) return {};

  if (properties.priority)
    target.queue_id = std::min(*properties.priority, std::max(1, topic.write_queue_nums) - 1);
  const TransactionClaim claim = transaction_claim(send, properties, transactions_);
  if (claim == TransactionClaim::kReused) {
    return refuse(
        ResponseCode::kMessageIllegal, Cause::kBadMessage,
        "this message was sent in a transaction before, so it is unclear whether TRAN_MSG "
        "begins a new one: build a new Message");
  }
  if (claim == TransactionClaim::kAmbiguous) {
    return refuse(ResponseCode::kMessageIllegal, Cause::kBadMessage,
                  "this producer group has committed the message before, so it is unclear whether "
                  "TRAN_MSG begins a new transaction: remove that property for a plain send, or "
                  "__GANTRY_COMMITTED_BY for a transactional one");
  }
  if (claim == TransactionClaim::kBegins) {
    GANTRY_TRY(admit_half());
    if (properties.producer_group.empty()) {
      return refuse(ResponseCode::kMessageIllegal, Cause::kBadMessage,
                    "a message with TRAN_MSG=true needs the property PGROUP, or no producer could "
                    "end its transaction");
    }
    if (properties.timer.waits()) {
      return refuse(ResponseCode::kMessageIllegal, Cause::kBadMessage,
                    "a transactional message cannot have a delivery time (TIMER_*)");
    }
    message.delivery = DeliveryKind::kHalf;
  } else if (properties.delay_level > 0) {
    message.delivery = DeliveryKind::kDelayed;
  } else if (properties.timer.waits()) {
    const auto out_ms = GANTRY_TRY(timer_out_ms(properties.timer));
    message.out_ms = out_ms;
    if (out_ms > 0) message.delivery = DeliveryKind::kTimer;
  }
  return {};
}

std::expected<std::string, Refusal> SendPlanner::dead_letter_topic_for(const Draft& draft) {
  const SendRequest& send = draft.plan.send;
  const std::string_view group = send.topic.substr(state::kRetryTopicPrefix.size());
  // This matches a cluster mirroring tool that sends directly to a POP retry topic. Do not
  // dead-letter its messages here: POP checks the retry limit on delivery.
  const state::Proposals& tables = context_.storage.proposals();
  if (tables.find_group(group) == nullptr && send.max_reconsume_times == INT32_MAX &&
      retry_topic_has_group(tables, send.topic)) {
    return {};
  }
  draft.plan.retry_group = group;
  const auto* config = groups_.preview(group, send.user);
  if (config == nullptr) {
    return std::unexpected(groups_.not_found(
        group, send.user, fmt::format("subscription group not exist, {}", group)));
  }
  if (send.reconsume_times <= send.max_reconsume_times.value_or(config->retry_max_times) &&
      !locks_.any_held(group)) {
    return {};
  }
  const auto dlq = draft.topics.dlq_topic(group);
  if (!dlq) return refuse(ResponseCode::kSystemError, dlq.error().cause, dlq.error().remark);
  return (*dlq)->topic_name;
}

Verdict SendPlanner::admit_half() const {
  if (context_.config.reject_transaction_message) {
    return refuse(ResponseCode::kNoPermission, Cause::kSwitchedOff,
                  fmt::format("the broker[{}] sending transaction message is forbidden",
                              context_.config.broker_ip1));
  }
  const std::size_t open = context_.storage.state().transactions().all().size();
  if (!transaction_pressure_limit_.has_capacity(open_transactions_max_, open)) {
    return refuse(ResponseCode::kSystemBusy, Cause::kTooManyTransactions,
                  fmt::format("{} transactions are open, which is the limit", open));
  }
  return {};
}

Verdict SendPlanner::admit_lite(std::string_view topic, std::string_view lite) const {
  if (!protocol::is_valid_lite_name(lite)) {
    return refuse(
        ResponseCode::kMessageIllegal, Cause::kBadName,
        fmt::format("__LITE_TOPIC '{}': 1 to {} letters, digits, '-' and '_' are expected",
                    lite.substr(0, 200), protocol::kLiteNameBytesMax));
  }
  const state::LiteTable& lites = context_.storage.state().lites();
  if (lite_pressure_limit_.has_capacity(lites_max_, lites.size()) ||
      lites.find(topic, lite) != nullptr)
    return {};
  return refuse(ResponseCode::kLmqQuotaExceeded, Cause::kTooManyLiteTopics,
                fmt::format("there are {} lite topics, which exhausts the broker's memory budget "
                            "for them; see lite.topic.expiration",
                            lites.size()));
}

std::expected<std::string, Refusal> SendPlanner::light_queues_of(
    SendPlan& plan, const ClientProperties& properties) {
  const SendRequest& send = plan.send;
  const auto names = protocol::light_queue_names(properties.light_queues);
  if (names.size() > protocol::kLightQueuesPerMessageMax) {
    return refuse(ResponseCode::kMessageIllegal, Cause::kBadMessage,
                  fmt::format("INNER_MULTI_DISPATCH names more than {} queues",
                              protocol::kLightQueuesPerMessageMax));
  }
  const state::LiteTable& lites = context_.storage.state().lites();
  std::string list;
  for (const std::string_view name : names) {
    if (!is_light_queue(context_, name)) {
      return refuse(
          ResponseCode::kMessageIllegal, Cause::kBadName,
          fmt::format("INNER_MULTI_DISPATCH '{}': expected a name that begins with %LMQ%, "
                      "has at most {} bytes and no control character, and is no topic",
                      name.substr(0, 200), protocol::kLightQueueNameBytesMax));
    }
    if (send.check && !send.check(name, access::kPub)) {
      return refuse(ResponseCode::kNoPermission, Cause::kNotAllowed,
                    fmt::format("the user may not publish to Topic:{}", name));
    }
    if (lites.find_queue(name) == nullptr &&
        !lite_pressure_limit_.has_capacity(lites_max_, lites.size())) {
      return refuse(ResponseCode::kLmqQuotaExceeded, Cause::kTooManyLiteTopics,
                    fmt::format("there are {} light message queues and lite topics, which exhausts "
                                "the broker's memory budget for them",
                                lites.size()));
    }
    if (quotas_.any()) {
      SendQuota& quota = quotas_.sends;
      auto verdict =
          quota.check(plan.light_payers.emplace_back(quota.payers({}, name)), send.born_host);
      if (!verdict && !send.continues_request) return std::unexpected(std::move(verdict).error());
    }
    list.append(list.empty() ? "" : ",").append(name);
  }
  return list;
}

std::expected<std::int64_t, Refusal> SendPlanner::timer_out_ms(const TimerProperties& timer) const {
  // `now_ms` is needed to turn an absolute delivery time into a delay. Take the earlier of the wall
  // clock and the store time, so that the message is never delivered early.
  const replog::Log& log = context_.storage.log();
  // If the clocks tick between their readings, a later reading here would be rounded up to the next
  // timerPrecisionMs. Timers for the same whole second would then fire a second apart.
  const std::int64_t passed_ms = context_.storage.store_time().passed_ms();
  const std::int64_t now_ms =
      timer.deliver_ms.empty() ? 0
                               : std::min(log.store_clock().time_of_day_ms(), log.store_time_ms());
  const auto wait = wait_ms(context_.config, timer, now_ms);
  if (!wait || *wait == 0) return wait;
  return timers_.out_ms_at(passed_ms + *wait);
}

}  // namespace gantry::broker

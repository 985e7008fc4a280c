// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/send/message_sender.h"

#include <fmt/core.h>

#include <algorithm>
#include <random>

#include "base/rare_branch.h"
#include "broker/common/memory_budgets.h"
#include "broker/messaging/queue/light_queues.h"
#include "protocol/batch.h"
#include "protocol/properties.h"
#include "protocol/recall_handle.h"
#include "runtime/process_limits.h"
#include "state/name_rules.h"
#include "storage/record_facts.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;

void edit(std::string& properties, const auto& change) {
  auto edited = protocol::Properties::parse(properties);
  change(edited);
  properties = edited.text();
}

// The broker adds properties when it delivers a deferred message, such as a timer. Checks that they
// will fit the size limit. If they did not, the delivery would fail and block later messages.
Verdict check_spare_bytes(std::string_view properties, std::size_t name_bytes) {
  constexpr std::size_t kAddedBytes = 256;
  constexpr std::size_t kRoom = protocol::kPropertiesBytesMax - kAddedBytes;
  const std::size_t most = kRoom - std::min(name_bytes, kRoom);
  if (properties.size() <= most) return {};
  return refuse(ResponseCode::kMessageIllegal, Cause::kBadMessage,
                fmt::format("the properties have {} bytes including the broker's own, but a "
                            "message that is delivered later may have only {}",
                            properties.size(), most));
}

// Returns nullopt to skip deduplication. A message that a consumer sends back for a retry is
// exempt, because it keeps its message id and would look like a duplicate.
std::optional<MessageDigest> digest_for(const SendRequest& send, const protocol::TopicConfig& topic,
                                        const protocol::BatchItem& message) {
  if (!topic.deduplicates() || send.reconsume_times != 0) return std::nullopt;
  return MessageDigest::of(topic, message);
}

}  // namespace

MessageSender::MessageSender(MessagingContext& context, MessageAppender& appender, Quotas& quotas,
                             GroupResolver& groups, const LockService& locks, TimerDelivery& timers,
                             Transactions& transactions)
    : context_(context),
      appender_(appender),
      quotas_(quotas),
      groups_(groups),
      locks_(locks),
      timers_(timers),
      topics_(context, quotas.creations),
      deduplicator_(context, transactions),
      settings_(std::make_shared<SharedSendSettings>(std::random_device{}())),
      ids_(settings_->make_ids(context.store_host)),
      open_transactions_max_(open_transactions_max(runtime::process_limits().memory_bytes)),
      lites_max_(lites_max(runtime::process_limits().memory_bytes)) {}

const BrokerProperties& MessageSender::broker_properties() {
  const config::BrokerConfig& c = context_.config;
  broker_properties_.set(c.region_id, c.trace_on, c.broker_cluster_name);
  return broker_properties_;
}

std::int32_t MessageSender::choose_queue(std::int32_t requested,
                                         const protocol::TopicConfig& topic) {
  if (requested >= 0) return requested;
  return static_cast<std::int32_t>((dry_run_ ? 0 : next_random_queue_++) %
                                   static_cast<std::uint32_t>(std::max(1, topic.write_queue_nums)));
}

Verdict MessageSender::check_accepting() const {
  const std::int64_t opens_ms = context_.config.start_accept_send_request_time_stamp;
  if (opens_ms > 0 && context_.clock.wall_ms() < opens_ms) {
    return refuse(ResponseCode::kSystemError, Cause::kNotWritable,
                  fmt::format("broker unable to service, until {}", opens_ms));
  }
  if (context_.refuses_messages) {
    return refuse(ResponseCode::kServiceNotAvailable, Cause::kNotServing,
                  "service not available now: this broker is in maintenance");
  }
  if (context_.is_name_taken) {
    return refuse(ResponseCode::kServiceNotAvailable, Cause::kNotServing,
                  "service not available now: another store has this broker's brokerName, so no "
                  "consumer would find the message; run gantry doctor");
  }
  return {};
}

std::expected<Sent, SendRefusal> MessageSender::send(const SendRequest& send) {
  GANTRY_TRY(check_accepting());
  const protocol::TopicConfig* const known = context_.storage.proposals().find_topic(send.topic);
  if (known != nullptr && !state::is_retry_topic(send.topic) &&
      !state::is_forbidden_send_target(send.topic)) {
    settings_->set_skipped(send.topic, !takes_prepared(*known));
    return send_to(send, *known);
  }
  // Sending can auto-create topics and a group. Check first, so a refused send creates nothing.
  GANTRY_TRY(check({&send, 1}));
  const auto topic = GANTRY_TRY(topics_.for_send(send));
  return send_to(send, *topic);
}

std::expected<void, SendRefusal> MessageSender::check(std::span<const SendRequest> sends) {
  GANTRY_TRY(check_accepting());
  DryRun& run = dry_run_.emplace(DryRun{topics_.preview()});
  auto verdict = [&]() -> std::expected<void, SendRefusal> {
    for (const SendRequest& send : sends) {
      const auto topic = GANTRY_TRY(run.topics.for_send(send));
      GANTRY_TRY(send_to(send, *topic));
    }
    if (run.total <= run.largest) return {};
    const auto admitted = appender_.ensure_capacity(run.largest, run.total);
    if (!admitted) return std::unexpected(put_failure(admitted.error()));
    return {};
  }();
  dry_run_.reset();
  return verdict;
}

MessageSender::Fit MessageSender::fit_of(const protocol::TopicConfig& topic, std::int32_t queue_id,
                                         std::size_t body_bytes) const {
  if (topic.order && (context_.config.broker_permission & protocol::kPermWrite) == 0)
    return Fit::kNotWritable;
  if (queue_id >= std::max(topic.write_queue_nums, topic.read_queue_nums)) return Fit::kNoQueue;
  return std::cmp_greater(body_bytes, context_.config.max_message_size) ? Fit::kTooLarge
                                                                        : Fit::kFits;
}

std::expected<Sent, SendRefusal> MessageSender::send_to(const SendRequest& send,
                                                        const protocol::TopicConfig& config) {
  const Fit fit = fit_of(config, send.queue_id, send.body.size());
  if (fit == Fit::kNotWritable) {
    return refuse(
        ResponseCode::kNoPermission, Cause::kNotWritable,
        fmt::format("the broker[{}] sending message is forbidden", context_.config.broker_ip1));
  }
  if (fit == Fit::kNoQueue) {
    return refuse(ResponseCode::kInvalidParameter, Cause::kNoQueue,
                  fmt::format("request queueId[{}] is illegal, {} Producer: {}", send.queue_id,
                              config.to_json(), send.born_host.text()));
  }
  if (fit == Fit::kTooLarge) {
    return refuse(
        ResponseCode::kMessageIllegal, Cause::kMessageTooLarge,
        fmt::format("the message is illegal, maybe msg body or properties length not "
                    "matched. msg body length limit {1}B, msg properties length limit 32KB. "
                    "msg body of {0} bytes, limit {1}",
                    send.body.size(), context_.config.max_message_size));
  }
  if (quotas_.any()) return send_within_quota(send, config);
  return send.batch ? send_batch(send, config) : send_single(send, config);
}

std::expected<Sent, SendRefusal> MessageSender::send_within_quota(
    const SendRequest& send, const protocol::TopicConfig& topic) {
  SendQuota& quota = quotas_.sends;
  const SendQuota::Payers payers = quota.payers(send.user, send.topic);
  if (!send.continues_request) {
    GANTRY_TRY(quota.check(payers, send.born_host));
  }
  auto sent = send.batch ? send_batch(send, topic) : send_single(send, topic);
  const auto light_payers = std::exchange(light_payers_, {});
  if (!sent || dry_run_) return sent;
  const std::int64_t bytes = std::ssize(send.body) + std::ssize(send.properties);
  sent->due_us = quota.charge(payers, send.born_host, sent->messages, bytes);
  for (const SendQuota::Payers& light : light_payers) {
    sent->due_us =
        std::max(sent->due_us, quota.charge(light, send.born_host, 1, bytes / sent->messages));
  }
  return sent;
}

std::expected<Sent, SendRefusal> MessageSender::send_single(const SendRequest& send,
                                                            const protocol::TopicConfig& topic) {
  const protocol::BatchItem message{send.flag, send.body, send.properties};
  const auto digest = digest_for(send, topic, message);
  if (digest) deduplicator_.prefetch(*digest);
  message_ids_.clear();
  return send_message(send, topic, nullptr, message, digest);
}

std::expected<Sent, SendRefusal> MessageSender::send_message(
    const SendRequest& send, const protocol::TopicConfig& topic, const Target* batch_target,
    const protocol::BatchItem& message, const std::optional<MessageDigest>& digest) {
  ClientProperties properties = rewrite_properties(message.properties, broker_properties(), ids_,
                                                   context_.clock, properties_);
  if (digest) {
    const auto original = GANTRY_TRY(deduplicator_.find(send.topic, message, *digest));
    if (original) return sent_before(*original);
  }
  Placement placement{batch_target != nullptr
                          ? *batch_target
                          : Target{topic.topic_name, choose_queue(send.queue_id, topic)}};
  GANTRY_TRY(classify(send, topic, properties, placement));
  const std::int32_t queue_id = placement.target.queue_id;
  // Only a half message keeps TRAN_MSG. Any other would lack the commit mark, so its producer group
  // would begin a transaction by sending it on.
  const bool drops_transaction = properties.transaction && placement.delivery != Delivery::kHalf;
  if (digest || placement.delivery != Delivery::kImmediate || drops_transaction) {
    // Copy the key, because it points into properties_, which is about to change.
    properties.uniq_key = uniq_key_.assign(properties.uniq_key);
    if (drops_transaction)
      edit(properties_, [](auto& p) { p.erase(protocol::property::kTranMsg); });
    if (digest) digest->append_to(properties_);
    GANTRY_TRY(redirect(properties, placement));
  }
  const auto appended = append(send, message, placement);
  if (!appended) return std::unexpected(put_failure(appended.error()));
  if (dry_run_) return Sent();
  if (placement.delivery == Delivery::kDead) {
    ++context_.stats.group_topic(send.topic, send.topic.substr(state::kRetryTopicPrefix.size()))
          .dead_letters;
  }
  if (digest) deduplicator_.add(*digest, *appended);
  protocol::append_message_id(message_ids_, context_.store_host, appended->position);
  return Sent{appended->end,
              queue_id,
              appended->queue_offset,
              message_ids_,
              properties.uniq_key,
              placement.delivery == Delivery::kTimer ? recall_handle_ : std::string_view()};
}

Verdict MessageSender::redirect(const ClientProperties& properties, Placement& placement) {
  Target& target = placement.target;
  const std::string_view topic = target.topic;
  // Orderly consumers send their failures as new messages. A resent dead letter must return to its
  // light message queues.
  if (protocol::has_light_prefix(properties.light_queues) && !can_feed_light_queues(topic))
    protocol::append_property(properties_, protocol::property::kLiteQueue, properties.light_queues);
  switch (placement.delivery) {
    case Delivery::kImmediate:
      return {};
    case Delivery::kDead:
      edit(properties_, [](auto& p) { p.set(protocol::property::kDelay, "-1"); });
      return {};
    case Delivery::kHalf:
      // A transactional message ignores its delay level, as in RocketMQ's clients.
      if (properties.delay_level > 0)
        edit(properties_, [](auto& p) { p.erase(protocol::property::kDelay); });
      // A message that is sent on can have the id and the check count of an earlier transaction.
      if (protocol::find_property(properties_, protocol::property::kTransactionId) != uniq_key_)
        protocol::append_property(properties_, protocol::property::kTransactionId, uniq_key_);
      if (protocol::find_property(properties_, protocol::property::kTransactionCheckTimes))
        protocol::append_property(properties_, protocol::property::kTransactionCheckTimes, "0");
      keep_half(target, properties_);
      break;
    case Delivery::kDelayed:
      delay(context_.storage, properties.delay_level, target, properties_);
      break;
    case Delivery::kTimer:
      recall_handle_ = protocol::encode_recall_handle(topic, context_.config.broker_name,
                                                      placement.out_ms + 1, uniq_key_);
      wait_for_time(placement.out_ms, target, properties_);
      break;
  }
  // A delayed, timer or half message joins its lite topic or light message queues only on delivery.
  std::size_t link_bytes = std::exchange(placement.lite, {}).size();
  if (const std::string queues = std::exchange(placement.light_queues, {}); !queues.empty()) {
    // On delivery, the properties grow by an offset and a log position per light message queue.
    constexpr std::size_t kLightQueueBytes = 40;
    protocol::append_property(properties_, protocol::property::kLiteQueue, queues);
    link_bytes = kLightQueueBytes * protocol::light_queue_names(queues).size();
  }
  if (placement.delivery != Delivery::kTimer && link_bytes == 0) return {};
  return check_spare_bytes(properties_, topic.size() + link_bytes);
}

Result<Appended> MessageSender::append(const SendRequest& send, const protocol::BatchItem& item,
                                       const Placement& placement) {
  const OutgoingMessage message{.topic = placement.target.topic,
                                .queue_id = placement.target.queue_id,
                                .flag = item.flag,
                                .sys_flag = stored_sys_flag(send.sys_flag),
                                .born_timestamp_ms = send.born_timestamp_ms,
                                .born_host = send.born_host,
                                .reconsume_times = send.reconsume_times,
                                .body = item.body,
                                .properties = properties_,
                                .type = placement.target.type,
                                .lite = placement.lite,
                                .light_queues = placement.light_queues,
                                .store_ms = placement.target.store_ms};
  if (dry_run_) {
    const auto size = GANTRY_TRY(appender_.check(message));
    dry_run_->largest = std::max(dry_run_->largest, size);
    dry_run_->total += size;
    return Appended();
  }
  if (placement.delivery == Delivery::kTimer) return timers_.append(message, placement.out_ms);
  return appender_.append(message);
}

bool MessageSender::may_fail_midway(const SendRequest& send, const protocol::TopicConfig& topic,
                                    std::span<const protocol::BatchItem> items) {
  // An upper bound of what storing adds to a message: header, topic, id, digest and checksum.
  constexpr std::size_t kAddedBytesMax = 512;
  digests_.clear();
  if (topic.deduplicates()) {
    for (const protocol::BatchItem& item : items) {
      if (const auto& digest = digests_.emplace_back(digest_for(send, topic, item)))
        deduplicator_.prefetch(*digest);
    }
  }
  const bool dispatches = dispatches_to_light_queues(context_, send.topic);
  const std::size_t added = kAddedBytesMax + broker_properties().text().size();
  const auto is_unusual = [&](const protocol::BatchItem& item) {
    return item.properties.size() + added > protocol::kPropertiesBytesMax ||
           (dispatches && item.properties.contains(protocol::property::kLiteQueue));
  };
  const auto may_be_retry = [this](const std::optional<MessageDigest>& digest) {
    return digest && deduplicator_.has_candidates(*digest);
  };
  return topic.has_lites() || std::ranges::any_of(items, is_unusual) ||
         std::ranges::any_of(digests_, may_be_retry) ||
         !appender_.ensure_capacity(send.body.size() + added,
                                    send.body.size() + items.size() * added);
}

std::expected<Sent, SendRefusal> MessageSender::send_batch(const SendRequest& send,
                                                           const protocol::TopicConfig& topic) {
  if (send.topic.size() > protocol::kTopicBytesMaxV1) {
    return refuse(ResponseCode::kMessageIllegal, Cause::kBadName,
                  fmt::format("message topic length too long {}", send.topic.size()));
  }
  if (state::is_retry_topic(send.topic)) {
    return refuse(ResponseCode::kMessageIllegal, Cause::kBadMessage,
                  "batch request does not support retry group " + std::string(send.topic));
  }
  const auto items = protocol::decode_batch(send.body);
  if (!items)
    return refuse(ResponseCode::kMessageIllegal, Cause::kBadMessage, items.error().message);
  if (may_fail_midway(send, topic, *items) && !dry_run_) {
    GANTRY_TRY(check({&send, 1}));
  }
  const std::string topic_name = topic.topic_name;
  Target target{topic_name, choose_queue(send.queue_id, topic)};
  target.store_ms = context_.storage.log().store_time_ms();
  message_ids_.clear();
  Sent sent;
  static constexpr std::optional<MessageDigest> kNoDigest;
  for (std::size_t i = 0; i < items->size(); ++i) {
    const bool is_first = i == 0;
    if (!is_first) message_ids_.push_back(',');
    const auto one =
        send_message(send, topic, &target, (*items)[i], digests_.empty() ? kNoDigest : digests_[i]);
    if (!one) return one;
    if (is_first) {
      sent.queue_id = one->queue_id;
      sent.queue_offset = one->queue_offset;
    }
    sent.end = one->end;
    sent.is_duplicate = sent.is_duplicate || one->is_duplicate;
  }
  sent.message_ids = message_ids_;
  sent.messages = std::ssize(*items);
  return sent;
}

// Builds the result of a duplicate send. The response must wait until `original` is committed. It
// waits for the log's current end instead, because responses must be queued in log order.
Sent MessageSender::sent_before(const protocol::RecordView& original) {
  note_rare<"a repeated send is deduplicated">();
  if (!dry_run_) deduplicator_.note_duplicate(original);
  const storage::RealTarget target = sent_to(original);
  const storage::RecordFacts facts = storage::RecordFacts::of(original.properties);
  uniq_key_ = facts.uniq_key;
  protocol::append_message_id(message_ids_, original.store_host, original.position);
  Sent sent{context_.storage.log().end(), target.queue_id, original.queue_offset, message_ids_,
            uniq_key_};
  if (original.topic == state::kTimerTopic) {
    recall_handle_ = protocol::encode_recall_handle(target.topic, context_.config.broker_name,
                                                    facts.timer_out_ms + 1, uniq_key_);
    sent.recall_handle = recall_handle_;
  }
  sent.is_duplicate = true;
  return sent;
}

}  // namespace gantry::broker

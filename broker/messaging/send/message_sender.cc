// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/send/message_sender.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <random>

#include "base/rare_branch.h"
#include "broker/common/memory_budgets.h"
#include "broker/common/retry_topics.h"
#include "broker/messaging/queue/light_queues.h"
#include "broker/messaging/schedule/timer_times.h"
#include "protocol/batch.h"
#include "protocol/lite.h"
#include "protocol/properties.h"
#include "protocol/recall_handle.h"
#include "runtime/process_limits.h"
#include "state/commands.h"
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

// The broker adds properties when it delivers a timer, or a message to its lite topic. A message
// without room for them would stop all that wait behind it.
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

// nullopt: it is stored in any case. A consumer sends a message again with its first id.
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
      ids_(context.store_host, static_cast<std::uint32_t>(::getpid()), std::random_device{}()),
      open_transactions_max_(open_transactions_max(runtime::process_limits().memory_bytes)),
      lites_max_(lites_max(runtime::process_limits().memory_bytes)) {}

const BrokerProperties& MessageSender::broker_properties() {
  const config::BrokerConfig& c = context_.config;
  broker_properties_.set(c.region_id, c.trace_on, c.broker_cluster_name);
  return broker_properties_;
}

std::int32_t MessageSender::choose_queue(const SendRequest& send,
                                         const protocol::TopicConfig& topic) {
  if (send.queue_id >= 0) return send.queue_id;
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
  return {};
}

std::expected<Sent, SendRefusal> MessageSender::send(const SendRequest& send) {
  GANTRY_TRY(check_accepting());
  const protocol::TopicConfig* const known = context_.storage.proposals().find_topic(send.topic);
  if (known != nullptr && !state::is_retry_topic(send.topic) &&
      !state::is_forbidden_send_target(send.topic)) {
    return send_to(send, *known);
  }
  // This send may create topics and a group.
  GANTRY_TRY(check({&send, 1}));
  const auto topic = topics_.for_send(send);
  if (!topic) return std::unexpected(topic.error());
  return send_to(send, **topic);
}

std::expected<void, SendRefusal> MessageSender::check(std::span<const SendRequest> sends) {
  GANTRY_TRY(check_accepting());
  DryRun& run = dry_run_.emplace(DryRun{topics_.preview()});
  auto verdict = [&]() -> std::expected<void, SendRefusal> {
    for (const SendRequest& send : sends) {
      const auto topic = run.topics.for_send(send);
      if (!topic) return std::unexpected(topic.error());
      GANTRY_TRY(send_to(send, **topic));
    }
    if (run.total <= run.largest) return {};
    const auto admitted = appender_.ensure_capacity(run.largest, run.total);
    if (!admitted) return std::unexpected(put_failure(admitted.error()));
    return {};
  }();
  dry_run_.reset();
  return verdict;
}

std::expected<Sent, SendRefusal> MessageSender::send_to(const SendRequest& send,
                                                        const protocol::TopicConfig& config) {
  if (config.order && (context_.config.broker_permission & protocol::kPermWrite) == 0) {
    return refuse(
        ResponseCode::kNoPermission, Cause::kNotWritable,
        fmt::format("the broker[{}] sending message is forbidden", context_.config.broker_ip1));
  }
  if (send.queue_id >= std::max(config.write_queue_nums, config.read_queue_nums)) {
    return refuse(ResponseCode::kInvalidParameter, Cause::kNoQueue,
                  fmt::format("request queueId[{}] is illegal, {} Producer: {}", send.queue_id,
                              config.to_json(), send.born_host.text()));
  }
  if (static_cast<std::int64_t>(send.body.size()) > context_.config.max_message_size) {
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

std::expected<bool, Refusal> MessageSender::is_dead(const SendRequest& send) {
  const std::string_view group = send.topic.substr(state::kRetryTopicPrefix.size());
  // A POP retry topic, to which the mirror sends. POP dead-letters when it delivers.
  const state::Proposals& tables = context_.storage.proposals();
  if (tables.find_group(group) == nullptr && send.max_reconsume_times == INT32_MAX &&
      retry_topic_has_group(tables, send.topic)) {
    return false;
  }
  const auto* config =
      dry_run_ ? groups_.preview(group, send.user) : groups_.find_or_create(group, send.user);
  if (config == nullptr) {
    return std::unexpected(groups_.not_found(
        group, send.user, fmt::format("subscription group not exist, {}", group)));
  }
  if (send.reconsume_times <= send.max_reconsume_times.value_or(config->retry_max_times) &&
      !locks_.any_held(group)) {
    return false;
  }
  const auto dlq = (dry_run_ ? dry_run_->topics : topics_).dlq_topic(group);
  if (!dlq) return refuse(ResponseCode::kSystemError, dlq.error().cause, dlq.error().remark);
  dlq_topic_ = (*dlq)->topic_name;
  return true;
}

Verdict MessageSender::admit_half() const {
  if (context_.config.reject_transaction_message) {
    return refuse(ResponseCode::kNoPermission, Cause::kSwitchedOff,
                  fmt::format("the broker[{}] sending transaction message is forbidden",
                              context_.config.broker_ip1));
  }
  const std::int32_t level = context_.storage.proposals().feature_level();
  if (level < state::kTransactionsLevel) {
    return refuse(
        ResponseCode::kSystemError, Cause::kOldMember,
        fmt::format("transactional messages need feature level {}, the broker set is at level "
                    "{}: a member runs an older release or is not connected",
                    state::kTransactionsLevel, level));
  }
  const std::size_t open = context_.storage.state().transactions().all().size();
  if (!transaction_pressure_limit_.has_capacity(open_transactions_max_, open)) {
    return refuse(ResponseCode::kSystemBusy, Cause::kTooManyTransactions,
                  fmt::format("{} transactions are open, which is the limit", open));
  }
  return {};
}

Verdict MessageSender::admit_lite(std::string_view topic, std::string_view lite) const {
  if (!protocol::is_valid_lite_name(lite)) {
    return refuse(
        ResponseCode::kMessageIllegal, Cause::kBadName,
        fmt::format("__LITE_TOPIC '{}': 1 to {} letters, digits, '-' and '_' are expected",
                    lite.substr(0, 200), protocol::kLiteNameBytesMax));
  }
  const std::int32_t level = context_.storage.proposals().feature_level();
  if (level < state::kLiteLevel) {
    return refuse(ResponseCode::kSystemError, Cause::kOldMember,
                  fmt::format("lite topics need feature level {}, the broker set is at level {}: a "
                              "member runs an older release or is not connected",
                              state::kLiteLevel, level));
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

std::expected<std::string, Refusal> MessageSender::light_queues_of(
    const SendRequest& send, const ClientProperties& properties) {
  if (properties.light_queues.empty() || !properties.lite.empty() ||
      !dispatches_to_light_queues(context_, send.topic)) {
    return {};
  }
  const auto names = protocol::light_queue_names(properties.light_queues);
  if (names.size() > protocol::kLightQueuesPerMessageMax) {
    return refuse(ResponseCode::kMessageIllegal, Cause::kBadMessage,
                  fmt::format("INNER_MULTI_DISPATCH names more than {} queues",
                              protocol::kLightQueuesPerMessageMax));
  }
  const std::int32_t level = context_.storage.proposals().feature_level();
  if (!names.empty() && level < state::kLightQueuesLevel) {
    return refuse(ResponseCode::kSystemError, Cause::kOldMember,
                  fmt::format("light message queues need feature level {}, the broker set is at "
                              "level {}: a member runs an older release or is not connected",
                              state::kLightQueuesLevel, level));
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
          quota.check(light_payers_.emplace_back(quota.payers({}, name)), send.born_host);
      if (!verdict && !send.continues_request) return std::unexpected(std::move(verdict).error());
    }
    list.append(list.empty() ? "" : ",").append(name);
  }
  return list;
}

std::expected<std::int64_t, Refusal> MessageSender::timer_out_ms(
    const TimerProperties& timer) const {
  // Store time may be some milliseconds behind the wall clock, and it is what the record will show.
  const replog::Log& log = context_.storage.log();
  const std::int64_t now_ms =
      timer.deliver_ms.empty() ? 0
                               : std::min(log.store_clock().time_of_day_ms(), log.store_time_ms());
  const auto wait = wait_ms(context_.config, timer, now_ms);
  if (!wait || *wait == 0) return wait;
  const std::int32_t level = context_.storage.proposals().feature_level();
  if (level >= state::kTimersLevel) return timers_.out_ms_in(*wait);
  return refuse(
      ResponseCode::kSystemError, Cause::kOldMember,
      fmt::format("messages with a delivery time need feature level {}, the broker set is "
                  "at level {}: a member runs an older release or is not connected",
                  state::kTimersLevel, level));
}

std::expected<Sent, SendRefusal> MessageSender::send_single(const SendRequest& send,
                                                            const protocol::TopicConfig& topic) {
  const protocol::BatchItem message{send.flag, send.body, send.properties};
  const auto digest = digest_for(send, topic, message);
  if (digest) deduplicator_.prefetch(*digest);
  ClientProperties properties =
      rewrite_properties(send.properties, broker_properties(), ids_, context_.clock, properties_);
  message_ids_.clear();
  if (digest) {
    const auto original = deduplicator_.find(send.topic, message, *digest);
    if (!original) return std::unexpected(original.error());
    if (*original) return sent_before(**original);
  }
  return store_single(send, topic, properties, digest);
}

std::expected<Sent, SendRefusal> MessageSender::store_single(
    const SendRequest& send, const protocol::TopicConfig& topic, ClientProperties& properties,
    const std::optional<MessageDigest>& digest) {
  Target target{topic.topic_name, choose_queue(send, topic)};
  const std::int32_t last_queue = std::max(1, topic.write_queue_nums) - 1;
  bool dead = false;
  if (state::is_retry_topic(send.topic)) {
    const auto found = is_dead(send);
    if (!found) return std::unexpected(found.error());
    dead = *found;
    if (dead) target = {dlq_topic_, 0};
  }
  if (!topic.has_lites() || dead) {
    properties.lite = {};
  } else if (!properties.lite.empty()) {
    GANTRY_TRY(admit_lite(send.topic, properties.lite));
  }
  const auto light_queues = light_queues_of(send, properties);
  if (!light_queues) return std::unexpected(light_queues.error());
  if (properties.priority && !dead) {
    target.queue_id = std::min(*properties.priority, last_queue);
  }
  const std::int32_t queue_id = target.queue_id;
  const bool delayed = properties.delay_level > 0;
  // Of a transaction: not what a consumer gives back, and not what is dead already.
  const bool half = properties.transaction && !dead && (send.reconsume_times <= 0 || !delayed);
  if (half) {
    GANTRY_TRY(admit_half());
    if (properties.timer.waits()) {
      return refuse(ResponseCode::kMessageIllegal, Cause::kBadMessage,
                    "a transactional message cannot have a delivery time (TIMER_*)");
    }
  }
  std::int64_t out_ms = 0;
  if (!delayed && !dead && properties.timer.waits()) {
    const auto timer = timer_out_ms(properties.timer);
    if (!timer) return std::unexpected(timer.error());
    out_ms = *timer;
  }
  // Each queue adds an offset and a position to the properties.
  constexpr std::size_t kLightQueueBytes = 40;
  const std::size_t lite_bytes =
      light_queues->empty() ? properties.lite.size()
                            : kLightQueueBytes * protocol::light_queue_names(*light_queues).size();
  if (properties.sharding) target.type = MessageType::kFifo;
  if (delayed || dead || half || out_ms > 0 || digest) {
    uniq_key_ = properties.uniq_key;  // it points into what is edited now
    properties.uniq_key = uniq_key_;
  }
  if (digest) digest->append_to(properties_);
  if (dead) {
    edit(properties_, [](auto& p) { p.set(protocol::property::kDelay, "-1"); });
  } else if (half) {
    // A delay level has no effect, as in RocketMQ's clients.
    if (delayed) edit(properties_, [](auto& p) { p.erase(protocol::property::kDelay); });
    if (!protocol::find_property(properties_, protocol::property::kTransactionId)) {
      protocol::append_property(properties_, protocol::property::kTransactionId, uniq_key_);
    }
    keep_half(target, properties_);
  } else if (delayed) {
    delay(context_.storage, properties.delay_level, target, properties_);
  } else if (out_ms > 0) {
    recall_handle_ = protocol::encode_recall_handle(target.topic, context_.config.broker_name,
                                                    out_ms + 1, properties.uniq_key);
    wait_for_time(out_ms, target, properties_);
  }
  // What has to wait goes there when its time has come.
  const bool waits = delayed || half || out_ms > 0;
  if (waits && !light_queues->empty()) {
    protocol::append_property(properties_, protocol::property::kLiteQueue, *light_queues);
  }
  if (out_ms > 0 || (waits && lite_bytes > 0)) {
    GANTRY_TRY(check_spare_bytes(properties_, send.topic.size() + lite_bytes));
  }
  const auto appended =
      waits ? append(send, target, send.flag, send.body, {}, {}, out_ms)
            : append(send, target, send.flag, send.body, properties.lite, *light_queues);
  if (!appended) return std::unexpected(appended.error());
  if (dry_run_) return Sent();
  if (dead) {
    ++context_.stats.group_topic(send.topic, send.topic.substr(state::kRetryTopicPrefix.size()))
          .dead_letters;
  }
  if (digest) deduplicator_.add(*digest, *appended);
  protocol::append_message_id(message_ids_, context_.store_host, appended->position);
  Sent sent{appended->end, queue_id, appended->queue_offset, message_ids_, properties.uniq_key};
  if (out_ms > 0) sent.recall_handle = recall_handle_;
  sent.wait = properties.wait;
  return sent;
}

bool MessageSender::may_fail_midway(const SendRequest& send, const protocol::TopicConfig& topic,
                                    std::span<const protocol::BatchItem> items) {
  constexpr std::size_t kAddedBytesMax = 512;  // a record's header, topic, id, digest and checksum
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
  Target target{topic_name, choose_queue(send, topic)};
  target.store_ms = context_.storage.log().store_time_ms();
  message_ids_.clear();
  Sent sent;
  static constexpr std::optional<MessageDigest> kNoDigest;
  for (std::size_t i = 0; i < items->size(); ++i) {
    const bool is_first = i == 0;
    if (!is_first) message_ids_.push_back(',');
    const auto one =
        send_item(send, topic, target, (*items)[i], digests_.empty() ? kNoDigest : digests_[i]);
    if (!one) return one;
    if (is_first) {
      sent.queue_id = one->queue_id;
      sent.queue_offset = one->queue_offset;
    }
    sent.end = one->end;
    sent.is_duplicate = sent.is_duplicate || one->is_duplicate;
    sent.wait = sent.is_duplicate || (sent.wait && one->wait);
  }
  sent.message_ids = message_ids_;
  sent.messages = std::ssize(*items);
  return sent;
}

std::expected<Sent, SendRefusal> MessageSender::send_item(
    const SendRequest& send, const protocol::TopicConfig& topic, const Target& target,
    const protocol::BatchItem& item, const std::optional<MessageDigest>& digest) {
  ClientProperties properties =
      rewrite_properties(item.properties, broker_properties(), ids_, context_.clock, properties_);
  if (digest) {
    const auto original = deduplicator_.find(send.topic, item, *digest);
    if (!original) return std::unexpected(original.error());
    if (*original) return sent_before(**original);
  }
  if (digest) digest->append_to(properties_);
  if (!topic.has_lites()) properties.lite = {};
  if (!properties.lite.empty()) {
    GANTRY_TRY(admit_lite(target.topic, properties.lite));
  }
  const auto light_queues = light_queues_of(send, properties);
  if (!light_queues) return std::unexpected(light_queues.error());
  const auto appended = append(send, target, item.flag, item.body, properties.lite, *light_queues);
  if (!appended) return std::unexpected(appended.error());
  if (digest && !dry_run_) deduplicator_.add(*digest, *appended);
  protocol::append_message_id(message_ids_, context_.store_host, appended->position);
  Sent sent{appended->end, target.queue_id, appended->queue_offset, {}, {}};
  sent.wait = properties.wait;
  return sent;
}

// The original may not be committed, and responses wait in log order: so it waits for the log's
// end.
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

std::expected<Appended, Refusal> MessageSender::append(const SendRequest& send,
                                                       const Target& target, std::int32_t flag,
                                                       std::string_view body, std::string_view lite,
                                                       std::string_view light_queues,
                                                       std::int64_t out_ms) {
  const OutgoingMessage message{.topic = target.topic,
                                .queue_id = target.queue_id,
                                .flag = flag,
                                .sys_flag = send.sys_flag & protocol::sys_flag::kClientMask &
                                            ~protocol::sys_flag::kTransactionMask,
                                .born_timestamp_ms = send.born_timestamp_ms,
                                .born_host = send.born_host,
                                .reconsume_times = send.reconsume_times,
                                .body = body,
                                .properties = properties_,
                                .type = target.type,
                                .lite = lite,
                                .light_queues = light_queues,
                                .store_ms = target.store_ms};
  if (dry_run_) {
    const auto size = appender_.check(message);
    if (!size) return std::unexpected(put_failure(size.error()));
    dry_run_->largest = std::max(dry_run_->largest, *size);
    dry_run_->total += *size;
    return Appended();
  }
  const auto appended = out_ms > 0 ? timers_.append(message, out_ms) : appender_.append(message);
  if (!appended) return std::unexpected(put_failure(appended.error()));
  return *appended;
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Validates and stores the messages that clients send, including delayed, transactional and
// dead-letter messages, and creates missing topics. It is independent of connections and the wire
// protocol. This is the broker's hot path. Leader only, log shard only.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/common/refusal.h"
#include "broker/messaging/append/client_properties.h"
#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/append/send_request.h"
#include "broker/messaging/append/target.h"
#include "broker/messaging/append/topic_resolver.h"
#include "broker/messaging/client/group_resolver.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lock/lock_service.h"
#include "broker/messaging/quota/quotas.h"
#include "broker/messaging/quota/send_quota.h"
#include "broker/messaging/schedule/timer_delivery.h"
#include "broker/messaging/send/deduplicator.h"
#include "broker/messaging/send/send_preparer.h"
#include "broker/messaging/transaction/transactions.h"
#include "memory/memory_pressure.h"
#include "protocol/message_id.h"

namespace gantry::broker {

// The result for the producer, to be sent after the commit. Views are valid until the next send.
struct Sent {
  LogPosition end;
  std::int32_t queue_id = 0;     // for a delayed or half message, the queue of its final delivery
  QueueOffset queue_offset;      // for a batch, that of the first message
  std::string_view message_ids;  // separated by commas
  std::string_view uniq_key;     // empty for a batch
  std::string_view recall_handle{};  // set only for a timer message
  // The send repeated an earlier one and was not stored again. The other fields then describe the
  // earlier message, whose record might be committed already.
  bool is_duplicate = false;
  std::int64_t messages = 1;
  std::int64_t due_us = 0;  // the monotonic time until which a quota delays the response
  // For a prepared send, these replace `message_ids`. The ids are formatted with the response.
  std::span<const LogPosition> positions{};
};

class MessageSender {
 public:
  MessageSender(MessagingContext& context, MessageAppender& appender, Quotas& quotas,
                GroupResolver& groups, const LockService& locks, TimerDelivery& timers,
                Transactions& transactions);

  // A refused send stores and creates nothing.
  std::expected<Sent, SendRefusal> send(const SendRequest& send);
  // Does a dry run of all `sends` together and returns the first refusal, if any. Changes nothing.
  std::expected<void, SendRefusal> check(std::span<const SendRequest> sends);
  // The result of the checks that hold for consecutive sends of one producer to one topic. It is
  // valid only while nothing but send_prepared() runs.
  struct Run {
    const protocol::TopicConfig& topic;
    const protocol::RecordHost& born_host;
    SendQuota::Payers payers;
    std::uint64_t settings_version;
    std::int64_t store_ms;
  };
  // These two store the output of a SendPreparer. If either returns nullopt, nothing was stored,
  // and the caller must use send(). A `queue_id` overrides the prepared one.
  std::optional<Run> begin_run(std::string_view topic, std::string_view user,
                               const protocol::RecordHost& born_host);
  std::optional<Sent> send_prepared(const Run& run, std::string_view prepared,
                                    std::optional<std::int32_t> queue_id = {});
  SendPreparer make_preparer();

  const Deduplicator& deduplicator() const { return deduplicator_; }

 private:
  // While check() runs, sends record their effects here instead of in the log and the topic table.
  struct DryRun {
    TopicResolver topics;
    std::size_t largest = 0, total = 0;  // the bytes of the largest record and of all records
  };
  enum class Delivery : std::uint8_t { kImmediate, kDelayed, kTimer, kHalf, kDead };
  // How and where one message is stored.
  struct Placement {
    Target target;
    Delivery delivery = Delivery::kImmediate;
    std::int64_t out_ms = 0;  // a timer's TIMER_OUT_MS: one second before it is due
    std::string_view lite{};
    std::string light_queues{};  // separated by commas
  };

  std::expected<Sent, SendRefusal> send_to(const SendRequest& send,
                                           const protocol::TopicConfig& config);
  // Whether the batch could be refused when it is half stored, and so needs a dry run first. Also
  // computes the messages' digests for deduplication.
  bool may_fail_midway(const SendRequest& send, const protocol::TopicConfig& topic,
                       std::span<const protocol::BatchItem> items);
  static bool takes_prepared(const protocol::TopicConfig& topic) {
    return !topic.deduplicates() && !topic.mapping;
  }
  Verdict check_accepting() const;
  // Whether the topic accepts a request with this queue id and body size.
  enum class Fit : std::uint8_t { kFits, kNotWritable, kNoQueue, kTooLarge };
  Fit fit_of(const protocol::TopicConfig& topic, std::int32_t queue_id,
             std::size_t body_bytes) const;
  std::expected<Sent, SendRefusal> send_within_quota(const SendRequest& send,
                                                     const protocol::TopicConfig& topic);
  std::expected<Sent, SendRefusal> send_single(const SendRequest& send,
                                               const protocol::TopicConfig& topic);
  std::expected<Sent, SendRefusal> send_batch(const SendRequest& send,
                                              const protocol::TopicConfig& topic);
  // Stores one message unless it is a duplicate, and appends its id to message_ids_. `batch_target`
  // is the queue chosen for the message's batch, or null if the message is not part of a batch.
  std::expected<Sent, SendRefusal> send_message(const SendRequest& send,
                                                const protocol::TopicConfig& topic,
                                                const Target* batch_target,
                                                const protocol::BatchItem& message,
                                                const std::optional<MessageDigest>& digest);
  // Pass a `placement` for immediate delivery. It is adjusted if the message needs other handling,
  // such as a delay.
  Verdict classify(const SendRequest& send, const protocol::TopicConfig& topic,
                   const ClientProperties& properties, Placement& placement);
  // Changes the target of a delayed, timer or half message to the system topic in which it waits.
  // Saves the original topic and queue in properties_.
  Verdict redirect(const ClientProperties& properties, Placement& placement);
  Result<Appended> append(const SendRequest& send, const protocol::BatchItem& item,
                          const Placement& placement);
  // Builds the result of a duplicate from `original`, and appends its id to message_ids_.
  Sent sent_before(const protocol::RecordView& original);
  // Whether a message sent to %RETRY%group must be dead-lettered. If so, sets dlq_topic_.
  std::expected<bool, Refusal> is_dead(const SendRequest& send);
  // Fails if transactions are not enabled, or if too many are open.
  Verdict admit_half() const;
  // Returns the message's TIMER_OUT_MS (one second before it is due), or 0 to deliver it at once.
  std::expected<std::int64_t, Refusal> timer_out_ms(const TimerProperties& timer) const;
  // Validates the message's light message queues, and returns their names separated by commas.
  std::expected<std::string, Refusal> light_queues_of(const SendRequest& send,
                                                      const ClientProperties& properties);
  // Checks the lite topic's name, the feature level and the memory budget.
  Verdict admit_lite(std::string_view topic, std::string_view lite) const;
  std::int32_t choose_queue(std::int32_t requested, const protocol::TopicConfig& topic);
  const BrokerProperties& broker_properties();

  MessagingContext& context_;
  MessageAppender& appender_;
  Quotas& quotas_;
  GroupResolver& groups_;
  const LockService& locks_;
  TimerDelivery& timers_;
  TopicResolver topics_;
  Deduplicator deduplicator_;
  const std::shared_ptr<SharedSendSettings> settings_;
  protocol::UniqueIdGenerator ids_;
  const std::size_t open_transactions_max_, lites_max_;
  memory::PressureLimit transaction_pressure_limit_, lite_pressure_limit_;
  BrokerProperties broker_properties_;
  // Scratch buffers for one send.
  std::string properties_, message_ids_, uniq_key_, dlq_topic_, recall_handle_;
  std::vector<LogPosition> positions_;
  // The digest of each message in the current batch; empty if the topic does not deduplicate.
  std::vector<std::optional<MessageDigest>> digests_;
  // The quotas to charge for each light message queue that a message of the current send enters.
  std::vector<SendQuota::Payers> light_payers_;
  std::optional<DryRun> dry_run_;
  std::uint32_t next_random_queue_ = 0;
};

}  // namespace gantry::broker

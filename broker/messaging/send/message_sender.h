// SPDX-License-Identifier: Apache-2.0
// Stores the messages that clients send, including delayed, transactional and dead-letter messages.
// SendPlanner validates a send into a plan, and this class carries the plan out. It is independent
// of connections and the wire protocol. This is the broker's hot path. Leader only, log shard only.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "base/recycling.h"
#include "broker/common/refusal.h"
#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/append/send_request.h"
#include "broker/messaging/append/topic_resolver.h"
#include "broker/messaging/client/group_resolver.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lock/lock_service.h"
#include "broker/messaging/quota/quotas.h"
#include "broker/messaging/quota/send_quota.h"
#include "broker/messaging/schedule/timer_delivery.h"
#include "broker/messaging/send/deduplicator.h"
#include "broker/messaging/send/send_planner.h"
#include "broker/messaging/send/send_preparer.h"
#include "broker/messaging/transaction/transactions.h"

namespace gantry::broker {

// The result for the producer, to be sent after the commit.
struct Sent {
  LogPosition end;
  std::int32_t queue_id = 0;  // for a delayed or half message, the queue of its final delivery
  QueueOffset queue_offset;   // for a batch, that of the first message
  ReusedString message_ids;   // separated by commas
  ReusedString uniq_key;      // empty for a batch
  std::string recall_handle;  // set only for a timer message
  // The send repeated an earlier one and was not stored again. The other fields then describe the
  // earlier message, whose record might be committed already.
  bool is_duplicate = false;
  std::int64_t due_us = 0;  // the monotonic time until which a quota delays the response
};

// The same result without its own memory. It points into a Sent, or into a prepared send and its
// run.
struct SentView {
  LogPosition end;
  std::int32_t queue_id = 0;
  QueueOffset queue_offset;
  std::string_view message_ids{}, uniq_key{}, recall_handle{};
  bool is_duplicate = false;
  std::int64_t due_us = 0;
  // For a prepared send, these replace `message_ids`. The ids are formatted with the response.
  std::span<const LogPosition> positions{};

  static SentView of(const Sent& sent) {
    return {sent.end,      sent.queue_id,      sent.queue_offset, sent.message_ids,
            sent.uniq_key, sent.recall_handle, sent.is_duplicate, sent.due_us};
  }
};

class MessageSender {
 public:
  MessageSender(MessagingContext& context, storage::StoreWriter& writer, MessageAppender& appender,
                Quotas& quotas, GroupResolver& groups, const LockService& locks,
                TimerDelivery& timers, Transactions& transactions);

  // A refused send stores and creates nothing.
  std::expected<Sent, SendRefusal> send(const SendRequest& send);
  // Returns the first refusal that `sends` would get if they were sent together. Changes nothing.
  std::expected<void, SendRefusal> check(std::span<const SendRequest> sends);
  // The result of the checks that hold for consecutive sends of one producer to one topic. It is
  // valid only while nothing but send_prepared() runs.
  struct Run {
    const protocol::TopicConfig& topic;
    const protocol::RecordHost& born_host;
    SendQuota::Payers payers;
    std::uint64_t settings_version;
    std::int64_t store_ms;
    LogPositions positions{};  // of the messages of the latest send
  };
  // These two store the output of a SendPreparer. If either returns nullopt, nothing was stored,
  // and the caller must use send(). A `queue_id` overrides the prepared one.
  std::optional<Run> begin_run(std::string_view topic, std::string_view user,
                               const protocol::RecordHost& born_host);
  std::optional<SentView> send_prepared(Run& run, std::string_view prepared,
                                        std::optional<std::int32_t> queue_id = {});
  SendPreparer make_preparer();

  const Deduplicator& deduplicator() const { return deduplicator_; }

 private:
  // Fails unless the log accepts all records of `plans`, so that storing them cannot fail halfway.
  std::expected<void, SendRefusal> check_capacity(std::span<const SendPlan> plans);
  // Creates the topics and the group that the plan needs.
  Verdict create_for(const SendPlan& plan);
  std::expected<Sent, SendRefusal> store(SendPlan& plan);
  // Adds the message's id and end to `sent`, and returns its queue offset.
  Result<QueueOffset> store_message(const SendRequest& send, const PlannedMessage& message,
                                    std::optional<std::int64_t> store_ms, Sent& sent);
  // Returns the monotonic time at which to respond, or 0 to respond at once.
  std::int64_t charge(const SendPlan& plan);

  MessagingContext& context_;
  MessageAppender& appender_;
  Quotas& quotas_;
  GroupResolver& groups_;
  TimerDelivery& timers_;
  TopicResolver topics_;
  Deduplicator deduplicator_;
  const std::shared_ptr<SharedSendSettings> settings_;
  SendPlanner planner_;
  std::uint32_t next_turn_ = 0;  // counts the sends for which the broker has chosen the queue
};

}  // namespace gantry::broker

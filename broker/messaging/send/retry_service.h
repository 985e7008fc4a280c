// SPDX-License-Identifier: Apache-2.0
// Takes back a message that a consumer has failed to process: it is delivered again later, or
// becomes a dead letter. Leader only, log shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/lifetime.h"
#include "broker/common/refusal.h"
#include "broker/common/topic_check.h"
#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/append/topic_resolver.h"
#include "broker/messaging/client/group_resolver.h"
#include "broker/messaging/context.h"
#include "broker/messaging/quota/creation_quota.h"
#include "protocol/record.h"

namespace gantry::broker {

struct SendBackRequest {
  std::string group;
  LogPosition position;          // of the message
  std::int32_t delay_level = 0;  // 0: chosen by the retry count; negative: dead-letter
  std::optional<std::int32_t> max_reconsume_times{};  // absent: the group's
  bool unit_mode = false;
  // The topic from which the message was popped, if any. It selects the POP retry topic.
  std::string popped_topic{};
  TopicCheck check{};
  std::function<bool(const protocol::RecordView&)> may_read{};  // empty: every message
  bool relocates = false;     // its log file is to be deleted, so it is also stored on a full disk
  std::int32_t returns = 0;   // POP redeliveries, which the record does not count
  std::string light_queue{};  // through which it was delivered; empty: through its own topic
  std::string user{};         // whose quotas apply; empty if none do
};

class RetryService {
 public:
  RetryService(MessagingContext& context, MessageAppender& appender, GroupResolver& groups,
               CreationQuota& creations)
      : context_(context),
        appender_(appender),
        groups_(groups),
        topics_(context, creations, TopicResolver::For::kReturnedMessage) {}

  // Schedules a redelivery. Succeeds without one if the group has no retry queues. Dead-letters the
  // message if its retries are exhausted or the retry properties do not fit.
  void take(SendBackRequest message, WhenDone done);
  // Dead-letters the message, regardless of the group's retry settings.
  void dead_letter(std::string group, LogPosition position, TopicCheck check, WhenDone done);
  // The same for a message whose log file is to be deleted.
  void dead_letter_old(std::string group, LogPosition position, WhenDone done) {
    read_and_store(
        {.group = std::move(group), .position = position, .delay_level = -1, .relocates = true}, {},
        std::move(done));
  }

 private:
  struct Rules {
    std::int32_t deliveries_max = 0;
    std::string topic;        // the retry topic
    std::int32_t queues = 0;  // its queue count
    bool creates = false;     // the group or that topic does not exist yet
  };
  std::expected<Rules, Refusal> rules_for(const SendBackRequest& message, TopicResolver& topics);
  // Creates the group and the topics, unless something would refuse `again`.
  Verdict create_for(const SendBackRequest& message, const Rules& rules, bool is_dead,
                     const OutgoingMessage& again);
  void read_and_store(SendBackRequest message, Rules rules, WhenDone done);
  void store(const SendBackRequest& message, const Rules& rules, const protocol::RecordView& record,
             WhenDone done);

  MessagingContext& context_;
  MessageAppender& appender_;
  GroupResolver& groups_;
  TopicResolver topics_;
  std::uint32_t next_queue_ = 0;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

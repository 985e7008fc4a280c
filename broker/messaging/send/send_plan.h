// SPDX-License-Identifier: Apache-2.0
// The result of validating a send: everything that MessageSender needs to store it. A plan points
// into its SendRequest, and is valid only until the log or the replicated state changes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/recycling.h"
#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/append/send_request.h"
#include "broker/messaging/append/target.h"
#include "broker/messaging/quota/send_quota.h"
#include "broker/messaging/send/deduplicator.h"
#include "protocol/batch.h"

namespace gantry::broker {

enum class DeliveryKind : std::uint8_t { kImmediate, kDelayed, kTimer, kHalf, kDead };

// How and where one message is stored.
struct PlannedMessage {
  protocol::BatchItem item;
  Target target;
  std::int32_t queue_id = 0;  // for a delayed, timer or half message, the queue of its delivery
  std::optional<MessageDigest> digest;  // set if the message is deduplicated
  // Set if the message repeats a stored one. It is then not stored, and no later field is valid.
  std::optional<OriginalMessage> original;
  DeliveryKind delivery = DeliveryKind::kImmediate;
  std::int64_t out_ms = 0;  // a timer's TIMER_OUT_MS: one second before it is due
  std::string_view lite;
  std::string light_queues;       // separated by commas
  std::string dead_letter_topic;  // replaces the target's topic if `delivery` is kDead
  ReusedString properties;        // in their stored form
  ReusedString uniq_key;
  std::string recall_handle;

  std::string_view topic() const {
    return delivery == DeliveryKind::kDead ? dead_letter_topic : target.topic;
  }
  // The result points into this object and `send`.
  OutgoingMessage outgoing(const SendRequest& send) const {
    return {.topic = topic(),
            .queue_id = target.queue_id,
            .flag = item.flag,
            .sys_flag = stored_sys_flag(send.sys_flag),
            .born_timestamp_ms = send.born_timestamp_ms,
            .born_host = send.born_host,
            .reconsume_times = send.reconsume_times,
            .body = item.body,
            .properties = properties,
            .type = target.type,
            .lite = lite,
            .light_queues = light_queues};
  }
};

struct SendPlan {
  const SendRequest& send;
  std::vector<PlannedMessage, RecyclingAllocator<PlannedMessage>> messages{};
  bool creates_topics = false;  // the send's topic or a dead-letter topic is missing
  // The group of a retry, which is created if it is missing. Empty for other messages.
  std::string_view retry_group{};
  SendQuota::Payers payers{};
  // The quotas to charge for each light message queue that a message enters.
  std::vector<SendQuota::Payers> light_payers{};
};

}  // namespace gantry::broker

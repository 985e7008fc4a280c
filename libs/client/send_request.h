// SPDX-License-Identifier: Apache-2.0
// Builds a SEND_MESSAGE_V2 request for a message, and parses its response. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "client/message.h"
#include "protocol/codes.h"
#include "protocol/command.h"
#include "protocol/message_queue.h"

namespace gantry::client {

// The property in which `gantry mirror` notes where a copy comes from.
inline constexpr std::string_view kMirrorMark = "MIRRORED_FROM";

// The bits of a sysFlag that say how the body is compressed.
inline constexpr std::int32_t kBodySysFlags =
    protocol::sys_flag::kCompressed | protocol::sys_flag::kCompressionTypeMask;

// Makes a message a retry or a dead letter of one group, instead of a message for all groups.
struct ForGroup {
  std::string name{};
  std::int32_t retries = 0;  // how often the group has failed to consume it
  bool is_dead = false;
};

struct OutgoingMessage {
  std::string topic;
  std::string body;
  std::string tag;
  std::vector<std::string> keys;
  std::string sharding_key;        // messages with the same key go to the same queue
  std::int32_t delay_level = 0;    // 1 to 18 of the broker's messageDelayLevel
  std::int64_t deliver_at_ms = 0;  // Unix ms; 0 means at once
  std::int32_t flag = 0;
  std::vector<std::pair<std::string, std::string>> properties;
  std::int32_t sys_flag = 0;  // within kBodySysFlags
  std::string id{};           // if it is empty, Producer generates one
  // With a broker's name, Producer uses this queue, or one substitute if the topic lacks it.
  std::string broker_name{};
  std::int32_t queue_id = 0;
  ForGroup group{};
};

// Converts a stored message into a new send to `topic`, without a delay and without the properties
// that clients and brokers have added since.
OutgoingMessage sent_again(const Message& message, std::string topic);

// Fails with kInvalidArgument if a name or value has a byte that the property text cannot carry, a
// key has a space, a property has a reserved name, or the text is too long.
Result<std::string> property_text(const OutgoingMessage& message, std::string_view unique_id);

// The request for one queue. `properties` is what property_text() returned.
protocol::Command send_request(const OutgoingMessage& message, std::string_view properties,
                               const protocol::MessageQueue& queue, std::string_view producer_group,
                               std::int64_t born_timestamp_ms);

// The same for several messages of one topic, which are stored together (SEND_BATCH_MESSAGE).
// `items` is their encoded form; see protocol/batch.h. The body of `message` is ignored.
protocol::Command send_batch_request(const OutgoingMessage& message, std::string items,
                                     std::string_view properties,
                                     const protocol::MessageQueue& queue,
                                     std::string_view producer_group,
                                     std::int64_t born_timestamp_ms);

struct SendReceipt {
  // kSuccess, or a code for "stored with weaker guarantees": kFlushDiskTimeout, kFlushSlaveTimeout,
  // kSlaveNotAvailable.
  protocol::ResponseCode status = protocol::ResponseCode::kSuccess;
  std::string offset_message_id;
  protocol::MessageQueue queue;
  std::int64_t queue_offset = 0;
};

// `queue` is the requested queue. The broker may have chosen another id.
Result<SendReceipt> parse_send_answer(const protocol::Command& answer,
                                      const protocol::MessageQueue& queue, std::string_view who);

// Whether a send that was rejected with this code may succeed at another broker, or on a retry.
bool is_retryable_send(std::int32_t code);

}  // namespace gantry::client

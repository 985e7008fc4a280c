// SPDX-License-Identifier: Apache-2.0
// The request and response of POP, independent of the wire protocol.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/common/backlog_scheduler.h"
#include "broker/messaging/client/client_session.h"
#include "broker/messaging/pop/pop_rotation.h"
#include "protocol/codes.h"
#include "state/pop_steps.h"

namespace gantry::broker {

// Limits PopRequest::attempt, which is stored for each queue. Clients send a UUID.
inline constexpr std::size_t kAttemptBytesMax = 128;

struct PopRequest {
  std::string group;
  std::string topic;
  std::int32_t queue_id = -1;  // A negative id means any queue.
  std::uint32_t messages_max = 0;
  std::int64_t invisible_ms = 0;
  std::int64_t poll_ms = 0;    // How long the request may wait for a message.
  bool begins_at_end = false;  // a group without an offset begins at the last message
  // If set, a queue yields no new messages until its popped messages are acknowledged.
  bool in_order = false;
  // The client's attempt id. With in_order, a request that repeats the id gets the same messages.
  std::string attempt{};
  bool only_asks = false;  // a notification request: reports messages, but takes none
  SessionId session = 0;   // the request is dropped when this session ends
  // If not empty, the request reads the lite topics of `topic` to which the consumer of this name
  // subscribes. Each lite topic is read in order.
  std::string lite_consumer{};
  // Tells whether the consumer has cancelled this request. Empty if the protocol cannot cancel.
  std::function<bool()> is_cancelled{};
  Congested congested{};
  std::int64_t bytes_max = INT64_MAX;  // The response size that the read quotas allow.
  // Skips queues whose next messages are cold (old), while the quota for cold reads is used up.
  bool skips_cold = false;
  std::uint64_t client = 0;  // distinguishes the consumers that share a session
  // Set while a queue's data is loaded from disk or the bucket, so that the request then continues
  // at that same queue.
  std::optional<PopRotation> resumes_at{};
  std::string user{};  // The user whose quotas apply, or empty for no user.
};

// Whether a queue belongs to the requested topic or to one of its retry topics.
enum class PopTopic : std::uint8_t { kItself = 0, kRetryV1 = 1, kRetryV2 = 2 };

struct PoppedMessage {
  QueueOffset offset;
  std::int32_t returns = 0;  // the number of redeliveries
  std::size_t bytes = 0;     // the size of the message's record
};

struct PoppedQueue {
  PopTopic topic = PopTopic::kItself;
  state::QueueKey of;
  std::vector<PoppedMessage> messages;  // in the order of their records
  state::PopTake take;
};

struct PopBatch {
  // A queue of a priority topic may appear twice: with new messages, and with redeliveries.
  std::vector<PoppedQueue> queues;
  std::string records;  // The records of all messages, concatenated in the order of `queues`.
  std::uint32_t messages = 0;
  std::int64_t popped_ms = 0;
  // Identifies the period of leadership in which the batch was read. A local counter, not the Raft
  // term.
  std::uint64_t term = 0;
  std::int64_t left = 0;  // messages remaining in the queues that were read
  // The read stopped at a size, filter or quota limit, or at data that must be fetched first.
  bool is_cut_short = false;
  // The read reached old messages, to which the quota for cold reads applies.
  bool is_cold = false;
};

struct PopResponse {
  protocol::ResponseCode code;
  std::string remark{};
  // Set with kSuccess. A notification request gets an empty batch if the read stopped early and
  // messages may exist. The receiver may move the records out.
  PopBatch* batch = nullptr;
  bool was_held = false;
};
// Returns whether the response was delivered. If not, its messages become visible again at once.
using OnPopped = std::move_only_function<bool(const PopResponse&)>;

}  // namespace gantry::broker

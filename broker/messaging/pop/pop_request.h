// SPDX-License-Identifier: Apache-2.0
// What a consumer wants to take by POP, and what it gets, whatever protocol it speaks.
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

// Of the id of an attempt, which is kept for each queue. Clients send a UUID.
inline constexpr std::size_t kAttemptBytesMax = 128;

struct PopRequest {
  std::string group;
  std::string topic;
  std::int32_t queue_id = -1;  // below 0: any
  std::uint32_t messages_max = 0;
  std::int64_t invisible_ms = 0;
  std::int64_t poll_ms = 0;    // how long it may wait for a message
  bool begins_at_end = false;  // where a group without an offset begins: with the last message
  bool in_order = false;       // nothing more from a queue until all of it is acknowledged
  std::string attempt{};       // in order only: the same one gets the same messages again
  bool only_asks = false;      // whether there is something; it takes nothing
  SessionId session = 0;       // its end ends the request
  // Of lite topics of `topic`: whose, see LiteConsumer. Messages come in order from each of them.
  std::string lite_consumer{};
  // For protocols in which a consumer can cancel one request. Empty: it cannot.
  std::function<bool()> is_cancelled{};
  Congested congested{};
  std::int64_t bytes_max = INT64_MAX;  // set by a quota
  bool skips_cold = false;             // set by a quota
  std::uint64_t client = 0;            // distinguishes the consumers that share a session
  // Set during a fetch, so that the request returns to the queue that it has fetched for.
  std::optional<PopRotation> resumes_at{};
  std::string user{};  // whose quotas apply; empty if none do
};

// Which topic a queue belongs to, seen from the one that was asked for.
enum class PopTopic : std::uint8_t { kItself = 0, kRetryV1 = 1, kRetryV2 = 2 };

struct PoppedMessage {
  QueueOffset offset;
  std::int32_t returns = 0;  // how often it has come back
  std::size_t bytes = 0;     // of its record
};

// What came from one queue.
struct PoppedQueue {
  PopTopic topic = PopTopic::kItself;
  state::QueueKey of;
  std::vector<PoppedMessage> messages;  // in the order of their records
  state::PopTake take;
};

struct PopBatch {
  // A queue of a priority topic may appear twice: with new messages, and with redeliveries.
  std::vector<PoppedQueue> queues;
  std::string records;  // of all messages, in their order
  std::uint32_t messages = 0;
  std::int64_t popped_ms = 0;
  std::uint64_t term = 0;     // see PopQueues
  std::int64_t left = 0;      // in the queues that were looked at
  bool is_cut_short = false;  // by a size limit, its filter's budget or a quota
  bool is_cold = false;       // see PullResult::lagging
};

struct PopResponse {
  protocol::ResponseCode code;
  std::string remark{};
  // With kSuccess. Empty: there may be messages, but whoever only asks cannot find out.
  // The receiver may move the records out.
  PopBatch* batch = nullptr;
  bool was_held = false;
};
// Whether the consumer has got it. If not, the messages are there for others at once.
using OnPopped = std::move_only_function<bool(const PopResponse&)>;

}  // namespace gantry::broker

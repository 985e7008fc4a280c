// SPDX-License-Identifier: Apache-2.0
// Resolves the name in a request to one of the kinds of queue (docs/operations/queues.md). Handlers
// look up queues only here, so that none of them forgets a kind. Log shard only.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>

#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "protocol/queue_names.h"

namespace gantry::broker {

enum class QueueKind : std::uint8_t { kTopic, kRetryTopic, kStaticTopic, kLiteTopic, kLightQueue };

// Valid until the task ends or the topics change.
struct NamedQueue {
  const MessagingContext& context;
  std::string_view name;
  QueueKind kind;
  const protocol::TopicConfig& config;  // all linked queues share one

  // A linked queue is a list of records of other topics. LiteReader reads it, and the retention of
  // those topics applies. The other kinds have consume queues and a retention of their own.
  bool is_linked() const { return kind == QueueKind::kLiteTopic || kind == QueueKind::kLightQueue; }
  // Including those that can only be read or only be written.
  std::int32_t queue_count() const {
    return std::max(config.read_queue_nums, config.write_queue_nums);
  }
  QueueBounds bounds(std::int32_t queue_id) const {
    return queue_bounds(context, name, queue_id).value_or(QueueBounds());
  }
  protocol::QueueSubjects subjects() const { return protocol::subjects_of(name); }
};

// A linked queue exists even without messages. A topic of the same name takes precedence.
std::optional<NamedQueue> resolve_queue(const MessagingContext& context, std::string_view name);

// Lite topics are consumed by subscription, so a request to consume cannot name one.
Verdict check_direct_consumer(const NamedQueue& queue);

// Removes a linked queue with all messages that it has so far, and with its consumer offsets.
void delete_linked_queue(const NamedQueue& queue, WhenDone done);

}  // namespace gantry::broker

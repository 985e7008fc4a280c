// SPDX-License-Identifier: Apache-2.0
// Resolves the name in a request to one of the kinds of queue (docs/reference/queues.md). Handlers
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

// A resolved queue name. It is valid until the event loop task ends or the topic table changes.
struct NamedQueue {
  const MessagingContext& context;
  std::string_view name;
  QueueKind kind;
  // All lite topics and light message queues share one placeholder configuration.
  const protocol::TopicConfig& config;

  // Whether the queue is stored as a linked list of log records instead of a consume queue. Each
  // record also belongs to an ordinary topic, and follows that topic's retention.
  bool is_linked() const { return kind == QueueKind::kLiteTopic || kind == QueueKind::kLightQueue; }
  // The count includes read-only and write-only queues.
  std::int32_t queue_count() const {
    return std::max(config.read_queue_nums, config.write_queue_nums);
  }
  QueueBounds bounds(std::int32_t queue_id) const {
    return queue_bounds(context, name, queue_id).value_or(QueueBounds());
  }
  protocol::QueueSubjects subjects() const { return protocol::subjects_of(name); }
};

// Returns nullopt if `name` is unknown. The name of a lite topic or light message queue is found
// even before its first message. If an ordinary topic has the same name, that topic is returned.
std::optional<NamedQueue> resolve_queue(const MessagingContext& context, std::string_view name);

// Rejects a pull or pop that names a lite topic. Consumers must subscribe to lite topics instead.
Verdict check_direct_consumer(const NamedQueue& queue);

// Deletes a lite topic or light message queue, with its current messages and consumer offsets.
void delete_linked_queue(const NamedQueue& queue, WhenDone done);

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/queue_contents.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/queue/named_queue.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/read/message_filter.h"

namespace gantry::broker {
namespace {

constexpr std::int32_t kEntriesMax = 4096;

Result<std::vector<index::QueueEntry>> read(const index::ConsumeQueue& queue, QueueOffset from,
                                            std::int32_t count) {
  std::vector<index::QueueEntry> entries(
      static_cast<std::size_t>(std::clamp(count, 0, kEntriesMax)));
  std::size_t got = 0;
  while (got < entries.size()) {
    const auto n = GANTRY_TRY(
        queue.read(from + static_cast<std::int64_t>(got), std::span(entries).subspan(got)));
    if (n == 0) break;
    got += n;
  }
  entries.resize(got);
  return entries;
}

}  // namespace

std::expected<protocol::QueryConsumeQueueResponse, Refusal> queue_contents(
    HandlerContext& context, std::string_view topic, std::int32_t queue_id, QueueOffset from,
    std::int32_t count, std::string_view group) {
  using protocol::ResponseCode;
  if (const auto named = resolve_queue(context, topic); named && named->is_linked()) {
    return refuse(ResponseCode::kSystemError, Cause::kNoQueue,
                  fmt::format("{} has no consume queue: query the topic of its messages", topic));
  }
  const QueueBounds bounds = queue_bounds(context, topic, queue_id).value_or(QueueBounds());
  const index::ConsumeQueue* const queue = bounds.local;
  if (queue == nullptr) {
    return refuse(ResponseCode::kSystemError, Cause::kNoQueue,
                  fmt::format("{}@{} is not exist!", queue_id, topic));
  }
  protocol::QueryConsumeQueueResponse contents;
  // Messages that exist only in the bucket have no consume queue entries.
  const QueueOffset min = bounds.local_min;
  contents.min_queue_index = min.v;
  contents.max_queue_index = queue->max().v;
  MessageFilter filter;
  if (const ConsumerGroup* online =
          group.empty() ? nullptr : context.messaging.clients.consumers(group)) {
    if (const auto* data = online->subscription(topic)) {
      contents.subscription_data = *data;
      filter = MessageFilter(*data);
    }
  }
  const auto entries = read(*queue, from, from < min ? 0 : count);
  if (!entries)
    return refuse(ResponseCode::kSystemError, cause_of(entries.error()), entries.error().message);
  for (const index::QueueEntry& found : *entries) {
    protocol::ConsumeQueueEntry entry;
    entry.physic_offset = found.position.v;
    entry.physic_size = found.size;
    entry.tags_code = found.tags_code;
    entry.eval = filter.matches(found.tags_code);
    contents.queue_data.push_back(std::move(entry));
  }
  return contents;
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/move_offsets.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/unix_time.h"
#include "broker/common/log_lookup.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/client/group_resolver.h"
#include "broker/messaging/lag/lag_service.h"
#include "broker/messaging/offset/stale_offsets.h"
#include "broker/messaging/queue/lite_rules.h"
#include "broker/messaging/queue/named_queue.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/queue/stored_record.h"
#include "broker/messaging/quota/quotas.h"
#include "broker/messaging/read/offset_by_time.h"
#include "config/option.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;

struct Target {
  std::int32_t queue_id;
  QueueOffset offset;
};

std::expected<QueueOffset, Refusal> target_of(HandlerContext& context, LogLookup& lookup,
                                              const MoveOffsets& move, std::int32_t id) {
  const QueueBounds queue = queue_bounds(context, move.topic, id).value_or(QueueBounds());
  const QueueOffset min = queue.min, max = queue.max;
  if (move.queue_id >= 0 && move.offset && *move.offset != -1) {
    if (*move.offset >= min.v && *move.offset <= max.v) return QueueOffset(*move.offset);
    return refuse(ResponseCode::kSystemError, Cause::kBadOffset,
                  fmt::format("Target offset {} not in consume queue range [{}-{}]", *move.offset,
                              min.v, max.v));
  }
  if (move.timestamp_ms < 0) return max;
  return offset_by_time(context, lookup, move.topic, id, move.timestamp_ms, Boundary::kLower);
}

// Computes the new offset for each queue. If lookup.complete() is false afterwards, some of the
// data was not in memory, and the result must be discarded.
std::expected<std::vector<Target>, Refusal> targets_of(HandlerContext& context, LogLookup& lookup,
                                                       const MoveOffsets& move) {
  const auto topic = resolve_queue(context, move.topic);
  if (!topic) {
    return refuse(ResponseCode::kTopicNotExist, Cause::kNoTopic,
                  fmt::format("Topic {} does not exist", move.topic));
  }
  const auto* const group = context.messaging.groups.preview(move.group, move.user);
  if (group == nullptr) {
    return std::unexpected(context.messaging.groups.not_found(
        move.group, move.user, fmt::format("Group {} not exist!", move.group)));
  }
  if (lite_topic_of(*group) == move.topic &&
      context.storage.offsets().queues(move.group, move.topic).empty()) {
    return refuse(ResponseCode::kSystemError, Cause::kNoOffset,
                  fmt::format("group {} consumes lite topics: reset each by its name, {}",
                              move.group, protocol::lite_queue(move.topic, "NAME")));
  }
  const std::int32_t queues = topic->queue_count();
  if (move.queue_id >= queues) {
    return refuse(ResponseCode::kSystemError, Cause::kNoQueue,
                  fmt::format("topic {} has no queue {}", move.topic, move.queue_id));
  }
  std::vector<Target> targets;
  for (std::int32_t id = 0; id < queues; ++id) {
    if (move.queue_id >= 0 && id != move.queue_id) continue;
    auto offset = GANTRY_TRY(target_of(context, lookup, move, id));
    targets.push_back({id, offset});
  }
  return targets;
}

// For a static topic, also lists each offset under the queue's logical id, because clients do not
// know the physical queues. For other topics, returns `body` unchanged.
protocol::ResetOffsetBody as_clients_name_it(const std::optional<NamedQueue>& topic,
                                             const protocol::ResetOffsetBody& body) {
  if (!topic || topic->kind != QueueKind::kStaticTopic) return body;
  const protocol::TopicQueueMappingInfo& mapping = *topic->config.mapping;
  protocol::ResetOffsetBody named = body;
  for (const auto& [logical, physical] : mapping.curr_id_map) {
    const auto own = body.offset_table.find({mapping.topic, mapping.broker_name, physical});
    if (own != body.offset_table.end())
      named.offset_table[{mapping.topic, "__syslo__" + mapping.scope, logical}] = own->second;
  }
  return named;
}

// Tells every client of the group to reset its own offsets.
void tell_clients(HandlerContext& context, const MoveOffsets& move, protocol::ResetOffsetBody body,
                  WhenMoved done) {
  const ConsumerGroup* online = context.messaging.clients.consumers(move.group);
  if (online == nullptr) {
    return done(refuse(
        ResponseCode::kConsumerNotOnline, Cause::kClientOffline,
        fmt::format(
            "Consumer not online, so can not reset offset, Group: {} Topic: {} Timestamp: {}",
            move.group, move.topic, move.timestamp_ms)));
  }
  const auto offsets = as_clients_name_it(resolve_queue(context, move.topic), body);
  const OffsetReset told{.topic = move.topic,
                         .group = move.group,
                         .timestamp_ms = move.timestamp_ms,
                         .force = move.force,
                         .offsets = offsets};
  for (const auto& [id, channel] : online->channels) {
    for (const auto& [queue, offset] : body.offset_table) {
      context.messaging.stale_offsets.note_told({id}, move.topic, queue.queue_id,
                                                QueueOffset(offset));
    }
    channel.session->tell_offsets_reset(told);
  }
  done(std::move(body));
}

void move_to(HandlerContext& context, const MoveOffsets& move, const std::vector<Target>& targets,
             WhenMoved done) {
  protocol::ResetOffsetBody body;
  std::vector<state::OffsetEntry> entries;
  for (const Target& target : targets) {
    body.offset_table[{move.topic, context.config.broker_name, target.queue_id}] = target.offset.v;
    entries.push_back({move.group, move.topic, target.queue_id, target.offset});
  }
  const ConsumerGroup* const online = context.messaging.clients.consumers(move.group);
  const bool broadcasts = context.messaging.lag.broadcasts(move.group);
  // The error must not be kConsumerNotOnline. Tools react to that code by writing offsets to the
  // broker, but broadcasting consumers never read offsets from the broker.
  if (broadcasts &&
      (online == nullptr || online->consume_type == protocol::ConsumeType::kActively)) {
    return done(
        refuse(ResponseCode::kSystemError, Cause::kClientOffline,
               fmt::format("group {} consumes in BROADCASTING mode, so its consumers store "
                           "their own offsets, and only running push consumers can be reset",
                           move.group)));
  }
  // POP and gRPC consumers keep no offsets in the client, so the reset must happen on the broker.
  const bool pops = protocol::is_lite_queue(move.topic) ||
                    (online != nullptr && online->consume_type == protocol::ConsumeType::kPop);
  if (broadcasts || (!context.config.use_server_side_reset_offset && !pops)) {
    return tell_clients(context, move, std::move(body), std::move(done));
  }
  if (const auto admitted = context.storage.offsets().admit(entries); !admitted) {
    return done(std::unexpected(refusal_of(admitted.error())));
  }
  context.messaging.groups.find_or_create(move.group, move.user);
  for (const Target& target : targets)
    context.messaging.deliveries.note_reset(move.group, move.topic, target.queue_id, target.offset);
  context.storage.offsets().reset(std::move(entries), state::PendingReset::kYes,
                                  when_applied([&context, move, body = std::move(body),
                                                done = std::move(done)](Verdict verdict) mutable {
                                    if (!verdict)
                                      return done(std::unexpected(std::move(verdict).error()));
                                    context.messaging.lite_events.add(move.topic, move.group);
                                    done(std::move(body));
                                  }));
  // This cannot wait for a heartbeat, because the next message would be a backlog again.
  if (context.messaging.lag.has_left(move.group, move.topic))
    context.messaging.clients.end_dropped_subscriptions(move.group);
}

}  // namespace

void move_offsets(HandlerContext& context, MoveOffsets move, WhenMoved done) {
  if (is_in_other_unit(move.timestamp_ms)) {
    return done(refuse(protocol::ResponseCode::kSystemError, Cause::kMalformedRequest,
                       fmt::format("the time {} is not in Unix milliseconds, which have 13 digits; "
                                   "no offset was reset",
                                   move.timestamp_ms)));
  }
  look_up_messages(context, [&context, move = std::move(move),
                             done = std::move(done)](LogLookup& lookup) mutable {
    if (lookup.failure()) return done(std::unexpected(bucket_failure(*lookup.failure())));
    auto targets = targets_of(context, lookup, move);
    if (!lookup.complete()) return;
    if (!targets) return done(std::unexpected(std::move(targets).error()));
    move_to(context, move, *targets, std::move(done));
  });
}

std::map<std::int32_t, std::int64_t> lowest_offsets(const HandlerContext& context,
                                                    std::string_view topic,
                                                    std::string_view compare,
                                                    std::string_view left_out) {
  const state::OffsetManager& offsets = context.storage.offsets();
  std::vector<std::string> ignored = config::split_list(left_out, ',');
  std::ranges::sort(ignored);
  std::map<std::int32_t, std::int64_t> lowest;
  for (const std::string& group : offsets.groups_of(topic)) {
    if (std::ranges::binary_search(ignored, group)) continue;
    for (const auto& [id, offset] : offsets.queues(group, topic)) {
      const auto [it, first] = lowest.emplace(id, offset.v);
      if (!first) it->second = std::min(it->second, offset.v);
    }
  }
  for (const auto& [id, offset] : offsets.queues(compare, topic)) {
    const auto it = lowest.find(id);
    if (it != lowest.end() && it->second > offset.v) it->second = INT64_MAX;
  }
  return lowest;
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Handles requests that find messages by key, tag or position, or list a consume queue's entries.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "broker/control/admin/queue_contents.h"
#include "broker/frontend/auth/access_control.h"
#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/apache_traces.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/query/find_messages.h"
#include "broker/messaging/query/tag_queries.h"
#include "broker/messaging/queue/named_queue.h"
#include "broker/messaging/queue/stored_record.h"
#include "protocol/query_page.h"
#include "protocol/record.h"

namespace gantry::broker {
namespace {

using protocol::RequestCode;
using protocol::ResponseCode;

void answer(const remoting::LateReply& late, const FoundMessages& found) {
  if (found.failure) return late.reply(response_of(bucket_failure(*found.failure)));
  constexpr const char* kCutShort =
      "the search has stopped before the oldest offloaded messages; narrow the time range";
  protocol::Command response =
      found.records.empty()
          ? remoting::response(ResponseCode::kQueryNotFound, Cause::kNoMessage,
                               found.is_cut_short
                                   ? kCutShort
                                   : "can not find message, maybe time range not correct")
          : body_response(found.records);
  if (found.is_cut_short && !found.records.empty()) response.remark = kCutShort;
  late.reply(std::move(response)
                 .with("indexLastUpdateTimestamp", found.last.store_time_ms)
                 .with("indexLastUpdatePhyoffset", found.last.position.v));
}

// Responds to a query of the trace topic, adding the history of clients that wrote no trace.
void answer_with_history(RemotingContext& context, const remoting::LateReply& late,
                         const TraceRequest& request, FoundMessages found) {
  context.messaging.tracer.trace(request, [&context, late, key = request.key,
                                           found = std::move(found)](const auto& traces) mutable {
    // The last record is the cursor for the next page, so it must be a stored one.
    if (traces && found.records.size() < protocol::kFrameBytesMax / 2)
      found.records.insert(0, apache_traces(context, *traces, key, found.records));
    answer(late, found);
  });
}

// Finds messages by key. An invalid lastKey (the paging cursor) is rejected, as in RocketMQ.
void on_query(RemotingContext& context, Exchange& exchange,
              const protocol::QueryMessageHeader& header) {
  if (const auto queue = resolve_queue(context, header.topic); queue && queue->is_linked()) {
    return exchange.reply(
        ResponseCode::kInvalidParameter, Cause::kBadName,
        fmt::format("{} has no index: query the topic of its messages", header.topic));
  }
  if (state::is_internal_topic(header.topic))
    return exchange.reply(ResponseCode::kNoPermission, Cause::kNotAllowed, "the topic is internal");
  const std::string_view type = header.unique_key           ? protocol::kIndexUniqueKey
                                : header.index_type.empty() ? protocol::kIndexKey
                                                            : header.index_type;
  LogPosition below = index::kLogPositionMax;
  if (!header.last_key.empty()) {
    const auto last = protocol::parse_last_key(header.last_key, {header.topic, type, header.key});
    if (!last)
      return exchange.reply(ResponseCode::kQueryNotFound, Cause::kMalformedRequest,
                            last.error().message);
    below = *last;
  }
  const std::int32_t wanted =
      header.unique_key ? context.config.default_query_max_num : header.count_max;
  const auto max =
      static_cast<std::size_t>(std::clamp(wanted, 0, context.config.max_msgs_num_batch));
  std::optional<TraceRequest> trace;
  if (header.topic == context.config.msg_trace_topic_name && type == protocol::kIndexKey &&
      header.last_key.empty() && !exchange.request().ext.find(protocol::kStoredTracesOnly) &&
      context.storage.leading() && resolve_queue(context, state::kHistoryTopic)) {
    trace = {.key = std::string(header.key), .may = context.access.topic_check(exchange)};
  }
  const auto done = [&context, late = exchange.late(), trace](const FoundMessages& found) {
    trace ? answer_with_history(context, late, *trace, found) : answer(late, found);
  };
  // Without a source, each message is checked as if it were read by its position.
  const MessageCheck may_read = context.access.message_check(
      exchange, is_write_only(context, header.topic) ? std::string_view() : header.topic,
      access::kSub | access::kGet);
  auto verdict = type == protocol::kIndexTag
                     ? context.messaging.tags.find({.topic = std::string(header.topic),
                                                    .tag = std::string(header.key),
                                                    .max = max,
                                                    .begin_ms = header.begin_ms,
                                                    .end_ms = header.end_ms,
                                                    .below = below,
                                                    .may_read = may_read},
                                                   done)
                     : find_by_key(context,
                                   {.topic = header.topic,
                                    .key = header.key,
                                    .max = max,
                                    .begin_ms = header.begin_ms,
                                    .end_ms = header.end_ms,
                                    .below = below},
                                   may_read, done);
  if (!verdict) reply(exchange, std::move(verdict).error());
}

void on_view(RemotingContext& context, Exchange& exchange,
             const protocol::ViewMessageHeader& header) {
  const LogPosition position(header.position);
  // Access was granted for the named topic, so the message must belong to that topic.
  const bool only_topic = context.config.authorization_enabled && !header.topic.empty();
  find_at(context, position,
          [&context, late = exchange.late(), position,
           may_read = context.access.message_check(exchange, {}, access::kGet),
           topic = std::string(only_topic ? header.topic : std::string_view())](
              const FoundMessages& found) {
            if (found.failure) return late.reply(response_of(bucket_failure(*found.failure)));
            const auto record = protocol::decode_record(found.records);
            if (record && (topic.empty() || record->topic == topic) &&
                (!may_read || (may_read(*record) && is_in_its_queue(context, *record, position)))) {
              return late.reply(body_response(found.records));
            }
            late.reply(ResponseCode::kSystemError, Cause::kNoMessage,
                       fmt::format("can not find message by the offset, {}", position.v));
          });
}

void on_query_queue(RemotingContext& context, Exchange& exchange,
                    const protocol::QueryQueueHeader& header) {
  const auto& [topic, queue_id, index, count, group] = header;
  auto contents = queue_contents(context, topic, queue_id, QueueOffset(index), count, group);
  if (!contents) return reply(exchange, std::move(contents).error());
  if (contents->queue_data.empty()) {
    return exchange.reply(remoting::success_with_remark(
        fmt::format("Index {} of {}@{} is not exist!", index, queue_id, topic)));
  }
  if (context.access.may_hide_messages(exchange, topic)) {
    for (protocol::ConsumeQueueEntry& entry : contents->queue_data) {
      entry.tags_code = 0;
      entry.eval = true;
    }
  }
  exchange.reply(body_response(contents->to_json()));
}

constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kQueryMessage, typed<on_query>,
     anybody_serves(needs::topic<"topic", access::kSub | access::kGet>)},
    {RequestCode::kViewMessageById, typed<on_view>,
     anybody_serves(needs::topic_or_cluster<"topic", access::kGet>)},
    {RequestCode::kQueryConsumeQueue, typed<on_query_queue>,
     anybody_serves(needs::all_of<needs::topic<"topic", access::kGet>,
                                  needs::group<"consumerGroup", access::kGet>>)},
});

}  // namespace

std::span<const Row> query_requests() { return kRows; }

}  // namespace gantry::broker

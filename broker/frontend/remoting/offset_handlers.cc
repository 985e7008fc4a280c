// SPDX-License-Identifier: Apache-2.0
// Offsets of consumer groups (codes 14 and 15), and of queues (29 to 32).
#include <array>
#include <string>
#include <utility>

#include "broker/common/log_lookup.h"
#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/offset/consumer_offsets.h"
#include "broker/messaging/offset/offset_by_time.h"
#include "broker/messaging/offset/queue_bounds.h"

namespace gantry::broker {
namespace {

using protocol::Command;
using protocol::RequestCode;
using protocol::ResponseCode;

GroupQueue group_queue(const protocol::GroupQueueHeader& header) {
  return {header.group, header.queue.topic, header.queue.queue_id};
}

void on_query_offset(BrokerContext& context, Exchange& exchange,
                     const protocol::QueryOffsetHeader& header) {
  auto offset = find_offset(context, group_queue(header.of), header.zero_if_not_found);
  if (!offset) return reply(exchange, std::move(offset).error());
  exchange.reply(Command::response(0).with("offset", offset->v));
}

void on_update_offset(BrokerContext& context, Exchange& exchange,
                      const protocol::UpdateOffsetHeader& header) {
  auto committed = commit_offset(context, group_queue(header.of), QueueOffset(header.offset),
                                 exchange.request().is_oneway());
  if (!committed) return reply(exchange, std::move(committed).error());
  const bool reset = *committed == Committed::kResetMeanwhile;
  exchange.reply(remoting::success_with_remark(reset ? "Offset has been previously reset" : ""));
}

void on_max_offset(BrokerContext& context, Exchange& exchange,
                   const protocol::QueueHeader& header) {
  const auto queue = queue_bounds(context, header.topic, header.queue_id).value_or(QueueBounds{});
  exchange.reply(Command::response(0).with("offset", queue.max.v));
}

void on_min_offset(BrokerContext& context, Exchange& exchange,
                   const protocol::QueueHeader& header) {
  const auto queue = queue_bounds(context, header.topic, header.queue_id).value_or(QueueBounds{});
  exchange.reply(Command::response(0).with("offset", queue.min.v));
}

void on_earliest_time(BrokerContext& context, Exchange& exchange,
                      const protocol::QueueHeader& header) {
  answer_from_log(
      context, exchange,
      [&context, topic = std::string(header.topic), id = header.queue_id](LogLookup& lookup) {
        std::int64_t time_ms = -1;
        if (const auto* queue = context.storage.queues().find(topic, id)) {
          time_ms = store_time_at(context, lookup, topic, id, queue->min()).value_or(-1);
        }
        return Command::response(0).with("timestamp", time_ms);
      });
}

void on_search_by_time(BrokerContext& context, Exchange& exchange,
                       const protocol::SearchOffsetHeader& header) {
  const Boundary boundary = header.boundary == "upper" || header.boundary == "UPPER"
                                ? Boundary::kUpper
                                : Boundary::kLower;
  answer_from_log(context, exchange,
                  [&context, topic = std::string(header.queue.topic), id = header.queue.queue_id,
                   time_ms = header.timestamp_ms, boundary](LogLookup& lookup) {
                    const QueueOffset offset =
                        offset_by_time(context, lookup, topic, id, time_ms, boundary);
                    return Command::response(0).with("offset", offset.v);
                  });
}

constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kQueryConsumerOffset,
     typed<on_query_offset>,
     {.decides = Decides::kLeaderIfThereIsOne,
      .needs = needs::all_of<needs::topic<"topic", access::kSub | access::kGet>,
                             needs::group<"consumerGroup", access::kSub | access::kGet>>}},
    {RequestCode::kUpdateConsumerOffset,
     typed<on_update_offset>,
     {.decides = Decides::kLeader,
      .frequent = true,
      .needs = needs::all_of<needs::topic<"topic", access::kSub | access::kUpdate>,
                             needs::group<"consumerGroup", access::kSub | access::kUpdate>>}},
    {RequestCode::kGetMaxOffset, typed<on_max_offset>,
     anybody_serves(needs::topic<"topic", access::kGet>)},
    {RequestCode::kGetMinOffset, typed<on_min_offset>,
     anybody_serves(needs::topic<"topic", access::kGet>)},
    {RequestCode::kGetEarliestMsgStoreTime, typed<on_earliest_time>,
     anybody_serves(needs::topic<"topic", access::kGet>)},
    {RequestCode::kSearchOffsetByTimestamp, typed<on_search_by_time>,
     anybody_serves(needs::topic<"topic", access::kGet>)},
});

}  // namespace

std::span<const Row> offset_requests() { return kRows; }

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Handles the requests for lite topics, except acks, which are in pop_handlers.cc.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <memory>
#include <utility>

#include "broker/common/stats.h"
#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/congestion.h"
#include "broker/frontend/remoting/consumer_name.h"
#include "broker/frontend/remoting/pop_limits.h"
#include "broker/frontend/remoting/pop_records.h"
#include "broker/frontend/remoting/remoting_session.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/frontend/remoting/revocation.h"
#include "broker/messaging/lite/lite_info.h"
#include "broker/messaging/pop/pop_service.h"
#include "broker/messaging/queue/lite_rules.h"
#include "broker/messaging/queue/named_queue.h"

namespace gantry::broker {
namespace {

using protocol::RequestCode;
using protocol::ResponseCode;

constexpr std::int32_t kListedMax = 10'000;

// Encodes orderCountInfo: the redelivery count of each message, in order.
std::string returns_of(const PopBatch& batch) {
  std::string text;
  for (const PoppedQueue& queue : batch.queues) {
    for (const PoppedMessage& message : queue.messages) {
      if (!text.empty()) text += ';';
      text += '0';
      if (message.returns == 0) continue;
      fmt::format_to(std::back_inserter(text), " qo0%{} {}", message.offset.v, message.returns);
    }
  }
  return text;
}

bool write_lite_pop(const LateReply& late, std::int64_t invisible_ms, const PopResponse& answer) {
  net::Connection* const connection = late.oneway() ? nullptr : late.connection();
  if (connection == nullptr) return false;
  static const PopBatch kNothing;
  const PopBatch& batch = answer.batch != nullptr ? *answer.batch : kNothing;
  std::string& out = connection->output();
  protocol::ResponseWriter writer(out, protocol::to_int(answer.code), late.opaque());
  writer.ext("popTime", batch.popped_ms);
  writer.ext("invisibleTime", invisible_ms);
  writer.ext("reviveQid", kReviveQueueInOrder);
  writer.ext("orderCountInfo", returns_of(batch));
  writer.remark(answer.code == ResponseCode::kSuccess ? "FOUND" : answer.remark);
  writer.finish(batch.records.size());
  if (answer.batch != nullptr) move_records(*answer.batch, *connection);
  connection->touch();
  return true;
}

Verdict check_lite_pop(const RemotingContext& context, const protocol::PopLiteHeader& header) {
  if (has_client_given_up(context.clock.wall_ms(), header.born_ms, header.poll_ms)) {
    return refuse(ResponseCode::kPollingTimeout, Cause::kBusy,
                  "the request expired before the broker could handle it");
  }
  if (header.messages_max < 1 || header.messages_max > kPopMessagesMax) {
    return refuse(
        ResponseCode::kInvalidParameter, Cause::kMalformedRequest,
        fmt::format("maxMsgNum {}: 1 to {} is expected", header.messages_max, kPopMessagesMax));
  }
  if (!resolve_queue(context, header.topic)) {
    return refuse(ResponseCode::kTopicNotExist, Cause::kNoTopic,
                  fmt::format("topic [{}] not exist, apply first please!", header.topic));
  }
  GANTRY_TRY(find_lite_parent(context, header.topic));
  GANTRY_TRY(find_lite_group(context, header.group, header.topic));
  return {};
}

void on_lite_pop(RemotingContext& context, Exchange& exchange,
                 const protocol::PopLiteHeader& header) {
  if (auto ok = check_lite_pop(context, header); !ok) return reply(exchange, ok.error());
  const auto* const group = context.storage.proposals().find_group(header.group);
  context.messaging.lite_subscribing.note_alive(
      {std::string(header.group), std::string(header.client_id)});
  PopRequest request{
      .group = std::string(header.group),
      .topic = std::string(header.topic),
      .messages_max = static_cast<std::uint32_t>(header.messages_max),
      .invisible_ms = std::clamp<std::int64_t>(header.invisible_ms, 0, kInvisibleMaxMs),
      .poll_ms = header.poll_ms,
      .in_order = true,
      .attempt = std::string(header.attempt),
      .session = exchange.connection().id(),
      .lite_consumer = std::string(has_all_lites(*group) ? kEveryLite : header.client_id),
      .congested = pop_congestion(context, exchange),
      .user = std::string(context.access.quota_user(exchange)),
      .consumer = consumer_name(context, exchange, header.group)};
  const auto popped = [&context, late = exchange.late(), invisible_ms = header.invisible_ms,
                       began_us = context.clock.steady_us()](const PopResponse& answer) {
    context.stats.rpc.record(
        {protocol::to_int(RequestCode::kPopLiteMessage), protocol::to_int(answer.code),
         answer.was_held, RpcLatency::Result::kSuccess},
        context.clock.steady_us() - began_us);
    return write_lite_pop(late, invisible_ms, answer);
  };
  const auto accepted = context.messaging.pops.pop(
      std::move(request), {}, {},
      unless_revoked(context, exchange, header.topic, header.group, popped));
  if (!accepted) reply(exchange, accepted.error());
}

void on_subscribe(RemotingContext& context, Exchange& exchange) {
  if (exchange.request().body.empty()) {
    return exchange.reply(ResponseCode::kIllegalOperation, Cause::kMalformedRequest,
                          "Request body is null.");
  }
  const auto body = protocol::LiteSubscriptionRequest::from_json(exchange.request().body);
  if (!body)
    return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest,
                          body.error().message);
  const auto session = std::make_shared<RemotingSession>(
      context, context.connections, exchange.connection().id(), exchange.request().language);
  context.messaging.lite_subscribing.change(
      body->subscriptions, session, context.access.quota_user(exchange), reply_later(exchange));
}

// --- Requests from admin tools -------------------------------------------------------------------

void on_broker_info(RemotingContext& context, Exchange& exchange) {
  exchange.reply(body_response(broker_lite_info(context, context.messaging.lite_events).to_json()));
}

protocol::Command on_parent_info(RemotingContext& context, Exchange& /*exchange*/,
                                 const protocol::TopicHeader& header) {
  return json_or_refusal(parent_topic_info(context, header.topic));
}

protocol::Command on_lite_info(RemotingContext& context, Exchange& /*exchange*/,
                               const protocol::LiteTopicHeader& header) {
  return json_or_refusal(lite_topic_info(context, header.topic, header.lite));
}

protocol::Command on_client_info(RemotingContext& context, Exchange& /*exchange*/,
                                 const protocol::LiteClientHeader& header) {
  const auto max = static_cast<std::size_t>(std::clamp(header.count_max, 1, kListedMax));
  return json_or_refusal(lite_client_info(context, context.messaging.lite_subscribing, header.topic,
                                          header.group, header.client_id, max));
}

void on_group_info(RemotingContext& context, Exchange& exchange,
                   const protocol::LiteGroupHeader& header) {
  if (!header.lite.empty()) {
    return exchange.reply(json_or_refusal(lite_group_info(context, header.group, header.lite)));
  }
  const auto max = static_cast<std::size_t>(std::clamp(header.count_max, 0, kListedMax));
  // The drain of a broker set relies on the default, which leaves no lite topic out.
  const LiteScope scope =
      exchange.request().ext.get("gantryLag") == "true" ? LiteScope::kOwn : LiteScope::kAll;
  context.messaging.lite_lags.count(
      header.group, scope, max, [late = exchange.late()](const auto& counted) {
        late.reply(counted ? body_response(counted->info.to_json()) : response_of(counted.error()));
      });
}

// Searches a client's lite topics for messages again, and wakes its long polls. Without a client
// id, this applies to the whole group.
void on_dispatch(RemotingContext& context, Exchange& exchange,
                 const protocol::LiteDispatchHeader& header) {
  const auto group = find_lite_group(context, header.group, {});
  if (!group) return reply(exchange, group.error());
  const auto look = [&](const std::string& client) {
    const LiteConsumer consumer{std::string(header.group), client};
    context.messaging.lite_events.look_everywhere(consumer);
    context.messaging.pops.wake(consumer);
  };
  if (has_all_lites(**group)) {
    look(std::string(kEveryLite));
  } else if (!header.client_id.empty()) {
    look(std::string(header.client_id));
  } else if (const auto* const clients =
                 context.storage.state().lite_subscriptions().of(header.group)) {
    for (const auto& [client, subscribed] : *clients) look(client);
  }
  exchange.reply(ResponseCode::kSuccess);
}

constexpr RequestTraits kTakesLite{
    .decides = Decides::kLeader, .at_fast_port = false, .frequent = true, .needs = needs::consumes};
constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kPopLiteMessage, typed<on_lite_pop>, kTakesLite, true},
    {RequestCode::kLiteSubscriptionCtl, on_subscribe, leader_serves(needs::subscribe_lites)},
    as_list_request({RequestCode::kGetBrokerLiteInfo, on_broker_info,
                     administration(needs::cluster<access::kGet>)}),
    as_list_request({RequestCode::kGetParentTopicInfo, typed<on_parent_info>,
                     anybody_serves(needs::topic<"topic", access::kGet>)}),
    {RequestCode::kGetLiteTopicInfo, typed<on_lite_info>,
     anybody_serves(needs::topic<"parentTopic", access::kGet>)},
    {RequestCode::kGetLiteClientInfo, typed<on_client_info>,
     administration(needs::all_of<needs::topic<"parentTopic", access::kGet>,
                                  needs::group<"group", access::kGet>>)},
    as_list_request({RequestCode::kGetLiteGroupInfo, typed<on_group_info>,
                     anybody_serves(needs::group<"group", access::kGet>)}),
    {RequestCode::kTriggerLiteDispatch, typed<on_dispatch>,
     administration(needs::group<"group", access::kUpdate>)},
});

}  // namespace

std::span<const Row> lite_requests() { return kRows; }

}  // namespace gantry::broker

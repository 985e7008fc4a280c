// SPDX-License-Identifier: Apache-2.0
// Handles the requests with which consumers let the broker assign their queues.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "broker/control/registration/namesrv_registrar.h"
#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/client/assignment.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/client/group_resolver.h"
#include "broker/messaging/queue/named_queue.h"
#include "protocol/group_topics.h"
#include "protocol/name_server_headers.h"
#include "protocol/query_assignment.h"
#include "protocol/route_data.h"

namespace gantry::broker {
namespace {

using protocol::MessageRequestMode;
using protocol::RequestCode;
using protocol::ResponseCode;

// Returns the topic's readable queues in all broker sets, sorted. For a static topic, pull mode
// gets the logical queues and POP mode the physical ones.
Result<std::vector<protocol::MessageQueue>> queues_of(const std::string& topic,
                                                      const protocol::TopicRouteData& route,
                                                      MessageRequestMode mode) {
  // Estimate the response's size, because a route can have more queues than fit into one frame.
  constexpr std::size_t kBytesPerQueue = 70;
  std::size_t bytes = 0;
  std::vector<protocol::MessageQueue> queues;
  for (const protocol::QueueData& data : route.queue_datas) {
    if ((data.perm & protocol::kPermRead) == 0) continue;
    bytes += static_cast<std::size_t>(std::max(data.read_queue_nums, 0)) *
             (kBytesPerQueue + topic.size() + data.broker_name.size());
    if (bytes > protocol::kFrameBytesMax) {
      return make_error(
          ErrorCode::kInvalidArgument,
          fmt::format("a list of the topic's queues would have {} bytes or more; the limit is {}",
                      bytes, protocol::kFrameBytesMax));
    }
    const auto& mappings = route.topic_queue_mapping_by_broker;
    if (mode == MessageRequestMode::kPull && mappings && mappings->contains(data.broker_name)) {
      const protocol::TopicQueueMappingInfo& mapping = mappings->at(data.broker_name);
      for (const auto& [logical, physical] : mapping.curr_id_map) {
        // Clients use this made-up broker name for the logical queues of a static topic.
        queues.push_back({topic, "__syslo__" + mapping.scope, logical});
      }
      continue;
    }
    for (std::int32_t id = 0; id < data.read_queue_nums; ++id) {
      queues.push_back({topic, data.broker_name, id});
    }
  }
  std::ranges::sort(queues);
  return queues;
}

protocol::SetMessageRequestMode mode_of(const RemotingContext& context,
                                        const protocol::QueryAssignmentRequest& asked) {
  const auto& modes = context.storage.state().request_modes().modes;
  if (const auto topic = modes.find(asked.topic); topic != modes.end()) {
    const auto group = topic->second.find(asked.consumer_group);
    if (group != topic->second.end()) return group->second;
  }
  protocol::SetMessageRequestMode mode;
  const bool pops =
      context.config.default_message_request_mode == config::MessageRequestMode::kPop &&
      !protocol::is_retry_topic(asked.topic);
  mode.mode = pops ? MessageRequestMode::kPop : MessageRequestMode::kPull;
  mode.pop_share_queue_num = context.config.default_pop_share_queue_num;
  return mode;
}

std::string assign(const RemotingContext& context, const protocol::QueryAssignmentRequest& asked,
                   const std::vector<protocol::MessageQueue>& queues) {
  const auto mode = mode_of(context, asked);
  const ConsumerGroup* const group = context.messaging.clients.consumers(asked.consumer_group);
  const auto sharing = sharing_of(asked.strategy_name);
  std::vector<protocol::MessageQueue> part;
  if (asked.message_model == protocol::MessageModel::kBroadcasting ||
      !context.config.server_load_balancer_enable) {
    part = queues;
  } else if (group != nullptr && sharing) {
    const std::vector<std::string> clients = group->client_ids();
    part = mode.mode == MessageRequestMode::kPop
               ? share_for_pop(*sharing, queues, clients, asked.client_id, mode.pop_share_queue_num)
               : share_queues(*sharing, queues, clients, asked.client_id);
  }
  protocol::QueryAssignmentResponse response;
  std::ranges::transform(part, std::back_inserter(response.assignments),
                         [&](const protocol::MessageQueue& queue) {
                           return protocol::MessageQueueAssignment{queue, mode.mode};
                         });
  return response.to_json();
}

void answer_assignment(const RemotingContext& context, const LateReply& late,
                       const protocol::QueryAssignmentRequest& asked,
                       const Result<protocol::Command>& route) {
  if (!route)
    return late.reply(ResponseCode::kSystemError, Cause::kMalformedRequest, route.error().message);
  const auto data = protocol::TopicRouteData::from_json(route->body);
  if (route->code != 0 || !data) return late.reply(body_response("{}"));
  const auto queues = queues_of(asked.topic, *data, mode_of(context, asked).mode);
  if (!queues)
    return late.reply(ResponseCode::kSystemError, Cause::kRequestTooLarge, queues.error().message);
  late.reply(body_response(assign(context, asked, *queues)));
}

void on_query_assignment(RemotingContext& context, Exchange& exchange) {
  auto asked = protocol::QueryAssignmentRequest::from_json(exchange.request().body);
  if (!asked)
    return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest,
                          asked.error().message);
  const auto queue = resolve_queue(context, asked->topic);
  // NameServers have no route for a light message queue or lite topic.
  if (queue && queue->is_linked()) {
    if (auto ok = check_direct_consumer(*queue); !ok) return reply(exchange, ok.error());
    return exchange.reply(
        body_response(assign(context, *asked, {{asked->topic, context.config.broker_name, 0}})));
  }
  protocol::Command route = make_request(RequestCode::kGetRouteInfoByTopic,
                                         protocol::GetRouteHeader{.topic = asked->topic});
  context.registrar.ask(std::move(route), [&context, late = exchange.late(),
                                           asked = *std::move(asked)](const auto& answer) {
    answer_assignment(context, late, asked, answer);
  });
}

void on_set_mode(RemotingContext& context, Exchange& exchange) {
  const auto mode = protocol::SetMessageRequestMode::from_json(exchange.request().body);
  if (!mode)
    return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest,
                          mode.error().message);
  if (protocol::is_retry_topic(mode->topic)) {
    return exchange.reply(ResponseCode::kNoPermission, Cause::kReservedName,
                          "retry topic is not allowed to set mode");
  }
  const auto queue = resolve_queue(context, mode->topic);
  if (!queue) {
    return exchange.reply(ResponseCode::kTopicNotExist, Cause::kNoTopic,
                          fmt::format("topic[{}] not exist", mode->topic));
  }
  if (auto ok = check_direct_consumer(*queue); !ok) return reply(exchange, ok.error());
  if (context.storage.proposals().find_group(mode->consumer_group) == nullptr) {
    const auto admitted = context.storage.proposals().admit_request_mode();
    if (!admitted) return reply(exchange, refusal_of(admitted.error()));
  }
  if (context.messaging.groups.find_or_create(mode->consumer_group,
                                              context.access.quota_user(exchange)) == nullptr) {
    return reply(exchange,
                 context.messaging.groups.not_found(
                     mode->consumer_group, context.access.quota_user(exchange),
                     fmt::format("subscription group [{}] does not exist", mode->consumer_group)));
  }
  context.storage.proposals().put_request_mode(*mode, when_applied(reply_later(exchange)));
}

void on_all_modes(RemotingContext& context, Exchange& exchange) {
  exchange.reply(body_response(context.storage.state().request_modes().to_json()));
}

constexpr RequestTraits asks(NeedsOf needs) {
  return {.decides = Decides::kLeaderIfThereIsOne, .needs = needs};
}
constexpr NeedsOf kListsAll =
    needs::all_of<needs::every_topic<access::kList>, needs::every_group<access::kList>>;
constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kQueryAssignment, on_query_assignment, asks(needs::ask_assignment)},
    {RequestCode::kSetMessageRequestMode, on_set_mode, administration(needs::set_request_mode)},
    {RequestCode::kGetAllMessageRequestMode, on_all_modes, asks(kListsAll)},
});

}  // namespace

std::span<const Row> assignment_requests() { return kRows; }

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "cli/demo/demo_service.h"

#include <utility>

#include "client/answer.h"
#include "protocol/group_topics.h"
#include "protocol/heartbeat.h"
#include "protocol/request_fields.h"
#include "protocol/request_headers.h"

namespace gantry::cli {

using protocol::RequestCode;

DemoService::DemoService(const Context& parent, std::string group, std::string topic, Work work)
    : context_(parent.env, parent),
      group_(std::move(group)),
      topics_{std::move(topic), protocol::retry_topic(group_)},
      work_(std::move(work)) {}

Result<void> DemoService::send_heartbeat(const std::string& broker) {
  protocol::HeartbeatData data;
  data.client_id = "demo@" + group_;
  protocol::ConsumerData& consumer = data.consumers.emplace_back();
  consumer.group_name = group_;
  for (const std::string& topic : topics_) {
    protocol::SubscriptionData& subscription = consumer.subscriptions.emplace_back();
    subscription.topic = topic;
    subscription.sub_string = protocol::kSubscribeAll;
  }
  auto request = protocol::Command::request(protocol::to_int(RequestCode::kHeartBeat));
  request.body = data.to_json();
  return tell(broker, std::move(request));
}

Result<void> DemoService::consume() {
  for (const std::string& topic : topics_) {
    const auto route = context_.route(topic);
    if (!route) continue;  // not there yet, or deleted: the shop says so
    for (const client::QueueAddress& queue : client::readable_queues(topic, *route)) {
      GANTRY_TRY(consume(queue));
    }
  }
  return {};
}

Result<void> DemoService::consume(const client::QueueAddress& at) {
  client::Broker broker = context_.broker(at.address);
  // Asked each time, so that the group can be moved.
  const auto offset = broker.consumer_offset(group_, at.queue);
  if (!offset) return std::unexpected(offset.error());
  const client::PullOptions options{.group = group_, .suspend = std::chrono::milliseconds(0)};
  const auto answer = context_.connections().call(
      at.address, client::pull_request(options, at.queue, offset->value_or(0)));
  if (!answer) return std::unexpected(answer.error());
  const auto pulled = client::parse_pull_answer(*answer, "the broker");
  if (!pulled) return std::unexpected(pulled.error());
  const auto messages = client::decode_messages(answer->body);
  if (!messages) return std::unexpected(messages.error());
  for (const client::Message& message : *messages) {
    if (work_(message)) continue;
    const protocol::SendBackHeader header{
        .position = message.position, .group = group_, .delay_level = 1, .max_reconsume_times = 2};
    GANTRY_TRY(tell(at.address, make_request(RequestCode::kConsumerSendMsgBack, header)));
  }
  if (*offset == pulled->next_offset) return {};
  return broker.commit_offset(group_, at.queue, pulled->next_offset);
}

Result<void> DemoService::tell(const std::string& broker, protocol::Command request) {
  const auto answer = context_.connections().call(broker, std::move(request));
  if (!answer) return std::unexpected(answer.error());
  return client::require_success(*answer, "the broker");
}

}  // namespace gantry::cli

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

DemoService::DemoService(Context& context, const std::string& broker, Options options)
    : context_(context),
      options_(std::move(options)),
      topics_{options_.topic, protocol::retry_topic(options_.group)},
      connection_(broker, context.security()) {}

std::string DemoService::tags_of(const std::string& topic) const {
  return topic == options_.topic ? options_.tags : std::string(protocol::kSubscribeAll);
}

Result<void> DemoService::send_heartbeat() {
  protocol::HeartbeatData data;
  data.client_id = "demo@" + options_.group;
  protocol::ConsumerData& consumer = data.consumers.emplace_back();
  consumer.group_name = options_.group;
  for (const std::string& topic : topics_) {
    consumer.subscriptions.push_back(
        GANTRY_TRY(protocol::build_subscription(topic, tags_of(topic), "")));
  }
  auto request = protocol::Command::request(protocol::to_int(RequestCode::kHeartBeat));
  request.body = data.to_json();
  return tell(std::move(request));
}

Result<void> DemoService::consume() {
  ++rounds_;
  for (const std::string& topic : topics_) {
    const auto route = context_.route(topic);
    if (!route) continue;  // not created yet, or deleted; the shop reports it
    // Each queue comes first in turn, so that a quota starves none of them.
    const auto queues = client::readable_queues(topic, *route);
    for (std::size_t i = 0; i < queues.size(); ++i) {
      GANTRY_TRY(consume(queues[(rounds_ + i) % queues.size()]));
    }
  }
  return {};
}

Result<void> DemoService::consume(const client::QueueAddress& at) {
  client::Broker broker = context_.broker(at.address);
  // Fetched each time, so that a reset of the group's offset takes effect.
  const auto offset = GANTRY_TRY(broker.consumer_offset(options_.group, at.queue));
  const auto hanging = hanging_at_.find(at.queue);
  if (hanging != hanging_at_.end() && offset == hanging->second) return {};
  const client::PullOptions pull{.group = options_.group,
                                 .expression = tags_of(at.queue.topic),
                                 .suspend = std::chrono::milliseconds(0)};
  connection_.note_pull(at.queue, context_.env.clock.wall_ms());
  const auto answer =
      GANTRY_TRY(connection_.call(client::pull_request(pull, at.queue, offset.value_or(0))));
  const auto pulled = GANTRY_TRY(client::parse_pull_answer(answer, "the broker"));
  const auto messages = GANTRY_TRY(client::decode_messages(answer.body));
  std::int64_t next = pulled.next_offset;
  for (const client::Message& message : messages) {
    const Verdict verdict = options_.work ? options_.work(message) : Verdict::kDone;
    if (verdict == Verdict::kDone) continue;
    if (verdict == Verdict::kHangs) {
      next = hanging_at_[at.queue] = message.queue_offset;
      break;
    }
    const protocol::SendBackHeader header{.position = message.position,
                                          .group = options_.group,
                                          .delay_level = 1,
                                          .max_reconsume_times = 2};
    GANTRY_TRY(tell(make_request(RequestCode::kConsumerSendMsgBack, header)));
  }
  if (offset == next) return {};
  return tell(protocol::Command::request(protocol::to_int(RequestCode::kUpdateConsumerOffset))
                  .with("consumerGroup", options_.group)
                  .with("topic", at.queue.topic)
                  .with("queueId", at.queue.queue_id)
                  .with("commitOffset", next));
}

Result<void> DemoService::tell(protocol::Command request) {
  const auto answer = GANTRY_TRY(connection_.call(std::move(request)));
  return client::require_success(answer, "the broker");
}

}  // namespace gantry::cli

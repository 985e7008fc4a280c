// SPDX-License-Identifier: Apache-2.0
#include "cli/bench/replier.h"

#include <fmt/core.h>

#include <utility>

#include "base/clock.h"
#include "client/answer.h"
#include "client/message.h"
#include "client/send_request.h"
#include "net/remoting_client.h"
#include "protocol/properties.h"

namespace gantry::cli {
namespace {

using client::PullConsumer;

constexpr std::string_view kReplierGroup = "GANTRY_BENCH_REPLIER";

}  // namespace

Replier::Replier(std::chrono::milliseconds timeout, std::string askers,
                 const net::ClientSecurity& security, const std::vector<ConsumeLoad::Start>& queues)
    : timeout_(timeout),
      askers_(std::move(askers)),
      client_(std::make_unique<net::RemotingClient>(shard_, nullptr, security)),
      consumer_(std::make_unique<PullConsumer>(
          shard_, PullConsumer::Options{.pull = {}, .security = security}, events())) {
  for (const auto& start : queues) {
    addresses_[start.queue.queue.broker_name] = start.queue.address;
  }
  shard_.post([this, queues] {
    for (const auto& start : queues) consumer_->add(start.queue, start.offset);
  });
  shard_.start();
}

Replier::~Replier() {
  shard_.post([this] {
    ending_ = true;
    consumer_.reset();
    client_.reset();
  });
  shard_.stop();
  shard_.join();
}

void Replier::take_stats(LoadStats& into) {
  shard_.call([&] {
    into.merge(errors_);
    errors_ = {};
  });
}

PullConsumer::Events Replier::events() {
  PullConsumer::Events events;
  events.on_batch = [this](const client::PulledBatch& batch) {
    const auto read = client::for_each_record(
        batch.records,
        [&](const protocol::RecordView& request) { reply(request, batch.queue.broker_name); });
    if (!read) errors_.count_error(read.error().message);
    return PullConsumer::Next::kPull;
  };
  events.on_error = [this](const client::QueueAddress&, const Error& error) {
    errors_.count_error(error.message);
  };
  return events;
}

void Replier::reply(const protocol::RecordView& request, const std::string& broker) {
  using protocol::find_property;
  const auto asker = find_property(request.properties, protocol::property::kReplyToClient);
  const auto id = find_property(request.properties, kCorrelationId);
  const auto cluster = find_property(request.properties, protocol::property::kCluster);
  if (!asker || !asker->starts_with(askers_) || !id || !cluster) return;
  client::OutgoingMessage reply;
  reply.topic = fmt::format("{}_REPLY_TOPIC", *cluster);
  reply.body = request.body;
  reply.properties = {{"MSG_TYPE", "reply"},
                      {kCorrelationId, std::string(*id)},
                      {std::string(protocol::property::kReplyToClient), std::string(*asker)}};
  protocol::Command command =
      client::send_request(reply, *client::property_text(reply, *id), {reply.topic, broker, 0},
                           kReplierGroup, system_clock().wall_ms());
  command.code = protocol::to_int(protocol::RequestCode::kSendReplyMessageV2);
  const std::string& address = addresses_.at(broker);
  client_->call(address, std::move(command), timeout_,
                [this, &address](const Result<protocol::Command>& answer) {
                  if (!ending_) count(address, answer);
                });
}

void Replier::count(const std::string& address, const Result<protocol::Command>& answer) {
  const auto taken = answer ? client::require_success(*answer, "broker " + address)
                            : Result<void>(std::unexpected(answer.error()));
  if (!taken) errors_.count_error(taken.error().message);
}

}  // namespace gantry::cli

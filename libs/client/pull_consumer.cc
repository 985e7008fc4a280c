// SPDX-License-Identifier: Apache-2.0
#include "client/pull_consumer.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "client/answer.h"
#include "net/remoting_client.h"
#include "protocol/codes.h"
#include "protocol/heartbeat.h"
#include "protocol/request_headers.h"
#include "runtime/shard.h"

namespace gantry::client {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

// A broker whose empty response comes faster than this lacks long polling, and is asked less often.
constexpr milliseconds kHeldAtLeast{100};
constexpr milliseconds kNotHeldPause{200};
constexpr milliseconds kPushHeartbeatPeriod{30'000};

protocol::Command push_request(const PullOptions& options, const protocol::MessageQueue& queue,
                               std::int64_t offset) {
  constexpr std::int32_t kCommitAndSuspend = 3, kBytesMax = 256 << 10;
  const protocol::PullHeader header{
      .of = {.group = options.group, .queue = {.topic = queue.topic, .queue_id = queue.queue_id}},
      .offset = offset,
      .messages_max = options.messages_max,
      .sys_flag = kCommitAndSuspend,
      .commit_offset = offset,
      .suspend_timeout_ms = options.suspend.count(),
      .subscription = {},
      .sub_version = 0,
      .expression_type = options.expression_type,
      .bytes_max = kBytesMax,
      .broker_name = queue.broker_name};
  protocol::Command request = protocol::make_request(protocol::RequestCode::kPullMessage, header);
  request.language = protocol::Language::kJava;
  return request;
}

}  // namespace

PullConsumer::PullConsumer(runtime::Shard& shard, Options options, Events events)
    : shard_(shard),
      options_(std::move(options)),
      events_(std::move(events)),
      client_(std::make_unique<net::RemotingClient>(shard, nullptr, options_.security)) {}

PullConsumer::~PullConsumer() {
  // Destroying the client fails every pending pull. Do not report those errors.
  events_ = {};
  heartbeat_.reset();
  for (auto& [name, queue] : queues_) queue.ended = true;
  client_.reset();
}

void PullConsumer::add(const QueueAddress& queue, std::int64_t offset,
                       std::optional<std::int64_t> stop_at) {
  const auto [entry, fresh] = queues_.try_emplace(queue.queue);
  entry->second.at = queue;
  if (!fresh) return;
  entry->second.offset = offset;
  entry->second.stop_at = stop_at;
  entry->second.awaits_heartbeat = is_push();
  if (is_push()) return send_heartbeats(milliseconds(0));
  pull_later(entry->second, milliseconds(0));
}

void PullConsumer::send_heartbeats(milliseconds delay) {
  heartbeat_ = shard_.after(delay, [this] {
    protocol::ConsumerData consumer;
    consumer.group_name = options_.pull.group;
    std::map<std::string, QueueAddress> brokers;
    for (const auto& [name, queue] : queues_) {
      brokers.try_emplace(queue.at.address, queue.at);
      if (std::ranges::find(consumer.subscriptions, name.topic,
                            &protocol::SubscriptionData::topic) != consumer.subscriptions.end()) {
        continue;
      }
      auto subscription = protocol::build_subscription(name.topic, options_.pull.expression,
                                                       options_.pull.expression_type);
      if (!subscription) return on_heartbeat(queue.at, std::unexpected(subscription.error()));
      consumer.subscriptions.push_back(std::move(*subscription));
    }
    protocol::HeartbeatData data;
    data.client_id = options_.client_id;
    data.consumers.push_back(std::move(consumer));
    auto request = protocol::Command::request(protocol::to_int(protocol::RequestCode::kHeartBeat));
    request.body = data.to_json();
    for (const auto& [address, broker] : brokers) {
      client_->call(address, request, options_.answer_timeout,
                    [this, at = broker](const Result<protocol::Command>& answer) {
                      if (heartbeat_) on_heartbeat(at, answer);
                    });
    }
    send_heartbeats(kPushHeartbeatPeriod);
  });
}

void PullConsumer::on_heartbeat(const QueueAddress& broker,
                                const Result<protocol::Command>& answer) {
  const auto joined = answer ? require_success(*answer, "broker " + broker.address)
                             : Result<void>(std::unexpected(answer.error()));
  if (!joined) {
    if (events_.on_error) events_.on_error(broker, joined.error());
    return send_heartbeats(options_.retry_delay);
  }
  for (auto& [name, queue] : queues_) {
    if (queue.at.address == broker.address && std::exchange(queue.awaits_heartbeat, false)) {
      pull(queue);
    }
  }
}

void PullConsumer::resume(const protocol::MessageQueue& queue) {
  const auto found = queues_.find(queue);
  if (found == queues_.end() || found->second.ended) return;
  pull(found->second);
}

void PullConsumer::pull_later(Queue& queue, milliseconds delay) {
  queue.pause = shard_.after(delay, [this, &queue] { pull(queue); });
}

void PullConsumer::pull(Queue& queue) {
  if (end_if_done(queue)) return;
  const auto begin = std::chrono::steady_clock::now();
  const auto request = is_push() ? push_request : pull_request;
  client_->call(queue.at.address, request(options_.pull, queue.at.queue, queue.offset),
                options_.pull.suspend + options_.answer_timeout,
                [this, &queue, begin](Result<protocol::Command> answer) {
                  if (queue.ended) return;
                  const auto took = std::chrono::steady_clock::now() - begin;
                  on_answer(queue, std::move(answer),
                            std::chrono::duration_cast<microseconds>(took));
                });
}

bool PullConsumer::end_if_done(Queue& queue) {
  if (!queue.stop_at || queue.offset < *queue.stop_at) return false;
  queue.ended = true;
  if (events_.on_end) events_.on_end(queue.at.queue);
  return true;
}

void PullConsumer::on_answer(Queue& queue, Result<protocol::Command> answer, microseconds took) {
  if (answer && answer->code == protocol::to_int(protocol::ResponseCode::kGoAway)) {
    client_->leave(queue.at.address);
    pull_later(queue, took < kHeldAtLeast ? kNotHeldPause : milliseconds(0));
    return;
  }
  const std::string who = fmt::format("broker {}", queue.at.address);
  auto parsed = answer ? parse_pull_answer(*answer, who)
                       : Result<PullResponse>(std::unexpected(answer.error()));
  if (!parsed) {
    if (events_.on_error) events_.on_error(queue.at, parsed.error());
    pull_later(queue, options_.retry_delay);
    return;
  }
  if (parsed->kind != PullResponse::Kind::kFound) {
    go_on(queue, *parsed, took);
    return;
  }
  queue.offset = parsed->next_offset;
  if (events_.on_batch({queue.at.queue, std::move(answer->body), *parsed, took}) == Next::kPull) {
    pull(queue);
  }
}

void PullConsumer::go_on(Queue& queue, const PullResponse& answer, microseconds took) {
  if (answer.kind == PullResponse::Kind::kNothingNew) {
    // The messages up to `stop_at` were deleted or never existed.
    if (queue.stop_at) queue.offset = std::max(queue.offset, *queue.stop_at);
    if (took < kHeldAtLeast && !queue.stop_at) {
      pull_later(queue, kNotHeldPause);
      return;
    }
    pull(queue);
    return;
  }
  const bool moved = answer.next_offset != queue.offset;
  const bool backwards = answer.next_offset < queue.offset;
  queue.offset = answer.next_offset;
  if (queue.stop_at && backwards) queue.offset = *queue.stop_at;  // the queue was truncated
  if (moved) {
    pull(queue);
  } else {
    pull_later(queue, kNotHeldPause);
  }
}

}  // namespace gantry::client

// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/retrying_producers.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/message_id.h"
#include "protocol/properties.h"
#include "tests/sim/calls.h"

namespace gantry::simtest {
namespace {

constexpr std::string_view kRetriedTopic = "retried";
constexpr std::int64_t kNextMessageUs = 60'000, kEarlyRetryUs = 4000, kLateRetryUs = 1'500'000;
constexpr std::int64_t kRetriedSendRate = 100;

// Two neighbours have the same id, and bodies with the same CRC-32, and so the same digest.
std::string retried_body(std::size_t number) { return number % 2 == 0 ? "plumless" : "buckeroo"; }

std::string retried_id(std::size_t number) { return fmt::format("retried-{}", number / 2); }

// False: not yet.
bool has_retried_topic(storage::StoreView& storage) {
  state::Proposals& proposals = storage.proposals();
  if (storage.state().topics().find(kRetriedTopic) != nullptr) return true;
  const auto ignore = [](const Result<void>&) {};
  proposals.put_quota({protocol::QuotaKind::kTopic, std::string(kRetriedTopic), {kRetriedSendRate}},
                      ignore);
  protocol::TopicConfig topic;
  topic.topic_name = kRetriedTopic;
  topic.read_queue_nums = topic.write_queue_nums = 2;
  topic.attributes.emplace(protocol::kDedupAttribute, "true");
  proposals.put_topics({topic}, ignore);
  return false;
}

}  // namespace

void RetryingProducers::send_until(std::int64_t until_us) {
  if (cluster_.world.now_us() >= until_us) return;
  messages_.emplace_back();
  attempt(messages_.size() - 1);
  cluster_.world.at(cluster_.world.random(kNextMessageUs),
                    [this, until_us] { send_until(until_us); });
}

// Some attempts come before the previous one is committed.
void RetryingProducers::attempt(std::size_t number) {
  if (messages_[number].is_done) return;
  ask_leader(cluster_, [this, number](SimulatedBroker& broker) { serve(broker, number); });
  cluster_.world.at(cluster_.world.random(cluster_.world.one_in(3) ? kEarlyRetryUs : kLateRetryUs),
                    [this, number] { attempt(number); });
}

void RetryingProducers::serve(SimulatedBroker& broker, std::size_t number) {
  if (messages_[number].is_done || !has_retried_topic(broker.context.storage)) return;
  std::string properties;
  protocol::append_property(properties, protocol::property::kUniqKey, retried_id(number));
  const std::string body = retried_body(number);
  broker::SendRequest request;
  request.topic = kRetriedTopic;
  request.queue_id = -1;
  request.properties = properties;
  request.body = body;
  const replog::Log& log = broker.context.storage.log();
  const LogPosition end = log.end();
  const auto sent = broker.messaging.sender.send(request);
  if (!sent) {
    if (const auto& missing = sent.error().missing)
      log.fetch(missing->position, missing->size, [] {});
    if (sent.error().cause != Cause::kQuotaExceeded) return;
    ++counts_["sends refused by a quota"];
    if (log.end() != end)
      throw Violation{fmt::format("message {} was refused, and stored", number)};
    return;
  }
  const LogPosition position = protocol::decode_message_id(sent->message_ids)->position;
  if (sent->is_duplicate) ++counts_["duplicate sends"];
  messages_[number].appended.push_back(position);
  broker.messaging.appender.when_committed(
      sent->end, [this, &broker, number, position](broker::MessageAppender::Outcome outcome) {
        if (outcome == broker::MessageAppender::Outcome::kCommitted)
          acknowledge(broker, number, position);
      });
}

void RetryingProducers::acknowledge(SimulatedBroker& broker, std::size_t number,
                                    LogPosition position) {
  Message& message = messages_[number];
  if (message.is_done) return;
  if (message.acknowledged_at.value_or(position) != position) {
    throw Violation{fmt::format("message {} was acknowledged at {} and at {}", number,
                                message.acknowledged_at->v, position.v)};
  }
  message.acknowledged_at = position;
  for (const LogPosition appended : message.appended) {
    const std::string bytes =
        broker.context.storage.log().read_record_blocking(appended).value_or("");
    const auto record = protocol::decode_record(bytes);
    const bool is_there =
        record && record->body == retried_body(number) &&
        protocol::find_property(record->properties, protocol::property::kUniqKey) ==
            retried_id(number);
    if (is_there == (appended == position)) continue;
    throw Violation{
        fmt::format("message {} was acknowledged at {}, and the committed log has {} at {}", number,
                    position.v, is_there ? "it" : "no such message", appended.v)};
  }
  message.is_done = !cluster_.world.one_in(2);
}

LogPosition RetryingProducers::needed_from() const {
  LogPosition from(INT64_MAX);
  for (const Message& message : messages_) {
    if (!message.is_done && !message.appended.empty())
      from = std::min(from, std::ranges::min(message.appended));
  }
  return from;
}

void RetryingProducers::check_done() const {
  const auto open = std::ranges::count(
      messages_, false, [](const Message& m) { return m.acknowledged_at.has_value(); });
  if (open > 0) throw Violation{fmt::format("{} retried messages were never acknowledged", open)};
}

}  // namespace gantry::simtest

// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/lite_clients.h"

#include <fmt/core.h>

#include <algorithm>

#include "broker/messaging/pop/pop_service.h"
#include "protocol/lite.h"
#include "protocol/message_id.h"
#include "protocol/properties.h"
#include "tests/sim/calls.h"
#include "tests/sim/ledger.h"
#include "tests/sim/time_units.h"

namespace gantry::simtest {
namespace {

constexpr std::string_view kChatTopic = "chats";
constexpr std::string_view kAgentGroup = "agents";
constexpr std::int64_t kAgentInvisibleMs = 2000;
constexpr std::int64_t kAgentPollMs = 500;
constexpr std::int64_t kAgentPauseUs = 300 * kMs;  // at most, between two requests
constexpr std::uint64_t kFirstAgentSession = 2'000'000;

std::string name_of_client(std::size_t client) { return fmt::format("agent-{}", client); }
std::string name_of_lite(std::size_t lite) { return fmt::format("chat-{}", lite); }

}  // namespace

void LiteClients::begin(std::int64_t until_us) {
  until_us_ = until_us;
  make_topic();
  send();
  for (std::size_t client = 0; client < kClients; ++client) turn(client);
}

// As soon as all members know about lite topics.
void LiteClients::make_topic() {
  if (made_) return;
  ask_leader(cluster_, [this](SimulatedBroker& broker) {
    state::Proposals& proposals = broker.context.storage.proposals();
    protocol::TopicConfig topic;
    topic.topic_name = kChatTopic;
    topic.read_queue_nums = topic.write_queue_nums = 2;
    topic.attributes["message.type"] = "LITE";
    proposals.put_topics({topic}, [](const Result<void>&) {});
    protocol::SubscriptionGroupConfig group;
    group.group_name = kAgentGroup;
    group.attributes["lite.bind.topic"] = kChatTopic;
    proposals.put_groups({group}, [this](const Result<void>& done) {
      if (done) reply(cluster_, [this] { made_ = true; });
    });
  });
  cluster_.world.at(kAgentPauseUs, [this] { make_topic(); });
}

void LiteClients::send() {
  if (cluster_.world.now_us() >= until_us_) return;
  cluster_.world.at(cluster_.world.random(kAgentPauseUs / 2), [this] { send(); });
  if (!made_) return;
  const std::size_t number = messages_.size();
  messages_.emplace_back();
  std::string properties;
  protocol::append_property(properties, protocol::property::kLiteTopic,
                            name_of_lite(static_cast<std::size_t>(cluster_.world.random(kLites))));
  if (cluster_.world.one_in(8)) {
    protocol::append_property(properties, protocol::property::kDelay, "1");
  }
  // The broker would choose a random one, and the sizes of segments would differ between runs.
  if (cluster_.options.tiered) {
    protocol::append_property(properties, protocol::property::kUniqKey, std::to_string(number));
  }
  ask_leader(cluster_, [this, number, properties](SimulatedBroker& broker) {
    const std::string body = Ledger::body(number);
    broker::SendRequest request;
    request.producer_group = kAgentGroup;
    request.topic = kChatTopic;
    request.queue_id = -1;
    request.properties = properties;
    request.body = body;
    const auto sent = broker.messaging.sender.send(request);
    if (!sent) return;
    messages_[number].position = protocol::decode_message_id(sent->message_ids)->position;
    broker.messaging.appender.when_committed(
        sent->end, [this, number](broker::MessageAppender::Outcome outcome) {
          if (outcome != broker::MessageAppender::Outcome::kCommitted) return;
          messages_[number].acknowledged = true;
        });
  });
}

void LiteClients::turn(std::size_t client) {
  if (!wrong_.empty()) throw Violation{wrong_};
  cluster_.world.at(cluster_.world.random(kAgentPauseUs), [this, client] { turn(client); });
  if (!made_) return;
  ask_leader(cluster_, [this, client](SimulatedBroker& broker) {
    subscribed_[client] ? take(broker, client) : subscribe(broker, client);
  });
}

void LiteClients::subscribe(SimulatedBroker& broker, std::size_t client) {
  protocol::LiteSubscription wanted{.action = protocol::LiteAction::kAdd,
                                    .client_id = name_of_client(client),
                                    .group = std::string(kAgentGroup),
                                    .topic = std::string(kChatTopic),
                                    .lites = {},
                                    .offset = {}};
  for (std::size_t lite = client; lite < kLites; lite += kClients) {
    wanted.lites.push_back(name_of_lite(lite));
  }
  broker.messaging.lite_subscribing.change(
      {wanted}, nullptr, {}, [this, client](const broker::Verdict& verdict) {
        if (verdict) reply(cluster_, [this, client] { subscribed_[client] = true; });
      });
}

void LiteClients::take(SimulatedBroker& broker, std::size_t client) {
  broker::PopRequest request;
  request.group = kAgentGroup;
  request.topic = kChatTopic;
  request.messages_max = static_cast<std::uint32_t>(1 + cluster_.world.random(8));
  request.invisible_ms = kAgentInvisibleMs;
  request.poll_ms = kAgentPollMs;
  request.in_order = true;
  request.session = kFirstAgentSession + ++sessions_;
  request.lite_consumer = name_of_client(client);
  const auto popped = [this](const broker::PopResponse& answer) {
    if (answer.batch == nullptr) return true;
    if (cluster_.world.one_in(30)) return false;  // the client has gone
    std::vector<Taken> all;
    std::string_view records = answer.batch->records;
    for (const broker::PoppedQueue& queue : answer.batch->queues) {
      for (const broker::PoppedMessage& message : queue.messages) {
        const auto record = protocol::decode_record(records);
        records.remove_prefix(message.bytes);
        note(queue.of, *record, queue.take.now_ms);
        all.push_back(
            {queue.of, {message.offset, answer.batch->popped_ms}, Ledger::number(*record)});
      }
    }
    reply(cluster_, [this, all] { acknowledge(all); });
    return true;
  };
  // A refusal is like no answer.
  (void)broker.messaging.pops.pop(std::move(request), {}, {}, popped);
}

void LiteClients::note(const state::QueueKey& of, const protocol::RecordView& record,
                       std::int64_t now_ms) {
  const std::size_t number = Ledger::number(record);
  Message& message = messages_[number];
  if (message.finished_ms >= 0 && now_ms > message.finished_ms) {
    wrong_ = fmt::format("message {} of {} came again after its acknowledgement", number, of.topic);
  }
  if (message.got) {
    ++counts_["lite message taken again"];
    return;
  }
  message.got = true;
  ++counts_["lite message taken"];
  LogPosition& newest = newest_[of.topic];
  if (record.position < newest) {
    wrong_ = fmt::format("message {} of {} came behind a later one", number, of.topic);
  }
  newest = record.position;
}

void LiteClients::acknowledge(const std::vector<Taken>& taken) {
  for (const Taken& one : taken) {
    if (cluster_.world.now_us() < until_us_ && cluster_.world.one_in(10)) continue;
    ask_leader(cluster_, [this, one](SimulatedBroker& broker) { finish(broker, one); });
  }
}

// A broker also says yes when the message has been given out again by now: its state tells.
void LiteClients::finish(SimulatedBroker& broker, const Taken& taken) {
  broker.messaging.pops.ack(
      {{taken.of, {taken.delivery}}}, [this, &broker, taken](const broker::Verdict& verdict) {
        storage::StoreView& storage = broker.context.storage;
        if (!verdict || !storage.leading()) return;
        const auto* const window = storage.state().pops().find(kAgentGroup, taken.of.topic, 0);
        if (window != nullptr && window->find(taken.delivery.offset) != nullptr) return;
        std::int64_t& finished_ms = messages_[taken.number].finished_ms;
        if (finished_ms < 0) finished_ms = storage.store_time().passed_ms();
      });
}

LogPosition LiteClients::needed_from() const {
  LogPosition needed(INT64_MAX);
  for (const Message& message : messages_) {
    if (message.finished_ms >= 0 || message.position.v < 0) continue;
    needed = std::min(needed, message.position);
  }
  return needed;
}

void LiteClients::check_done() {
  if (!wrong_.empty()) throw Violation{wrong_};
  for (std::size_t number = 0; number < messages_.size(); ++number) {
    if (!messages_[number].acknowledged || messages_[number].got) continue;
    throw Violation{
        fmt::format("message {} of a lite topic was acknowledged, and nobody got it", number)};
  }
  Node* const leader = cluster_.leader();
  if (leader == nullptr) throw Violation{"healed, but consumers of lite topics find no leader"};
  const state::StateMachine& state = leader->storage().state();
  const auto* const lites = state.lites().of(kChatTopic);
  if (lites == nullptr) return;
  for (const auto& [name, lite] : *lites) {
    const auto committed =
        state.offsets().committed(kAgentGroup, protocol::lite_queue(kChatTopic, name), 0);
    if (committed == lite.end()) continue;
    throw Violation{fmt::format("lite topic {} is finished up to {}, and it ends at {}", name,
                                committed.value_or(QueueOffset(-1)).v, lite.end().v)};
  }
}

}  // namespace gantry::simtest

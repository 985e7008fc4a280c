// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/consumers.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "broker/messaging/offset/consumer_offsets.h"
#include "broker/messaging/queue/stored_record.h"
#include "state/name_rules.h"
#include "tests/sim/calls.h"
#include "tests/sim/expected_queues.h"
#include "tests/sim/time_units.h"

namespace gantry::simtest {
namespace {

using protocol::ResponseCode;

constexpr std::string_view kGroup = "consumers";
constexpr int kClients = 3;
constexpr std::int64_t kTickUs = 500 * kMs;
constexpr std::int64_t kHeldMs = 1000;
constexpr std::int64_t kAnswerUs = 3000 * kMs;      // later ones count as lost
constexpr std::int64_t kStayUs = 6000 * kMs;        // at most, online or away
constexpr std::int64_t kRetryDelayUs = 3000 * kMs;  // of the first retry, with the levels here

std::vector<Queue> all_queues() {
  std::vector<Queue> queues{{state::retry_topic(kGroup), 0}};
  for (std::int32_t id = 0; id < kClientQueues; ++id) {
    queues.push_back({std::string(kClientTopic), id});
  }
  return queues;
}

protocol::HeartbeatData heartbeat_of(const std::string& client_id) {
  protocol::ConsumerData consumer;
  consumer.group_name = kGroup;
  consumer.consume_from_where = protocol::ConsumeFromWhere::kFirstOffset;
  for (const std::string& topic : {std::string(kClientTopic), state::retry_topic(kGroup)}) {
    protocol::SubscriptionData all;
    all.topic = topic;
    all.sub_string = protocol::kSubscribeAll;
    all.sub_version = 1;
    consumer.subscriptions.push_back(all);
  }
  return {.client_id = client_id,
          .producer_groups = {std::string(kProducers)},
          .consumers = {consumer}};
}

}  // namespace

// The connection of a client to one process of a member.
class Consumers::Session final : public broker::ClientSession {
 public:
  Session(Consumers& owner, int client) : owner_(owner), client_(client) {}
  bool is_open() const override { return open_; }
  void close(std::string_view /*why*/) override { open_ = false; }
  void tell_members_changed(std::string_view /*group*/) override {
    reply(owner_.cluster_, [&owner = owner_, client = client_] { owner.divide(client); });
  }
  void tell_offsets_reset(const broker::OffsetReset& /*reset*/) override {}
  void tell_lite_taken(const std::string& /*group*/, const std::string& /*client*/,
                       const std::string& /*lite*/) override {}
  void ask_outcome(const protocol::RecordView& half, std::int32_t /*checks*/) override {
    owner_.producers_.answer_check(half);
  }
  void hand_reply(const broker::SendRequest& /*reply*/, std::string_view /*properties*/,
                  std::move_only_function<void(Result<void>)> /*done*/) override {}
  void ask_for_tool(protocol::Command /*question*/, WhenAnswered /*done*/) override {}
  void ask_report(const std::string& /*group*/, const std::string& /*client*/,
                  WhenReported done) override {
    done(make_error(ErrorCode::kUnavailable, "a simulated client does not report"));
  }

 private:
  Consumers& owner_;
  const int client_;
  bool open_ = true;
};

void Consumers::begin(std::int64_t steady_from_us) {
  steady_from_us_ = steady_from_us;
  clients_.resize(kClients);
  for (int client = 0; client < kClients; ++client) tick(client);
  come_and_go();
}

bool Consumers::steady() const { return cluster_.world.now_us() >= steady_from_us_; }

void Consumers::come_and_go() {
  if (steady()) {
    for (Client& client : clients_) client.online = true;
    return;
  }
  const int client = static_cast<int>(cluster_.world.random(kClients));
  Client& state = clients_[static_cast<std::size_t>(client)];
  if (state.online) go(client);
  state.online = !state.online;
  cluster_.world.at(cluster_.world.random(kStayUs), [this] { come_and_go(); });
}

// Brokers see its connections end. What it had processed since its last commit comes again.
void Consumers::go(int client) {
  clients_[static_cast<std::size_t>(client)].claims.clear();
  for (const auto& node : cluster_.nodes()) {
    ask(cluster_, *node, [client](SimulatedBroker& broker) {
      const auto session = broker.sessions.extract(client);
      if (session.empty()) return;
      session.mapped().session->close("the client has gone");
      broker.lifecycle.session_ended(session.mapped().id);
    });
  }
}

void Consumers::tick(int client) {
  if (clients_[static_cast<std::size_t>(client)].online) {
    for (const auto& node : cluster_.nodes()) {
      ask(cluster_, *node, [this, client](SimulatedBroker& broker) { heartbeat(client, broker); });
    }
    commit(client);
    divide(client);
  }
  cluster_.world.at(kTickUs, [this, client] { tick(client); });
}

void Consumers::heartbeat(int client, SimulatedBroker& broker) {
  if (!clients_[static_cast<std::size_t>(client)].online) return;
  SimulatedBroker::Session& session = broker.sessions[client];
  if (!session.session) {
    session = {std::make_shared<Session>(*this, client), ++sessions_};
  }
  broker::ClientChannel channel;
  channel.session = session.session;
  channel.id = session.id;
  channel.client_id = name(client);
  channel.address = "127.0.0.1:1";
  // If it is refused, the next one follows.
  (void)broker.messaging.clients.take_heartbeat(std::move(channel), {}, heartbeat_of(name(client)),
                                                [](bool) {});
}

// Queues belong to the clients that the leader knows, in turn.
void Consumers::divide(int client) {
  ask_leader(cluster_, [this, client](SimulatedBroker& broker) {
    const broker::ConsumerGroup* const group = broker.messaging.clients.consumers(kGroup);
    if (group == nullptr) return;
    reply(cluster_, [this, client, online = group->client_ids()] { take_share(client, online); });
  });
}

void Consumers::take_share(int client, const std::vector<std::string>& online) {
  Client& state = clients_[static_cast<std::size_t>(client)];
  const auto self = std::ranges::find(online, name(client));
  if (!state.online || self == online.end()) return;
  std::size_t turn = 0;
  for (const Queue& queue : all_queues()) {
    const bool mine = static_cast<std::size_t>(self - online.begin()) == turn++ % online.size();
    if (!mine) {
      state.claims.erase(queue);
    } else if (!state.claims.contains(queue)) {
      find_offset(client, queue);
    }
  }
}

Consumers::Claim* Consumers::find(const Ticket& ticket) {
  auto& claims = clients_[static_cast<std::size_t>(ticket.client)].claims;
  const auto claim = claims.find(ticket.queue);
  return claim != claims.end() && claim->second.request == ticket.request ? &claim->second
                                                                          : nullptr;
}

Consumers::Ticket Consumers::ticket(int client, const Queue& queue,
                                    void (Consumers::*again)(int, const Queue&)) {
  Claim& claim = clients_[static_cast<std::size_t>(client)].claims[queue];
  claim.request = ++requests_;
  const Ticket ticket{client, queue, claim.request};
  cluster_.world.at(kAnswerUs, [this, ticket, again] {
    if (find(ticket) != nullptr) (this->*again)(ticket.client, ticket.queue);
  });
  return ticket;
}

// As stock clients persist their offsets: all of them, now and then, without looking at the answer.
void Consumers::commit(int client) {
  for (const auto& [queue, claim] : clients_[static_cast<std::size_t>(client)].claims) {
    if (!claim.known) continue;
    ask_leader(cluster_, [at = queue, next = claim.next](SimulatedBroker& broker) {
      (void)broker.messaging.offsets.commit({kGroup, at.topic, at.id}, next, {}, /*one_way=*/false);
    });
  }
}

void Consumers::find_offset(int client, const Queue& queue) {
  const Ticket ticket = this->ticket(client, queue, &Consumers::find_offset);
  ask_leader(cluster_, [this, ticket](SimulatedBroker& broker) {
    broker::look_up_messages(broker.context, [this, ticket, &broker](auto& lookup) {
      if (lookup.failure()) return;
      const auto& [topic, id] = ticket.queue;
      const auto found = broker.messaging.offsets.find(lookup, {kGroup, topic, id}, true);
      if (!lookup.complete()) return;
      if (!found && found.error().code != ResponseCode::kQueryNotFound) return;
      // Without an offset it begins with the first message.
      reply(cluster_, [this, ticket, next = found.value_or(QueueOffset(0))] {
        Claim* const claim = find(ticket);
        if (claim == nullptr) return;
        claim->next = next;
        claim->known = true;
        pull(ticket.client, ticket.queue);
      });
    });
  });
}

class OnPulled final : public broker::PullReceiver {
 public:
  using Take = std::function<void(const broker::PullResult&)>;
  explicit OnPulled(Take take) : take_(std::move(take)) {}

  bool respond(const broker::PullRequest& /*request*/,
               const broker::PullResponse& response) override {
    if (response.failure == nullptr)
      take_(response.result != nullptr ? *response.result : broker::PullResult());
    return true;
  }

 private:
  Take take_;
};

// From the leader, or from any member, which may be behind.
void Consumers::pull(int client, const Queue& queue) {
  const Ticket ticket = this->ticket(client, queue, &Consumers::pull);
  const auto request = [this, ticket, next = find(ticket)->next](SimulatedBroker& broker) {
    const auto session = broker.sessions.find(ticket.client);
    if (session == broker.sessions.end()) return;
    broker::HeldPull pull = broker.messaging.pulls.begin_pull(
        {session->second.id, kGroup, ticket.queue.topic, ticket.queue.id});
    pull->subscribe({.sys_flag = broker::PullRequest::kFlagSuspend, .version = 1});
    pull->request.offset = next;
    pull->request.max_messages = 32;
    pull->request.suspend_timeout_ms = kHeldMs;
    pull->receiver = std::make_unique<OnPulled>([this, ticket](const broker::PullResult& result) {
      const auto batch = std::make_shared<Batch>(
          Batch{std::string(result.records), 0, result.min, result.next_begin});
      reply(cluster_, [this, ticket, batch] { process(ticket, batch); });
    });
    // A refusal is like no answer: the client pulls again when the time for it is over.
    (void)broker.messaging.pulls.pull(std::move(pull));
  };
  Node& any = cluster_.node(
      static_cast<int>(cluster_.world.random(static_cast<std::int64_t>(cluster_.nodes().size()))));
  // In the end no route names a machine that was taken away. After a fork, which only the tiered
  // scenario records, a removed member would keep sending consumers back to its stale offsets.
  Node* const leader = cluster_.leader();
  const bool is_removed =
      cluster_.options.tiered && leader != nullptr &&
      leader->storage().replica().core().membership().find(any.uuid()) == nullptr;
  if (cluster_.world.one_in(5) && ((any.up() && !is_removed) || !steady())) {
    ask(cluster_, any, request);
  } else {
    ask_leader(cluster_, request);
  }
}

// As any member knows that has the queue up to there.
bool Consumers::is_empty(const Queue& queue, QueueOffset at) {
  for (const auto& node : cluster_.nodes()) {
    if (!node->up()) continue;
    index::ConsumeQueue* const stored = node->storage().queues().find(queue.topic, queue.id);
    if (stored == nullptr || at < stored->min() || at >= stored->max()) continue;
    const auto entry = stored->at(at);
    return entry && entry->blank();
  }
  return cluster_.options.tiered &&
         !ExpectedQueues(cluster_.committed_log()).has_message(queue.topic, queue.id, at);
}

void Consumers::process(const Ticket& ticket, const std::shared_ptr<Batch>& batch) {
  Claim* const claim = find(ticket);
  if (claim == nullptr) return;
  while (batch->at < batch->records.size()) {
    const auto record = protocol::decode_record(std::string_view(batch->records).substr(batch->at));
    if (!record) throw Violation{"a consumer got a damaged record: " + record.error().message};
    ledger_.seen(ticket.queue, *record, batch->min,
                 [&](QueueOffset at) { return is_empty(ticket.queue, at); });
    const std::size_t number = Ledger::number(*record);
    if (!ledger_.was_given_back(number) && cluster_.world.one_in(20)) {
      return give_back(ticket, batch, *record);
    }
    ledger_.consumed(number);
    batch->at += record->total_size;
  }
  claim->next = batch->next;
  pull(ticket.client, ticket.queue);
}

// It stays with the client until the broker has it: without an answer, it asks for the queue again
// from where it was.
void Consumers::give_back(const Ticket& ticket, const std::shared_ptr<Batch>& batch,
                          const protocol::RecordView& record) {
  const std::size_t number = Ledger::number(record);
  find(ticket)->next = record.queue_offset;
  const Ticket back = this->ticket(ticket.client, ticket.queue, &Consumers::pull);
  const std::size_t after = batch->at + record.total_size;
  ask_leader(cluster_, [this, back, batch, after, number,
                        position = record.position](SimulatedBroker& broker) {
    ledger_.given_back(number, kRetryDelayUs);
    broker.messaging.retries.take({.group = std::string(kGroup), .position = position},
                                  [this, back, batch, after](const broker::Verdict& verdict) {
                                    if (!verdict) return;
                                    reply(cluster_, [this, back, batch, after] {
                                      batch->at = after;
                                      process(back, batch);
                                    });
                                  });
  });
}

void Consumers::check_done() {
  Node* const leader = cluster_.leader();
  if (leader == nullptr) throw Violation{"healed, but consumers find no leader"};
  if (ledger_.read_up_to().empty()) throw Violation{"healed, but nothing was consumed"};
  for (const auto& [queue, next] : ledger_.read_up_to()) {
    storage::Storage& storage = leader->storage();
    const index::ConsumeQueue* const stored = storage.queues().find(queue.topic, queue.id);
    const auto committed = storage.state().offsets().committed(kGroup, queue.topic, queue.id);
    if (stored != nullptr && next == stored->max() && committed == next) continue;
    throw Violation{
        fmt::format("consumers have read {}/{} up to {} and committed {}, and it ends at {}",
                    queue.topic, queue.id, next.v, committed.value_or(QueueOffset(-1)).v,
                    stored == nullptr ? -1 : stored->max().v)};
  }
}

}  // namespace gantry::simtest

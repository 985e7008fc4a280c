// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/takers.h"

#include <fmt/core.h>

#include <algorithm>

#include "broker/messaging/pop/pop_service.h"
#include "tests/sim/calls.h"
#include "tests/sim/producers.h"
#include "tests/sim/time_units.h"

namespace gantry::simtest {
namespace {

constexpr std::string_view kTakerGroup = "takers";
constexpr int kTakers = 3;
constexpr std::int64_t kInvisibleMs = 2000;
constexpr std::int64_t kPollMs = 500;
constexpr std::int64_t kTakerPauseUs = 300 * kMs;  // at most, between two requests
constexpr std::uint64_t kFirstSession = 1'000'000;

state::QueueKey key_of(std::int32_t queue_id) {
  return {std::string(kTakerGroup), std::string(kClientTopic), queue_id};
}

}  // namespace

void Takers::begin(std::int64_t careful_from_us) {
  careful_from_us_ = careful_from_us;
  for (int client = 0; client < kTakers; ++client) take(client);
}

void Takers::take(int client) {
  if (!wrong_.empty()) throw Violation{wrong_};
  ask_leader(cluster_, [this](SimulatedBroker& broker) {
    broker::PopRequest request;
    request.group = kTakerGroup;
    request.topic = kClientTopic;
    request.messages_max = static_cast<std::uint32_t>(1 + cluster_.world.random(8));
    request.invisible_ms = kInvisibleMs;
    request.poll_ms = kPollMs;
    request.session = kFirstSession + ++sessions_;
    const auto popped = [this](const broker::PopResponse& answer) {
      if (answer.batch == nullptr) return true;
      const bool is_there = !cluster_.world.one_in(30);
      std::vector<Taken> taken;
      for (const broker::PoppedQueue& queue : answer.batch->queues) {
        for (const broker::PoppedMessage& message : queue.messages) {
          const Place place{queue.of.queue_id, message.offset};
          note(place, {queue.take.now_ms, is_there ? queue.take.visible_ms : queue.take.now_ms});
          taken.push_back({place, answer.batch->popped_ms});
        }
      }
      if (is_there) reply(cluster_, [this, taken] { acknowledge(taken); });
      return is_there;
    };
    // A refusal is like no answer.
    (void)broker.messaging.pops.pop(std::move(request), {}, {}, popped);
  });
  cluster_.world.at(cluster_.world.random(kTakerPauseUs), [this, client] { take(client); });
}

// Answers of a leader that was slow may come behind those of the next one.
void Takers::note(const Place& place, const Held& held) {
  got_.insert(place);
  const auto finished = finished_ms_.find(place);
  if (finished != finished_ms_.end() && held.from_ms > finished->second) {
    wrong_ = fmt::format("message {} of queue {} came again after its acknowledgement",
                         place.second.v, place.first);
  }
  const auto [last, is_first] = held_.try_emplace(place, held);
  if (is_first || held.from_ms < last->second.from_ms) return;
  ++counts_["message taken again"];
  if (held.from_ms < last->second.until_ms) {
    wrong_ = fmt::format("message {} of queue {} was given to a second consumer {} ms too early",
                         place.second.v, place.first, last->second.until_ms - held.from_ms);
  }
  last->second = held;
}

void Takers::acknowledge(const std::vector<Taken>& taken) {
  for (const Taken& one : taken) {
    if (cluster_.world.now_us() < careful_from_us_ && cluster_.world.one_in(10)) continue;
    ask_leader(cluster_, [this, one](SimulatedBroker& broker) { finish(broker, one); });
  }
}

// A broker also says yes when somebody else has the message by now: its state tells.
void Takers::finish(SimulatedBroker& broker, const Taken& taken) {
  const auto& [queue_id, offset] = taken.place;
  broker.messaging.pops.ack(
      {{key_of(queue_id), {{offset, taken.popped_ms}}}},
      [this, &broker, taken](const broker::Verdict& verdict) {
        if (!verdict) return;
        storage::StoreView& storage = broker.context.storage;
        if (!storage.leading()) return;
        const auto& [id, at] = taken.place;
        const auto* const window = storage.state().pops().find(kTakerGroup, kClientTopic, id);
        if (window != nullptr && window->find(at) != nullptr) return;
        finished_ms_.try_emplace(taken.place, storage.store_time().passed_ms());
      });
}

LogPosition Takers::needed_from() const {
  LogPosition needed(INT64_MAX);
  Node* const leader = cluster_.leader();
  if (leader == nullptr) return LogPosition(0);
  for (std::int32_t id = 0; id < kClientQueues; ++id) {
    index::ConsumeQueue* const queue = leader->storage().queues().find(kClientTopic, id);
    if (queue == nullptr) continue;
    const auto committed =
        leader->storage().state().offsets().committed(kTakerGroup, kClientTopic, id);
    const auto entry = queue->at(std::max(queue->min(), committed.value_or(QueueOffset(0))));
    if (entry) needed = std::min(needed, entry->blank() ? LogPosition(0) : entry->position);
  }
  return needed;
}

void Takers::check_done() {
  if (!wrong_.empty()) throw Violation{wrong_};
  Node* const leader = cluster_.leader();
  if (leader == nullptr) throw Violation{"healed, but takers find no leader"};
  for (std::int32_t id = 0; id < kClientQueues; ++id) {
    index::ConsumeQueue* const queue = leader->storage().queues().find(kClientTopic, id);
    if (queue == nullptr) continue;
    const auto committed =
        leader->storage().state().offsets().committed(kTakerGroup, kClientTopic, id);
    if (committed != queue->max()) {
      throw Violation{fmt::format("takers have finished queue {} up to {}, and it ends at {}", id,
                                  committed.value_or(QueueOffset(-1)).v, queue->max().v)};
    }
    for (QueueOffset at = queue->min(); at < queue->max(); ++at) {
      const auto entry = queue->at(at);
      if (!entry || entry->blank() || got_.contains({id, at})) continue;
      throw Violation{fmt::format("no taker has got message {} of queue {}", at.v, id)};
    }
  }
}

}  // namespace gantry::simtest

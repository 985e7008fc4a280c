// SPDX-License-Identifier: Apache-2.0
#include "broker/pop/pop_leftovers.h"

#include <limits>
#include <utility>

#include "broker/client/client_manager.h"
#include "broker/pop/pop_service.h"
#include "broker/send/message_returns.h"
#include "log/log.h"
#include "protocol/group_topics.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("pop");
constexpr std::chrono::seconds kPeriod{10};
constexpr std::size_t kMovesAtOnce = 64;
constexpr std::int64_t kAnySpan = std::numeric_limits<std::int64_t>::max();
constexpr std::int32_t kFirstLevel = 1;  // as soon as a retry can be

// Consumers that can pull as well read the group's retry topic by themselves.
bool reads_retry_topic(const BrokerContext& context, const std::string& group) {
  const std::string topic = protocol::retry_topic(group);
  const auto* const config = context.storage.proposals().find_group(group);
  if (config != nullptr && config->retry_queue_nums <= 0) return false;
  const ConsumerGroup* const online = context.clients->consumers(group);
  if (online != nullptr && online->subscription(topic) != nullptr) return true;
  const auto* const known = context.storage.state().subscriptions().find(group);
  return known != nullptr && known->find(topic) != nullptr;
}

// The topic for which POP has made the retry topic; otherwise the topic itself.
std::string_view popped_topic(std::string_view topic, std::string_view group) {
  const std::string own = protocol::retry_topic(group);
  const bool is_retry = topic.size() > own.size() + 1 && topic.starts_with(own) &&
                        (topic[own.size()] == '_' || topic[own.size()] == '+');
  return is_retry ? topic.substr(own.size() + 1) : topic;
}

}  // namespace

PopLeftovers::PopLeftovers(BrokerContext& context)
    : context_(context), timer_(context.loop.every(kPeriod, [this] { move_far_behind(); })) {}

template <class Visit>
void PopLeftovers::visit_old(LogPosition limit, std::int64_t span, Visit&& visit) const {
  bool go_on = true;
  const auto visit_window = [&](const state::QueueKey& of, const state::PopWindow& window) {
    store::ConsumeQueue* const queue = context_.storage.queues().find(of.topic, of.queue_id);
    if (queue == nullptr) return;
    for (const auto& [offset, lease] : window.leases()) {
      const bool far_behind = window.next() - offset > span;
      if (!go_on || (!far_behind && limit == LogPosition(0))) return;
      const auto entry = queue->at(offset);
      if (!entry || entry->blank()) continue;
      if (!far_behind && entry->position >= limit) return;
      go_on = visit(Leftover{of, offset, entry->position});
    }
  };
  context_.storage.state().pops().tree().for_each(
      [&](const std::string& group, const std::string& topic, const auto& queues) {
        for (const auto& [id, window] : queues) visit_window({group, topic, id}, window);
      });
}

std::vector<PopLeftovers::Leftover> PopLeftovers::some_old(LogPosition limit,
                                                           std::int64_t span) const {
  std::vector<Leftover> some;
  visit_old(limit, span, [&](Leftover leftover) {
    some.push_back(std::move(leftover));
    return some.size() < kMovesAtOnce;
  });
  return some;
}

std::optional<LogPosition> PopLeftovers::needed_before(LogPosition limit) const {
  std::optional<LogPosition> oldest;
  visit_old(limit, kAnySpan, [&](const Leftover& leftover) {
    if (!oldest || leftover.position < *oldest) oldest = leftover.position;
    return true;
  });
  return oldest;
}

void PopLeftovers::make_way(LogPosition limit, std::move_only_function<void()> done) {
  std::vector<Leftover> some = some_old(limit, kAnySpan);
  if (some.empty() || !context_.storage.leading()) return done();
  move(std::move(some), [this, limit, done = std::move(done)](bool moved) mutable {
    if (!moved) return done();
    make_way(limit, std::move(done));
  });
}

void PopLeftovers::move_far_behind() {
  if (moving_ || !context_.storage.leading()) return;
  std::vector<Leftover> some = some_old(LogPosition(0), kSpanMax);
  if (some.empty()) return;
  moving_ = true;
  move(std::move(some), [this](bool /*moved*/) { moving_ = false; });
}

// One after the other, in their order.
void PopLeftovers::move(std::vector<Leftover> left, std::move_only_function<void(bool)> done) {
  if (left.empty()) return done(true);
  const Leftover one = std::move(left.front());
  left.erase(left.begin());
  GivenBack message{.group = one.of.group,
                    .position = one.position,
                    .delay_level = kFirstLevel,
                    .max_reconsume_times = std::numeric_limits<std::int32_t>::max(),
                    .must_move = true};
  const std::string_view topic = popped_topic(one.of.topic, one.of.group);
  if (!reads_retry_topic(context_, one.of.group) && !protocol::is_retry_topic(topic)) {
    message.popped_topic = topic;
  }
  context_.returns->take(
      std::move(message),
      lifetime_.guard([this, one, left = std::move(left),
                       done = std::move(done)](const std::optional<Refusal>& refusal) mutable {
        if (!refusal) return finish(one, std::move(left), std::move(done));
        static RateLimit limit(10000);
        kLog.warn(limit, "a message that {} does not acknowledge stays in {}: {}", one.of.group,
                  one.of.topic, refusal->remark);
        done(false);
      }));
}

const state::PopLease* PopLeftovers::lease_of(const Leftover& leftover) const {
  const auto& [group, topic, queue_id] = leftover.of;
  const auto* const window = context_.storage.state().pops().find(group, topic, queue_id);
  return window == nullptr ? nullptr : window->find(leftover.offset);
}

// Whoever has it by now. If it is taken yet again meanwhile, it stays until the next round: trying
// at once could write copies of it for ever.
void PopLeftovers::finish(const Leftover& moved, std::vector<Leftover> left,
                          std::move_only_function<void(bool)> done) {
  const state::PopLease* const lease = lease_of(moved);
  if (lease == nullptr) return move(std::move(left), std::move(done));
  context_.pops->finish(
      {{moved.of, {{moved.offset, lease->popped_ms}}}},
      lifetime_.guard([this, moved, left = std::move(left),
                       done = std::move(done)](const std::optional<Refusal>& refusal) mutable {
        if (refusal || lease_of(moved) != nullptr) return done(false);
        move(std::move(left), std::move(done));
      }));
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/pop_leftovers.h"

#include <limits>
#include <utility>

#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/pop/pop_service.h"
#include "broker/messaging/send/message_returns.h"
#include "logging/log.h"
#include "protocol/group_topics.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("pop");
constexpr std::chrono::seconds kStaleLeasePeriod{10};
constexpr std::size_t kLeaseMovesAtOnce = 64;
constexpr std::int64_t kAnySpan = std::numeric_limits<std::int64_t>::max();
constexpr std::int32_t kFirstLevel = 1;  // as soon as a retry can be

// Consumers that can pull as well read the group's retry topic by themselves.
bool reads_retry_topic(const MessagingContext& context, const std::string& group) {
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

PopLeftovers::PopLeftovers(MessagingContext& context)
    : context_(context),
      timer_(context.loop.every(kStaleLeasePeriod, [this] { move_far_behind(); })) {}

template <class Visit>
void PopLeftovers::visit_old(LogPosition limit, std::int64_t span,
                             const std::set<std::string>& but_groups, Visit&& visit) const {
  bool go_on = true;
  const std::int64_t now_us = context_.clock.steady_us();
  const std::int64_t passed_ms = context_.storage.store_time().passed_ms();
  const auto visit_window = [&](const state::QueueKey& of, const state::PopWindow& window) {
    index::ConsumeQueue* const queue = context_.storage.queues().find(of.topic, of.queue_id);
    if (queue == nullptr) return;
    const QueueOffset overdue =
        span == kAnySpan ? QueueOffset(0) : context_.pops->ages().overdue_before(of, now_us);
    // Nobody reads a queue that its topic has lost, so its messages would not come back.
    const auto* const topic = context_.storage.proposals().find_topic(of.topic);
    const bool is_lost_queue = span != kAnySpan && topic != nullptr && topic->read_queue_nums > 0 &&
                               of.queue_id >= topic->read_queue_nums;
    for (const auto& [offset, lease] : window.leases()) {
      const bool spans =
          window.next() - offset > span || (is_lost_queue && lease.visible_ms <= passed_ms);
      const bool is_with_first_consumer = lease.returns == 0 && lease.visible_ms > passed_ms;
      if (offset < overdue && !spans && is_with_first_consumer) continue;  // it has asked for time
      const bool far_behind = spans || offset < overdue;
      if (!go_on || (!far_behind && limit == LogPosition(0))) return;
      const auto entry = queue->at(offset);
      if (!entry || entry->blank()) continue;
      if (!far_behind && entry->position >= limit) return;
      go_on = visit(Leftover{of, offset, entry->position, lease.returns});
    }
  };
  context_.storage.state().pops().tree().for_each(
      [&](const std::string& group, const std::string& topic, const auto& queues) {
        if (!go_on || but_groups.contains(group)) return;
        for (const auto& [id, window] : queues) visit_window({group, topic, id}, window);
      });
}

bool PopLeftovers::find_old(LogPosition limit, std::int64_t span, Round& round) const {
  visit_old(limit, span, round.stuck_groups, [&](Leftover leftover) {
    round.left.push_back(std::move(leftover));
    return round.left.size() < kLeaseMovesAtOnce;
  });
  return !round.left.empty();
}

std::optional<LogPosition> PopLeftovers::needed_before(LogPosition limit) const {
  std::optional<LogPosition> oldest;
  visit_old(limit, kAnySpan, {}, [&](const Leftover& leftover) {
    if (!oldest || leftover.position < *oldest) oldest = leftover.position;
    return true;
  });
  return oldest;
}

void PopLeftovers::make_way(LogPosition limit, std::move_only_function<void()> done) {
  move_all(limit, kAnySpan, {}, std::move(done));
}

void PopLeftovers::move_far_behind() {
  context_.pops->ages().follow(context_.storage.state().pops(), context_.clock.steady_us());
  if (std::exchange(moving_, true)) return;
  move_all(LogPosition(0), kSpanMax, {}, [this] { moving_ = false; });
}

// A refusal may come at once, so each search waits for another turn of the loop.
void PopLeftovers::move_all(LogPosition limit, std::int64_t span, Round round,
                            std::move_only_function<void()> done) {
  if (!context_.storage.leading() || !find_old(limit, span, round)) return done();
  move(std::move(round), [this, limit, span, done = std::move(done)](Round after) mutable {
    context_.loop.post(lifetime_.guard(
        [this, limit, span, after = std::move(after), done = std::move(done)]() mutable {
          move_all(limit, span, std::move(after), std::move(done));
        }));
  });
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the callback owns what it has captured

// One after the other, in their order.
void PopLeftovers::move(Round round, WhenMoved done) {
  std::erase_if(round.left,
                [&](const Leftover& l) { return round.stuck_groups.contains(l.of.group); });
  if (round.left.empty()) return done(std::move(round));
  const Leftover one = std::move(round.left.front());
  round.left.erase(round.left.begin());
  GivenBack message{.group = one.of.group,
                    .position = one.position,
                    .delay_level = kFirstLevel,
                    .max_reconsume_times = std::numeric_limits<std::int32_t>::max(),
                    .relocates = true,
                    .returns = one.returns};
  const std::string_view topic = popped_topic(one.of.topic, one.of.group);
  if (!reads_retry_topic(context_, one.of.group) && !protocol::is_retry_topic(topic)) {
    message.popped_topic = topic;
  }
  context_.returns->take(
      std::move(message),
      lifetime_.guard([this, one, round = std::move(round),
                       done = std::move(done)](const std::optional<Refusal>& refusal) mutable {
        if (!refusal) return finish(one, std::move(round), std::move(done));
        static RateLimit limit(10000);
        kLog.warn(
            limit,
            "a message that group {} has not acknowledged cannot be moved and stays in {}: {}",
            one.of.group, one.of.topic, refusal->remark);
        round.stuck_groups.insert(one.of.group);
        move(std::move(round), std::move(done));
      }));
}

const state::PopLease* PopLeftovers::lease_of(const Leftover& leftover) const {
  const auto& [group, topic, queue_id] = leftover.of;
  const auto* const window = context_.storage.state().pops().find(group, topic, queue_id);
  return window == nullptr ? nullptr : window->find(leftover.offset);
}

// Whoever has it by now. If it is taken yet again meanwhile, it stays until the next round: trying
// at once could write copies of it for ever.
void PopLeftovers::finish(const Leftover& moved, Round round, WhenMoved done) {
  const state::PopLease* const lease = lease_of(moved);
  if (lease == nullptr) return move(std::move(round), std::move(done));
  context_.pops->finish(
      {{moved.of, {{moved.offset, lease->popped_ms}}}},
      lifetime_.guard([this, moved, round = std::move(round),
                       done = std::move(done)](const std::optional<Refusal>& refusal) mutable {
        if (refusal || lease_of(moved) != nullptr) round.stuck_groups.insert(moved.of.group);
        move(std::move(round), std::move(done));
      }));
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/stale_lease_mover.h"

#include <limits>
#include <utility>

#include "broker/messaging/pop/gone_leases.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/queue/stored_record.h"
#include "broker/messaging/read/offset_by_time.h"
#include "logging/log.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("pop");
constexpr std::chrono::seconds kStaleLeasePeriod{10};
constexpr std::size_t kLeaseMovesAtOnce = 64;
constexpr std::int64_t kAnySpan = std::numeric_limits<std::int64_t>::max();

}  // namespace

StaleLeaseMover::StaleLeaseMover(MessagingContext& context, PopService& pops,
                                 LeaseRelocator& relocator)
    : context_(context),
      pops_(pops),
      relocator_(relocator),
      timer_(context.loop.every(kStaleLeasePeriod, [this] { move_far_behind(); })) {}

template <class Visit>
bool StaleLeaseMover::visit_old(LogPosition limit, std::int64_t span,
                                const std::set<std::string>& but_groups, Visit&& visit,
                                state::RowCursor& next, WorkBudget& budget) const {
  bool go_on = true;
  const std::int64_t now_us = context_.clock.steady_us();
  const std::int64_t passed_ms = context_.storage.store_time().passed_ms();
  const auto visit_window = [&](const state::QueueKey& of, const state::PopWindow& window) {
    if (window.leases().empty()) return;
    const QueueBounds bounds =
        queue_bounds(context_, of.topic, of.queue_id).value_or(QueueBounds());
    const index::ConsumeQueue* const queue = bounds.local;
    if (queue == nullptr) return;
    const QueueOffset overdue =
        span == kAnySpan ? QueueOffset(0) : pops_.ages().overdue_before(of, now_us);
    // If read_queue_nums was lowered to exclude this queue, no consumer pops from it any more. Its
    // unacked messages are then redelivered only if they are moved to the retry topic.
    const auto* const topic = context_.storage.proposals().find_topic(of.topic);
    const bool is_lost_queue = span != kAnySpan && topic != nullptr && topic->read_queue_nums > 0 &&
                               of.queue_id >= topic->read_queue_nums;
    for (const auto& [offset, lease] : window.leases()) {
      const bool spans =
          window.next() - offset > span || (is_lost_queue && lease.visible_ms <= passed_ms);
      const bool is_with_first_consumer = lease.returns == 0 && lease.visible_ms > passed_ms;
      // An old message stays in place during its first delivery, if it has no other reason to move.
      if (offset < overdue && !spans && is_with_first_consumer) continue;
      const bool far_behind = spans || offset < overdue;
      if (!go_on || (!far_behind && limit == LogPosition(0))) return;
      if (offset < bounds.local_min) {
        if (far_behind && offset >= bounds.min) go_on = visit(StaleLease{of, offset, {}});
        continue;
      }
      const auto entry = queue->at(offset);
      if (!entry || entry->blank()) continue;
      if (!far_behind && entry->position >= limit) return;
      go_on = visit(StaleLease{of, offset, entry->position});
    }
  };
  return context_.storage.state().pops().tree().walk(
      next, budget, [&](const std::string& group, const std::string& topic, const auto& queues) {
        if (!go_on || but_groups.contains(group)) return;
        for (const auto& [id, window] : queues) visit_window({group, topic, id}, window);
      });
}

bool StaleLeaseMover::find_old(LogPosition limit, std::int64_t span, Round& round) const {
  const auto add_to_batch = [&](StaleLease stale) {
    round.left.push_back(std::move(stale));
    return round.left.size() < kLeaseMovesAtOnce;
  };
  WorkBudget budget(runtime::Slices::kSlice);
  state::RowCursor next = round.next;
  const bool is_complete = visit_old(limit, span, round.stuck_groups, add_to_batch, next, budget);
  if (!round.left.empty()) return true;  // this slice is searched again after the moves
  round.next = std::move(next);
  return !is_complete;
}

bool StaleLeaseMover::find_before(const std::string& topic, const state::TopicStart& start,
                                  Round& round) const {
  const state::PopTable& pops = context_.storage.state().pops();
  for (const std::string& group : context_.storage.offsets().groups_of(topic)) {
    if (round.stuck_groups.contains(group)) continue;
    for (const auto& [id, first] : start.offsets) {
      const state::PopWindow* const window = pops.find(group, topic, id);
      if (window == nullptr) continue;
      for (const auto& [offset, lease] : window->leases()) {
        if (offset >= first) break;
        round.left.push_back({{group, topic, id}, offset, {}});
        if (round.left.size() == kLeaseMovesAtOnce) return true;
      }
    }
  }
  return !round.left.empty();
}

void StaleLeaseMover::move_before(const std::string& topic, const state::TopicStart& start,
                                  std::move_only_function<void(bool)> done) {
  const auto find = [this, topic, start](Round& round) { return find_before(topic, start, round); };
  move_all(find, {}, [find, done = std::move(done)]() mutable {
    Round left;
    done(!find(left));
  });
}

bool StaleLeaseMover::find_needed(HoldSearch& search, WorkBudget& budget) const {
  const auto add_to_search = [&](const StaleLease& stale) {
    if (stale.position) search.add(*stale.position);
    return true;
  };
  return visit_old(search.limit, kAnySpan, {}, add_to_search, search.next, budget);
}

void StaleLeaseMover::relocate(LogPosition limit, std::move_only_function<void()> done) {
  move_all([this, limit](Round& round) { return find_old(limit, kAnySpan, round); }, {},
           std::move(done));
}

void StaleLeaseMover::move_far_behind() {
  if (slices_.is_running()) return;
  const auto release = [this, next = state::RowCursor()](WorkBudget& budget) mutable {
    return release_gone_leases(context_, pops_, next, budget);
  };
  const auto follow = [this, next = state::QueueKey()](WorkBudget& budget) mutable {
    return pops_.ages().follow(context_.storage.state().pops(), context_.clock.steady_us(), next,
                               budget);
  };
  // Usually no message has to move, and this search in slices is all.
  const auto search = [this, next = state::RowCursor()](WorkBudget& budget) mutable {
    if (moving_ || !context_.storage.leading()) return true;
    const auto found = [this](const StaleLease&) {
      moving_ = true;
      return false;
    };
    const bool is_complete = visit_old(LogPosition(0), kSpanMax, {}, found, next, budget);
    if (!moving_) return is_complete;
    move_all([this](Round& round) { return find_old(LogPosition(0), kSpanMax, round); }, {},
             [this] { moving_ = false; });
    return true;
  };
  slices_.start({release, follow, search});
}

// Moves batches of messages until `find` finds no more. Each further batch is posted to the event
// loop, so that synchronous failures cannot cause deep recursion.
void StaleLeaseMover::move_all(std::function<bool(Round&)> find, Round round,
                               std::move_only_function<void()> done) {
  if (!context_.storage.leading() || !find(round)) return done();
  move(std::move(round), [this, find, done = std::move(done)](Round after) mutable {
    context_.loop.post(
        lifetime_.guard([this, find, after = std::move(after), done = std::move(done)]() mutable {
          move_all(find, std::move(after), std::move(done));
        }));
  });
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the callback owns what it has captured

void StaleLeaseMover::locate(Round round, WhenMoved done) {
  look_up_messages(context_, lifetime_.guard([this, round = std::move(round),
                                              done = std::move(done)](LogLookup& lookup) mutable {
    StaleLease& next = round.left.front();
    if (lookup.failure()) {
      round.stuck_groups.insert(next.of.group);
      return move(std::move(round), std::move(done));
    }
    const auto message = message_at(context_, lookup, next.of.topic, next.of.queue_id, next.offset);
    if (!lookup.complete()) return;
    if (message) {
      next.position = message->position;
      return move(std::move(round), std::move(done));
    }
    const StaleLease gone = std::move(next);
    round.left.erase(round.left.begin());
    ack(gone, std::move(round), std::move(done));
  }));
}

// Moves the remaining messages to the retry topic, one at a time and in order.
void StaleLeaseMover::move(Round round, WhenMoved done) {
  std::erase_if(round.left, [&](const StaleLease& stale) {
    return round.stuck_groups.contains(stale.of.group) || lease_of(stale) == nullptr;
  });
  if (round.left.empty()) return done(std::move(round));
  if (!round.left.front().position) return locate(std::move(round), std::move(done));
  const StaleLease one = std::move(round.left.front());
  round.left.erase(round.left.begin());
  relocator_.relocate(
      one.of, *one.position, *lease_of(one),
      lifetime_.guard([this, one, round = std::move(round),
                       done = std::move(done)](const Verdict& verdict) mutable {
        if (verdict) return ack(one, std::move(round), std::move(done));
        static RateLimit limit(10000);
        kLog.warn(
            limit,
            "a message that group {} has not acknowledged cannot be moved and stays in {}: {}",
            one.of.group, one.of.topic, verdict.error().remark);
        round.stuck_groups.insert(one.of.group);
        move(std::move(round), std::move(done));
      }));
}

const state::PopLease* StaleLeaseMover::lease_of(const StaleLease& stale) const {
  const auto& [group, topic, queue_id] = stale.of;
  const auto* const window = context_.storage.state().pops().find(group, topic, queue_id);
  return window == nullptr ? nullptr : window->find(stale.offset);
}

// Acks the original of a message that was copied to the retry topic. If that fails, marks its group
// as stuck, so that the message is not copied over and over.
void StaleLeaseMover::ack(const StaleLease& moved, Round round, WhenMoved done) {
  const state::PopLease* const lease = lease_of(moved);
  if (lease == nullptr) return move(std::move(round), std::move(done));
  pops_.ack({{moved.of, {{moved.offset, lease->popped_ms}}}},
            lifetime_.guard([this, moved, round = std::move(round),
                             done = std::move(done)](const Verdict& verdict) mutable {
              if (!verdict || lease_of(moved) != nullptr) round.stuck_groups.insert(moved.of.group);
              move(std::move(round), std::move(done));
            }),
            PopService::By::kBroker);
}

}  // namespace gantry::broker

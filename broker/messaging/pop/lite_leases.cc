// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/lite_leases.h"

#include <algorithm>

#include "protocol/lite.h"
#include "runtime/slices.h"

namespace gantry::broker {

std::vector<LiteLeases::Lease> LiteLeases::next_slice(Walk& walk, WorkBudget& budget) const {
  std::vector<Lease> found;
  const std::string& topic = walk.topic;
  const state::StateMachine& state = context_.storage.state();
  const auto visit_row = [&](const std::string& group, const std::string& queue,
                             const auto& windows) {
    const state::LiteTopic* const lite = state.lites().find_queue(queue);
    const auto name = protocol::split_lite_queue(queue);
    if (lite == nullptr || (!topic.empty() && name && name->topic != topic)) return;
    for (const auto& [id, window] : windows) {
      for (const auto& [offset, lease] : window.leases()) {
        const auto behind =
            std::ranges::upper_bound(lite->places(), offset, {}, &state::LiteTopic::Place::offset);
        LogPosition bound =
            behind == lite->places().begin() ? LogPosition(0) : std::prev(behind)->position;
        if (const auto read = found_.find({{group, queue, id}, offset}); read != found_.end()) {
          const std::string& its_topic = read->second.topic;
          if (!topic.empty() && !its_topic.empty() && its_topic != topic) continue;
          bound = std::max(bound, read->second.position);
        }
        if (offset + 1 == lite->end()) bound = lite->last();
        if (bound >= walk.limit) break;
        found.push_back(
            {{group, queue, id}, offset, std::max(bound, context_.storage.log().begin())});
      }
    }
  };
  walk.is_complete = state.pops().tree().walk(walk.next, budget, visit_row);
  return found;
}

bool LiteLeases::find_needed(HoldSearch& search, WorkBudget& budget) const {
  Walk walk{{}, search.limit, std::move(search.next)};
  for (const Lease& lease : next_slice(walk, budget)) search.add(lease.not_before);
  search.next = std::move(walk.next);
  return walk.is_complete;
}

// A message in a light message queue can belong to any topic. It is ignored until its topic is
// looked up, so that one busy queue cannot block the expiry of all topics.
void LiteLeases::check_moved(Walk walk, std::move_only_function<void(bool)> done) {
  WorkBudget budget(runtime::Slices::kSlice);
  for (const Lease& lease : next_slice(walk, budget)) {
    if (protocol::is_lite_queue(lease.of.topic) || found_.contains({lease.of, lease.offset}))
      return done(false);
  }
  if (walk.is_complete) return done(true);
  context_.loop.post(
      lifetime_.guard([this, walk = std::move(walk), done = std::move(done)]() mutable {
        check_moved(std::move(walk), std::move(done));
      }));
}

void LiteLeases::forget_acked(std::optional<Message>& next) {
  if (!next) return;
  constexpr WorkBudget::Cost kLookupCost{500};
  WorkBudget budget(runtime::Slices::kSlice);
  auto at = found_.lower_bound(*next);
  for (; at != found_.end() && !budget.is_spent(); budget.spend(kLookupCost)) {
    const auto& [of, offset] = at->first;
    const auto* const window =
        context_.storage.state().pops().find(of.group, of.topic, of.queue_id);
    at = window == nullptr || window->find(offset) == nullptr ? found_.erase(at) : std::next(at);
  }
  next = at == found_.end() ? std::nullopt : std::optional(at->first);
}

void LiteLeases::relocate(LogPosition limit, std::move_only_function<void()> done) {
  go_on({{{}, limit}, limit, std::move(done)});
}

void LiteLeases::move_before(const std::string& topic, LogPosition limit,
                             std::move_only_function<void(bool)> done) {
  go_on({{topic, limit}, limit, [this, topic, limit, done = std::move(done)]() mutable {
           check_moved({topic, limit}, std::move(done));
         }});
}

void LiteLeases::release_gone() {
  // No message lies before position 0, so the round relocates none.
  go_on({{{}, LogPosition(INT64_MAX)}, LogPosition(0), [] {}});
}

void LiteLeases::go_on_later(Round round) {
  if (!round.left.empty()) round.left.pop_back();
  round.fetches = 0;
  context_.loop.post(
      lifetime_.guard([this, round = std::move(round)]() mutable { go_on(std::move(round)); }));
}

void LiteLeases::go_on(Round round) {
  // The limit on disk or bucket reads to find one message. A lite topic's records form a linked
  // list, and reaching one can take 64 reads.
  constexpr int kFetchesMax = 128;
  forget_acked(round.unchecked);
  if (round.unchecked) return go_on_later(std::move(round));
  if (!context_.storage.leading()) return round.done();
  if (round.left.empty() && !round.walk.is_complete) {
    WorkBudget budget(runtime::Slices::kSlice);
    round.left = next_slice(round.walk, budget);
    std::ranges::reverse(round.left);
  }
  if (round.left.empty())
    return round.walk.is_complete ? round.done() : go_on_later(std::move(round));
  const Lease next = round.left.back();
  const auto* const window =
      context_.storage.state().pops().find(next.of.group, next.of.topic, next.of.queue_id);
  const state::PopLease* const lease = window == nullptr ? nullptr : window->find(next.offset);
  if (lease == nullptr) return go_on_later(std::move(round));
  const state::PopFinish::Delivery delivery{next.offset, lease->popped_ms};
  const PullResult read = reader_.read(next.of.topic, next.offset, 1, 1);
  if (read.missing) {
    found_.try_emplace({next.of, next.offset});
    if (++round.fetches > kFetchesMax) return go_on_later(std::move(round));
    return fetch_missing(
        context_, *read.missing,
        lifetime_.guard([this, round = std::move(round)](const Result<void>& fetched) mutable {
          fetched ? go_on(std::move(round)) : go_on_later(std::move(round));
        }));
  }
  const auto record = protocol::decode_record(read.records);
  const bool is_gone = !record || read.next_begin != next.offset + 1;
  if (!is_gone) {
    found_[{next.of, next.offset}] = {record->position, std::string(record->topic)};
    const std::string& topic = round.walk.topic;
    if (record->position >= round.moves_before || (!topic.empty() && record->topic != topic))
      return go_on_later(std::move(round));
  }
  WhenDone then = lifetime_.guard([this, round = std::move(round)](const Verdict&) mutable {
    // After a failure, the message stays unacknowledged and its log file is kept.
    go_on_later(std::move(round));
  });
  if (is_gone) return pops_.ack({{next.of, {delivery}}}, std::move(then), PopService::By::kBroker);
  relocator_.relocate(next.of, record->position, *lease,
                      lifetime_.guard([this, of = next.of, delivery,
                                       then = std::move(then)](Verdict verdict) mutable {
                        if (!verdict) return then(std::move(verdict));
                        pops_.ack({{of, {delivery}}}, std::move(then), PopService::By::kBroker);
                      }));
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/capacity.h"

#include "tests/sim/features/audit.h"

namespace gantry::featuresim {

Capacity::Capacity(Cluster& cluster, Workload& workload, Ledger& ledger, Admin& admin,
                   StartConsumers start_consumers)
    : cluster_(cluster),
      workload_(workload),
      ledger_(ledger),
      admin_(admin),
      start_consumers_(std::move(start_consumers)) {}

void Capacity::start_operator() {
  spawn([this] { operator_.run(); });
}

void Capacity::take_random_step() {
  constexpr std::size_t kSetsMax = 3;
  continue_removal();
  if (now_ms() < next_change_ms_) return;
  const std::size_t sets = cluster_.sets.size();
  const bool is_removing = !operator_.closing_set.empty();
  const int choice = dice_.below(6);
  if (!is_removing && (sets == 1 || (choice == 0 && sets < kSetsMax))) {
    add_set();
  } else if (!is_removing && choice == 1 && use(kRemovals)) {
    begin_removal();
  } else if (use(kMoves)) {
    for (int count = 1 + dice_.below(2); count > 0; --count) move(dice_.among(workload_.topics));
  }
  // Some changes interrupt the earlier ones.
  next_change_ms_ = now_ms() + dice_.below(2 * workload_.settle_ms);
}

void Capacity::add_set() {
  const auto turn = admin_.take_turn();
  for (const Topic& topic : workload_.topics) stop_a_group(topic);
  note_event("a set is added");
  operator_.extend_to(cluster_.add_set().name);
}

// The administrator accepts that the keys of a fixed topic move.
void Capacity::move(Topic& topic) {
  if (topic.kind == Topic::Kind::kStatic) return;
  std::set<std::string> sets;
  const int count = topic.deduplicates ? 1 : dice_.pick({1, 1, 2, 3});
  while (sets.empty()) {
    for (int i = 0; i < count; ++i) sets.insert(dice_.among(cluster_.sets).name);
    sets.erase(operator_.closing_set);
  }
  if (sets == topic.sets) return;
  stop_a_group(topic);
  operator_.place(topic, sets);
}

void Capacity::stop_a_group(const Topic& topic) {
  for (Group& group : workload_.groups) {
    if (group.topic != &topic || group.style == kBroadcast || group.is_stopped ||
        !dice_.one_in(3) || !use(kStoppedGroups))
      continue;
    note_event(group.name + " stops");
    group.is_stopped = true;
    ++group.deployment;
    spawn([this, &group, for_ms = dice_.pick({1, 3, 4}) * workload_.settle_ms] {
      sleep_ms(for_ms);
      note_event(group.name + " starts again");
      group.is_stopped = false;
      start_consumers_(group);
    });
  }
}

// As in the chart, the last set goes first.
void Capacity::begin_removal() {
  const std::string name = operator_.begin_closing();
  note_event(name + " is to be removed");
  for (const Member& member : cluster_.sets.back().members)
    std::erase(workload_.grpc_endpoints, member.ip + ":8081");
  for (Topic& topic : workload_.topics) {
    std::set<std::string> sets = topic.sets;
    if (sets.erase(name) == 0) continue;
    sets.empty() ? move(topic) : operator_.place(topic, sets);
  }
  // A restart closes the set early. Sends then fail until the producers have another route.
  if (!is_calm() && dice_.one_in(2)) close_last_set();
}

void Capacity::close_last_set() {
  BrokerSet& set = cluster_.sets.back();
  const auto turn = admin_.take_turn();
  note_event(set.name + " restarts, and takes no more messages");
  for (Member& member : set.members) {
    member.stop();
    member.is_closed = true;
    member.start();
    set.await_health();
  }
  closed_ms_ = now_ms();
}

std::string Capacity::continue_removal() {
  if (operator_.closing_set.empty()) return {};
  if (!cluster_.sets.back().members.front().is_closed) {
    if (!operator_.is_unused(operator_.closing_set)) return "its topics";
    close_last_set();
  }
  // As LeavingSets does, because a closed set accepts the sends of producers with an old route.
  if (now_ms() < closed_ms_ + workload_.settle_ms) return "producers to stop";
  client::Reasons left = operator_.what_holds_closing_set();
  // A set stays for good if a group no longer subscribes to its retries or dead letters there.
  const auto is_abandoned = [](const std::string& why) {
    return why.starts_with("no group consumes") && why.contains('%');
  };
  if (left.empty()) remove_last_set();
  std::erase_if(left, is_abandoned);
  return client::join_reasons(left);
}

void Capacity::remove_last_set() {
  const auto pause = admin_.operator_turns.take();
  const auto turn = admin_.take_turn();
  if (!operator_.what_holds_closing_set().empty()) return;
  BrokerSet& set = cluster_.sets.back();
  admin_.session.refresh_route();
  for (const Topic& topic : workload_.topics) {
    for (const int id : read_topic(admin_, ledger_, set.name, topic)) {
      Message& message = ledger_.messages[static_cast<std::size_t>(id)];
      message.note("is removed with " + set.name);
      message.is_on_removed_set = true;
      operator_.excuse_broadcasts(message);
    }
  }
  note_event(set.name + " is removed");
  for (Member& member : set.members) member.stop();
  cluster_.sets.pop_back();
  operator_.closing_set.clear();
}

void Capacity::finish() {
  operator_.may_be_killed = false;
  std::string waits;
  const auto is_finished = [&] {
    sleep_ms(5 * kSecond);
    waits = continue_removal();
    if (!waits.empty()) waits = "the removal waits for " + waits + ". ";
    return (waits += operator_.what_is_pending()).empty();
  };
  if (!wait_until(is_finished, 15 * kMinute)) violate("placement", "it does not end: " + waits);
}

}  // namespace gantry::featuresim

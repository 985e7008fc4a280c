// SPDX-License-Identifier: Apache-2.0
// The one scenario that all seeds run (docs/internals/simulation.md).
#include <fmt/core.h>

#include "base/rare_branch.h"
#include "tests/sim/features/audit.h"
#include "tests/sim/features/capacity.h"
#include "tests/sim/features/clients/clients.h"
#include "tests/sim/features/faults.h"
#include "tests/sim/features/load_audit.h"
#include "tests/sim/features/sites.h"

namespace gantry::featuresim {

namespace {

// Slow consumers and quotas need minutes for a backlog.
constexpr std::int64_t kDeliveryBoundMs = 15 * kMinute;
// More than the shortest retention, and more than half of kLongWaitMs.
constexpr std::int64_t kLeapMs = 75 * kMinute;

class Scenario {
 public:
  void run() {
    admin_.set_up();
    start_clients();
    const int rounds = use(kHours) ? 3 : 1;
    for (int round = 0; round < rounds; ++round) {
      if (round > 0) let_hours_pass();
      workload_.waits_hours = round == 0 && rounds > 1;
      disturb(round == 0, duration_of_round(rounds));
      workload_.waits_hours = false;
      note_event("faults and administration are over");
      await_delivery(now_ms());
      if (has(kSets) && round == rounds - 1) capacity_.finish();
      drain();
      check_contents(admin_, cluster_, workload_, ledger_);
      check_standby(cluster_);
      copies_.check_jobs();
      copies_.check_restorable();
    }
    const int first_calm = static_cast<int>(ledger_.messages.size());
    auto& has_woken = rare_branch<"a silent leader makes consumers rebalance">.is_reached;
    const bool had_woken = has_woken.exchange(false);
    compare_lag();
    compare_loads();
    if (has_woken.exchange(had_woken))
      violate("no false alarm", "a follower takes its healthy leader for silent");
    if (use(kAbsences)) let_consumers_be_absent();
    workload_.is_over = true;
    sleep_ms(16 * kSecond);  // for the last long polls
    if (has(kHistory)) check_history(cluster_.history, workload_, ledger_, first_calm);
    if (!has(kSets)) check_no_leaks(admin_, cluster_, copies_);
  }

 private:
  // A move takes two settle times.
  std::int64_t duration_of_round(int rounds) const {
    if (has(kSets)) return (rounds == 1 ? 6 : 2) * workload_.settle_ms;
    return rounds == 1 ? kMinute : 25 * kSecond;
  }

  void start_clients() {
    for (const Topic& topic : workload_.topics) {
      for (std::size_t i = 0; i < kOrderKeys.size(); ++i)
        spawn([this, &topic, i] { run_producer(workload_, ledger_, topic, i); });
    }
    for (Group& group : workload_.groups) {
      start_consumers(group);
      if (has(kStyleChanges) && group.style != kBroadcast)
        spawn([this, &group] { change_styles(group); });
    }
    if (has(kAccessControl)) spawn([this] { run_intruder(workload_, ledger_); });
    if (use(kSets)) {
      spawn([this] { run_banned_consumer(workload_); });
      capacity_.start_operator();
    }
  }

  void start_consumers(const Group& group) {
    if (group.style == kPull || group.style == kBroadcast)
      return spawn([this, &group] { run_pull_consumer(workload_, ledger_, group); });
    for (int i = dice_for("size of " + group.name).below(2); i >= 0; --i)
      spawn([this, &group, i] { run_pop_consumer(workload_, ledger_, group, i); });
  }

  // The old consumers leave their leases and retries behind.
  void change_styles(Group& group) {
    constexpr int kChangesMax = 5;
    Dice dice = dice_for("deployments of " + group.name);
    while (group.deployment < kChangesMax && !workload_.is_over) {
      sleep_ms(5 * kSecond + dice.below(30 * kSecond));
      const Feature style = dice.pick({kPull, kPull, kPop, kGrpcSimple, kGrpcPush});
      if (workload_.is_hurried || group.is_stopped || style == group.style ||
          !group.allows(style) || !use(kStyleChanges))
        continue;
      note_event(fmt::format("{} changes from {} to {}", group.name, kFeatureNames[group.style],
                             kFeatureNames[style]));
      group.style = style;
      ++group.deployment;
      start_consumers(group);
    }
  }

  void disturb(bool is_first, std::int64_t for_ms) {
    const std::int64_t end_ms = now_ms() + for_ms;
    workload_.is_producing = true;
    workload_.is_hurried = false;
    if (use(kQuotas)) admin_.set_quotas();
    if (use(kBackupJobs)) spawn([this] { copies_.run_jobs(workload_.is_hurried); });
    bool has_faults = true;
    spawn([&] {
      while (now_ms() < end_ms) faults_.run_episode();
      has_faults = false;
    });
    if (is_first && use(kUpgrade)) {
      cluster_.upgrade();
      upgrade_standby(cluster_);
    }
    while (has_faults) {
      admin_.take_random_step();
      if (has(kSets)) capacity_.take_random_step();
    }
  }

  void await_delivery(std::int64_t due_ms) {
    if (wait_until([&] { return ledger_.undelivered(workload_, due_ms).first == nullptr; },
                   kDeliveryBoundMs))
      return;
    const auto [message, group] = ledger_.undelivered(workload_, due_ms);
    message->violates("delivery",
                      fmt::format("does not reach {} ({}, {})", group->name,
                                  kFeatureNames[group->style], group->filter.expression));
  }

  void stop_producers() {
    workload_.is_producing = false;
    if (!wait_until([&] { return workload_.sends_in_flight == 0; }, 5 * kMinute))
      violate("availability", "sends still fail");
  }

  void drain() {
    workload_.is_hurried = true;
    admin_.delete_quotas();
    stop_producers();
    await_delivery(now_ms() + kMinute);
  }

  void let_hours_pass() {
    note_event("75 minutes pass");
    for (Message& message : ledger_.messages) {
      if (message.due_ms < now_ms() + kMinute)
        message.may_expire = has(kRetention) || message.topic->has_short_retention;
    }
    world().leap(1000 * kLeapMs);
  }

  // First without a backlog, then with one that the consumers leave alone.
  void compare_lag() {
    const int first = static_cast<int>(ledger_.messages.size());
    sleep_ms(25 * kSecond);  // for the delays of sends that were stored although they failed
    check_lag(admin_, cluster_, workload_, ledger_, first);
    workload_.is_consuming = false;
    workload_.is_producing = true;
    sleep_ms(2 * workload_.send_period_ms);
    stop_producers();
    check_lag(admin_, cluster_, workload_, ledger_, first);
    workload_.is_consuming = true;
    drain();
  }

  // First with a backlog, then after consumers have worked it off with many retries.
  void compare_loads() {
    sleep_ms(25 * kSecond);
    check_lag(admin_, cluster_, workload_, ledger_, static_cast<int>(ledger_.messages.size()));
    LoadAudit audit(admin_, cluster_, workload_, ledger_);
    workload_.is_consuming = false;
    workload_.is_producing = true;
    sleep_ms(4 * workload_.send_period_ms);
    stop_producers();
    audit.check_backlog();
    workload_.is_consuming = workload_.fails_often = true;
    drain();
    audit.check_consumed();
  }

  // Consumers leave a backlog alone for longer than the default retention, or while the disks are
  // nearly full. They must get all of it afterwards.
  void let_consumers_be_absent() {
    fill_log_files(admin_);
    workload_.is_consuming = workload_.fails_often = false;
    workload_.is_producing = true;
    sleep_ms(4 * workload_.send_period_ms);
    stop_producers();
    fill_log_files(admin_);
    for (const Group& group : workload_.groups) {
      if (group.style != kBroadcast) continue;  // the broker cannot know what these have read
      for (Message& message : ledger_.messages) message.excused.insert(group.name);
    }
    Group* const dropping = drop_a_subscription();
    const bool fills_disks = !has(kTiering) && dice_for("absence").one_in(3);
    note_event(fills_disks ? "the disks fill up" : "four days pass");
    for (const Member& member : cluster_.members) member.disk->is_nearly_full = fills_disks;
    if (!fills_disks) world().leap(kHour * 24 * 4 * 1000);
    sleep_ms(kMinute);
    for (const Member& member : cluster_.members) member.disk->is_nearly_full = false;
    if (dropping != nullptr) {
      ++dropping->deployment;
      start_consumers(*dropping);
    }
    workload_.is_consuming = true;
    drain();
  }

  // Deploys one group without its topic, and lets the others consume. Returns that group, if any.
  Group* drop_a_subscription() {
    Dice dice = dice_for("dropped subscription");
    Group& group = workload_.groups[static_cast<std::size_t>(
        dice.below(static_cast<int>(workload_.groups.size())))];
    if (!has(kStyleChanges) || group.style == kBroadcast) return nullptr;
    sleep_ms(kMinute);  // messages that are due later would not be part of the backlog
    note_event(group.name + " is deployed without its topic");
    ++group.deployment;
    spawn([this, &group] { run_consumer_of_another_topic(workload_, group); });
    sleep_ms(kMinute);
    workload_.is_consuming = true;
    sleep_ms(kMinute);
    return &group;
  }

  Cluster cluster_;
  Workload workload_;
  Ledger ledger_;
  Copies copies_{cluster_, ledger_};
  Admin admin_{cluster_, workload_, ledger_, copies_};
  Capacity capacity_{cluster_, workload_, ledger_, admin_,
                     [this](const Group& group) { start_consumers(group); }};
  Faults faults_{cluster_};
};

}  // namespace

void run_scenario() {
  static Scenario scenario;
  scenario.run();
}

}  // namespace gantry::featuresim

// SPDX-License-Identifier: Apache-2.0
// A broker set in a StatefulSet, under load. People scale it, restart it and delete pods, nodes and
// disks are lost, and sidecars are killed in the middle of their steps. A majority of the voters
// must run at all times, no message may be lost, and in the end the set is what was asked for.
#include <fmt/core.h>

#include <algorithm>

#include "tests/sim/pod.h"
#include "tests/sim/scenario.h"
#include "tests/sim/time_units.h"

namespace gantry::simtest {
namespace {

constexpr int kReplicasMax = 5;
constexpr std::int64_t kChurnMs = 60'000, kSettleMaxMs = 400'000;
constexpr std::int64_t kLeaderlessMaxMs = 15'000;
// A leader takes this long to notice a failure. Nobody could make a change safe that begins sooner.
constexpr std::int64_t kNoticeMs = 2500;

class PodChurn {
 public:
  explicit PodChurn(std::uint64_t seed) : cluster_(seed, {.sync_flush = seed % 2 == 0}) {
    kubernetes_.wanted = {.name = "node", .uid = "set", .replicas = 3, .update_revision = "0"};
    kubernetes_.api.on_change = [this](const raft::Membership& next) { members_ = next; };
    cluster_.form();
    while (std::ssize(cluster_.nodes()) < kReplicasMax) cluster_.add_node();
    for (auto& node : cluster_.nodes()) {
      kubernetes_.pods.push_back(std::make_unique<Pod>(kubernetes_, *node));
      if (node->up()) kubernetes_.pods.back()->create(true);
    }
  }

  RunResult run() {
    produce();
    control();
    cluster_.world.at(4000 * kMs, [this] { disturb(); });
    while (now_ms() < kChurnMs) turn();
    while (!settled()) {
      if (now_ms() > kChurnMs + kSettleMaxMs) throw Violation{"it does not settle: " + describe()};
      turn();
    }
    for (const std::uint64_t before = cluster_.acknowledged(); cluster_.acknowledged() == before;) {
      turn();
    }
    loaded_ = false;
    cluster_.world.run_until(cluster_.world.now_us() + 3000 * kMs);
    cluster_.check_converged();
    return RunResult::of(cluster_, faults_);
  }

 private:
  std::int64_t now_ms() const { return cluster_.world.now_us() / kMs; }
  int random(int bound) { return static_cast<int>(cluster_.world.random(bound)); }
  Pod& any_pod() {
    return *kubernetes_.pods[static_cast<std::size_t>(random(kubernetes_.wanted.replicas))];
  }

  void produce() {
    if (!loaded_) return;
    cluster_.produce();
    cluster_.world.at(random(400) * kMs, [this] { produce(); });
  }

  // The StatefulSet's controller makes and deletes pods all at once.
  void control() {
    for (const auto& pod : kubernetes_.pods) {
      if (pod->node().number() >= kubernetes_.wanted.replicas) {
        pod->begin_deletion();
      } else if (!pod->exists()) {
        pod->create();
      }
    }
    cluster_.world.at(random(600) * kMs, [this] { control(); });
  }

  void disturb() {
    if (now_ms() >= kChurnMs) return;
    std::int64_t pause_ms = random(8000);
    switch (random(6)) {
      case 0:
      case 1:
        ++faults_["scaled"];
        kubernetes_.wanted.replicas = 1 + random(kReplicasMax);
        break;
      case 2:
        ++faults_["template changed"];
        kubernetes_.wanted.update_revision = std::to_string(now_ms());
        break;
      case 3:
        ++faults_["pods deleted"];
        for (int i = random(3); i >= 0; --i) any_pod().begin_deletion();
        break;
      default:
        if (bears_a_failure()) lose(any_pod());
        pause_ms += kNoticeMs;
    }
    cluster_.world.at(pause_ms * kMs, [this] { disturb(); });
  }

  void lose(Pod& pod) {
    const bool with_disk = random(2) == 0;
    ++faults_[with_disk ? "pod lost with its disk" : "pod deleted by force"];
    pod.end();
    if (with_disk) pod.node().wipe();
  }

  bool bears_a_failure() {
    const auto is_about_to_stop = [](const auto& pod) {
      return pod->deleting() || pod->view().outdated;
    };
    const auto all = cluster_.memberships();
    return kubernetes_.wanted.replicas >= 3 && cluster_.voters_whole(nullptr) &&
           std::ranges::none_of(kubernetes_.pods, is_about_to_stop) &&
           std::ranges::all_of(all, [](const auto& one) { return one.voter_count() >= 3; });
  }

  void turn() {
    cluster_.world.run_until(cluster_.world.now_us() + 100 * kMs);
    if (++turns_ % 10 == 0) cluster_.check();
    if (Node* leader = cluster_.leader()) {
      members_ = leader->storage().replica().core().membership();
      led_ms_ = now_ms();
    }
    // Nobody can stand in for the only voter.
    if (members_.voter_count() == 1) led_ms_ = now_ms();
    if (members_.voter_count() <= 1) return;
    const auto running = std::ranges::count_if(members_.members, [&](const raft::Member& member) {
      const Node* node = cluster_.by_uuid(member.id);
      return member.voter && node != nullptr && node->up();
    });
    if (std::cmp_less(running, members_.quorum()))
      throw Violation{"the majority is lost: " + describe()};
    if (now_ms() - led_ms_ > kLeaderlessMaxMs) throw Violation{"nobody leads: " + describe()};
  }

  bool settled() {
    const int replicas = kubernetes_.wanted.replicas;
    return cluster_.leader() != nullptr && std::ssize(members_.members) == replicas &&
           std::ranges::all_of(kubernetes_.pods, [&](const auto& pod) {
             const sidecar::PodView view = pod->view();
             if (view.ordinal >= replicas) return !view.exists();
             const raft::Member* member = members_.find(pod->node().uuid());
             const bool votes = view.ordinal < sidecar::wanted_voters(replicas);
             return pod->node().up() && member != nullptr && member->voter == votes &&
                    view.ready == votes && !view.outdated && !view.deleting;
           });
  }

  std::string describe() {
    std::string text = fmt::format("at {} ms, {} replicas, {} members;", now_ms(),
                                   kubernetes_.wanted.replicas, members_.members.size());
    for (const auto& pod : kubernetes_.pods) {
      const sidecar::PodView view = pod->view();
      const raft::Member* member = members_.find(pod->node().uuid());
      text +=
          fmt::format(" [{} {}{}{}{}{}]", view.ordinal,
                      member == nullptr ? "no member"
                      : member->voter   ? "voter"
                                        : "learner",
                      pod->node().up() ? "" : ", down", pod->node().leading() ? ", leads" : "",
                      view.deleting ? ", being deleted" : "", view.outdated ? ", outdated" : "");
    }
    return text;
  }

  std::map<std::string, int> faults_;
  Cluster cluster_;
  Kubernetes kubernetes_{cluster_, faults_};
  raft::Membership members_;  // as the newest leader has them
  std::int64_t led_ms_ = 0, turns_ = 0;
  bool loaded_ = true;
};

}  // namespace

RunResult run_pod_churn(std::uint64_t seed) { return PodChurn(seed).run(); }

}  // namespace gantry::simtest

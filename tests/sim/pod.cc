// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/pod.h"

#include <algorithm>

#include "tests/sim/time_units.h"

namespace gantry::simtest {
namespace {

using sidecar::Act;
using sidecar::Leaving;

constexpr std::int64_t kGoneMs = 10'000;  // as in the sidecar
constexpr std::int64_t kDrainMs = 10'000;
constexpr std::chrono::seconds kGrace{3600};

}  // namespace

Pod::Pod(Kubernetes& kubernetes, Node& node) : kubernetes_(kubernetes), node_(node) {}

sidecar::PodView Pod::view() const {
  sidecar::PodView view{.ordinal = node_.number()};
  if (!exists()) {
    view.gone = kubernetes_.cluster.world.now_us() - since_us_ >= kGoneMs * kMs;
    return view;
  }
  view.uid = std::to_string(number_);
  view.deleting = deleting();
  view.outdated = revision_ != kubernetes_.wanted.update_revision;
  if (node_.up()) {
    const raft::Core& core = node_.storage().replica().core();
    view.ready = !core.passive() && !core.leader().empty() && !core.recovering() &&
                 core.has_caught_up() && core.membership().is_voter(core.self());
  }
  return view;
}

void Pod::later(std::int64_t ms_max, std::function<void()> task) {
  sim::World& world = kubernetes_.cluster.world;
  world.at((1 + world.random(ms_max)) * kMs, [this, number = number_, task = std::move(task)] {
    if (exists() && number == number_) task();
  });
}

void Pod::create(bool at_once) {
  phase_ = Phase::kRuns;
  ++number_;
  revision_ = kubernetes_.wanted.update_revision;
  sidecar_.emplace(kube::PodOrdinal{kubernetes_.wanted.name, node_.number()},
                   static_cast<OwnBroker&>(*this), node_.clock);
  if (!at_once) later(3000, [this] { node_.start(); });
  later(1000, [this] { keep_set(); });
}

void Pod::begin_deletion() {
  if (phase_ != Phase::kRuns) return;
  phase_ = Phase::kWaitsToDrain;
  later(200, [this] { run_hook(); });
}

void Pod::end() {
  node_.kill();
  kubernetes_.api.forget(node_);
  phase_ = Phase::kNone;
  since_us_ = kubernetes_.cluster.world.now_us();
}

// --- the sidecar ---------------------------------------------------------------------------------

bool Pod::sidecar_is_killed() {
  if (!kubernetes_.cluster.world.one_in(4)) return false;
  ++kubernetes_.counts["sidecar killed"];
  sidecar_.reset();
  later(2500, [this] {
    sidecar_.emplace(kube::PodOrdinal{kubernetes_.wanted.name, node_.number()},
                     static_cast<OwnBroker&>(*this), node_.clock);
  });
  return true;
}

void Pod::keep_set() {
  if (!sidecar_ || !node_.leading()) return later(2000, [this] { keep_set(); });
  sidecar::SetView view{.wanted = kubernetes_.wanted, .set = kubernetes_.api.state(node_)};
  for (const auto& pod : kubernetes_.pods) view.pods.push_back(pod->view());
  const sidecar::SetStep step = sidecar::next_step(view);
  const auto place = static_cast<std::size_t>(std::max(step.ordinal, 0));
  // What it has seen may be out of date when it acts.
  later(300, [this, step, uid = view.pods[place].uid] {
    if (step.act != Act::kNothing && sidecar_ && !sidecar_is_killed()) {
      carry_out(step, uid);
      sidecar_is_killed();
    }
    later(2000, [this] { keep_set(); });
  });
}

void Pod::carry_out(const sidecar::SetStep& step, const std::string& pod_uid) {
  SetApi& api = kubernetes_.api;
  Pod& pod = *kubernetes_.pods[static_cast<std::size_t>(step.ordinal)];
  if (step.act == Act::kReplacePod || step.act == Act::kRestartPod) {
    ++kubernetes_.counts["pod restarted by a sidecar"];
    if (pod.view().uid == pod_uid) pod.begin_deletion();
    return;
  }
  const auto leader = node_.up() ? api.leader_of(node_).value_or(nullptr) : nullptr;
  if (leader == nullptr) return;
  ++kubernetes_.counts["change asked for by a sidecar"];
  ignore_result(step.act == Act::kJoin      ? api.join(*leader, step.address)
                : step.act == Act::kPromote ? api.promote(*leader, step.uuid)
                : step.act == Act::kDemote  ? api.demote(*leader, step.uuid)
                                            : api.remove(*leader, step.uuid),
                "the next step is planned anew");
}

Result<membership_client::SetState> Pod::own_state() {
  if (!node_.up()) return make_error(ErrorCode::kUnavailable, "the broker does not run");
  return kubernetes_.api.state(node_);
}

Result<membership_client::SetState> Pod::state() {
  const auto leader = kubernetes_.api.leader_of(node_);
  if (!leader) return std::unexpected(leader.error());
  return kubernetes_.api.state(**leader);
}

Result<membership_client::SetState> Pod::state_at(const membership_client::SetMember& member) {
  const int ordinal = sidecar::ordinal_at(member.address, kubernetes_.wanted.name).value();
  Pod& pod = *kubernetes_.pods[static_cast<std::size_t>(ordinal)];
  if (!pod.node_.up()) return make_error(ErrorCode::kUnavailable, "the broker does not run");
  return pod.state();
}

Result<void> Pod::remove(const std::string& uuid) {
  const auto leader = kubernetes_.api.leader_of(node_);
  if (!leader) return std::unexpected(leader.error());
  return kubernetes_.api.remove(**leader, uuid);
}

Result<void> Pod::may_stop(const std::string& uuid) {
  const auto leader = kubernetes_.api.leader_of(node_);
  if (!leader) return std::unexpected(leader.error());
  return kubernetes_.api.may_stop(**leader, uuid);
}

Result<void> Pod::waits(const std::string& uuid) {
  const auto leader = kubernetes_.api.leader_of(node_);
  if (!leader) return std::unexpected(leader.error());
  return kubernetes_.api.waits(**leader, uuid);
}

// --- the preStop hook ----------------------------------------------------------------------------

void Pod::run_hook() {
  if (phase_ == Phase::kWaitsToDrain && may_go(Leaving::kDrains)) {
    phase_ = Phase::kDrains;
    since_us_ = kubernetes_.cluster.world.now_us();
  }
  if (phase_ == Phase::kDrains && has_drained()) phase_ = Phase::kWaitsToStop;
  if (phase_ == Phase::kWaitsToStop && may_go(Leaving::kStops)) {
    ++kubernetes_.counts["pod ended by its hook"];
    node_.stop_cleanly();
    return end();
  }
  later(1000, [this] { run_hook(); });
}

bool Pod::may_go(Leaving leaving) {
  if (!sidecar_) return false;
  const sidecar::WantedSet::Look look{.known = sidecar::WantedSet::Known::kThere,
                                      .set = kubernetes_.wanted};
  const bool go = sidecar_->judge(look, leaving, kGrace).go;
  return !sidecar_is_killed() && go;
}

// As broker/control/replication/maintenance does it.
bool Pod::has_drained() {
  if (!node_.up()) return true;
  replog::Replica& replica = node_.storage().replica();
  sim::SimLoop::Task hand_over = [&] {
    replica.set_passive(true);
    if (replica.leading()) ignore_result(replica.transfer({}), "tried again");
  };
  node_.loop().enter(hand_over);
  return !replica.core().leading() || replica.core().membership().voter_count() == 1 ||
         kubernetes_.cluster.world.now_us() - since_us_ >= kDrainMs * kMs;
}

}  // namespace gantry::simtest

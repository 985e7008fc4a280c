// SPDX-License-Identifier: Apache-2.0
#include "broker/control/replication/state_comparison.h"

#include <chrono>
#include <utility>

#include "logging/log.h"

namespace gantry::broker {
namespace {
constexpr Logger kLog("group");
}  // namespace

StateComparison::StateComparison(BrokerContext& context)
    : context_(context),
      timer_(context.loop.every(std::chrono::milliseconds(context.config.compare_state_interval_ms),
                                [this] { compare(); })) {
  context_.storage.add_listener(this);
}

StateComparison::~StateComparison() { context_.storage.remove_listener(this); }

void StateComparison::compare() {
  storage::StoreView& storage = context_.storage;
  if (!storage.leading() || storage.replica().core().membership().members.size() < 2) return;
  if (storage.state().is_digesting()) return;
  // Each state needs only two compare_state commands: one makes all members hash it, and the next
  // carries the leader's hash. So stop after the second until the state changes.
  const bool same = storage.state().last_digest().position == storage.state().applied();
  if (same && std::exchange(compared_same_, true)) return;
  if (!same) compared_same_ = false;
  storage.proposals().compare_state([](const Result<void>& done) {
    if (!done) kLog.info("skipped a comparison of replicated state: {}", done.error().message);
  });
}

void StateComparison::on_state_compared(const state::StateDigest& own, std::uint64_t leaders) {
  ++comparisons_;
  if (own.digest == leaders) return;
  ++context_.stats.state_differences;
  kLog.error(
      "the replicated state of this member differs from the leader's at position {} of the log "
      "(digest {:016x}, the leader's {:016x}): remove this member from its broker set, keep its "
      "store for a report, and let it join again with an empty one and the other members in "
      "raftInitialMembers",
      own.position.v, own.digest, leaders);
}

}  // namespace gantry::broker

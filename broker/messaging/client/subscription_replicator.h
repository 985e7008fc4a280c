// SPDX-License-Identifier: Apache-2.0
// Updates the replicated subscriptions (state::SubscriptionTable) from heartbeats, and decides
// which pulls they may filter. Only the leader writes: each group at most once per kIntervalMs, and
// only if the feature level allows it. Owned by ClientManager, log shard only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/lifetime.h"
#include "state/proposals.h"
#include "state/state_machine.h"

namespace gantry::broker {

struct ConsumerGroup;

// How much of a group's subscriptions the member's own table holds.
enum class Heard : std::uint8_t {
  kPart,  // there may be more: other clients have not been heard of yet
  kAll,   // a heartbeat with all topics has just replaced them
};

// Whether a subscription of version `known` is at least as new as one of version `asked`. A version
// is a client's clock, in ms or ns by its language; those of different units never compare.
bool at_least_as_new(std::int64_t known, std::int64_t asked);

// Where a group without offsets starts in a topic, according to what is replicated (`known`) and to
// the heartbeats at this member (`online`). Either may be null. Heartbeats decide whether there is
// such a position. The replicated one is preferred, because it may be from before a restart or from
// another leader.
std::optional<LogPosition> start_of(std::string_view topic, const state::GroupSubscriptions* known,
                                    const ConsumerGroup* online);

class SubscriptionReplicator {
 public:
  static constexpr std::int64_t kIntervalMs = 5000;

  // All references must outlive this object.
  SubscriptionReplicator(const state::StateMachine& machine, state::Proposals& proposals,
                         Clock& clock);

  // Replicates changes to an online group's subscriptions, now or in a later write_due().
  void note(const std::string& name, const ConsumerGroup& online, Heard heard);
  // Writes changes that have waited for their interval or for the feature level. Call it
  // periodically. A group that has gone offline keeps its replicated entry.
  template <class Find>  // name -> const ConsumerGroup*
  void write_due(Find&& find) {
    if (!may_write()) return;
    for (auto it = groups_.begin(); it != groups_.end();) {
      const auto entry = it++;
      if (!is_due(entry->second)) continue;
      const ConsumerGroup* online = entry->second.waits ? find(entry->first) : nullptr;
      if (online == nullptr) {
        groups_.erase(entry);
      } else {
        write(entry->first, *online, entry->second);
      }
    }
  }
  // Drops pending writes when leadership ends.
  void forget_all() { groups_.clear(); }

 private:
  struct Pace {
    std::int64_t written_ms = 0;  // 0: not yet
    bool waits = false;
    Heard heard = Heard::kPart;  // the maximum since the last write
  };

  bool may_write() const;
  bool is_due(const Pace& pace) const;
  void write(const std::string& name, const ConsumerGroup& online, Pace& pace);

  const state::StateMachine& machine_;
  state::Proposals& proposals_;
  Clock& clock_;
  std::map<std::string, Pace, std::less<>> groups_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

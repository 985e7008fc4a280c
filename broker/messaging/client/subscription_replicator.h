// SPDX-License-Identifier: Apache-2.0
// Replicates the subscriptions that heartbeats report. The leader writes each group at most once
// per kIntervalMs, and when its last consumer leaves. A topic that the consumers have dropped stays
// while the group has a backlog in it, so that retention keeps that backlog. Also decides whether a
// subscription is recent enough to filter a pull. Log shard only.
#pragma once

#include <cstdint>
#include <functional>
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

// Says whether this broker's ClientManager knows all of a group's subscriptions.
enum class Heard : std::uint8_t {
  kPart,  // some may be missing, because not every client has sent its subscriptions yet
  kAll,   // a heartbeat that lists all topics has just replaced the subscriptions
};

// Whether subscription version `known` is at least as new as version `asked`. A version is a
// timestamp, in ms or ns depending on the client library. Returns false if the units differ.
bool at_least_as_new(std::int64_t known, std::int64_t asked);

// Returns the log position at which a CONSUME_FROM_LAST_OFFSET group first subscribed to `topic`.
// Returns nullopt for other groups, or if the position is unknown. The replicated position
// (`known`) is preferred to the one from heartbeats (`online`). Either pointer can be null.
std::optional<LogPosition> start_of(std::string_view topic, const state::GroupSubscriptions* known,
                                    const ConsumerGroup* online);

using HasBacklog = std::function<bool(std::string_view group, std::string_view topic)>;

class SubscriptionReplicator {
 public:
  static constexpr std::int64_t kIntervalMs = 5000;

  // All references must outlive this object.
  SubscriptionReplicator(const state::StateMachine& machine, state::Proposals& proposals,
                         Clock& clock, HasBacklog has_backlog);

  // Replicates changes to an online group's subscriptions, now or in a later write_due().
  void note(const std::string& name, const ConsumerGroup& online, Heard heard);
  // Replicates the group's postponed changes at once. Call it before the group goes offline.
  void flush(const std::string& name, const ConsumerGroup& online);
  // Replicates the subscription changes that were postponed. Call it periodically. The
  // subscriptions of an offline group stay as they are.
  template <class Find>  // `find` maps a group name to its ConsumerGroup*, or null if offline
  void write_due(Find&& find) {
    if (!proposals_.leading()) return;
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
  // Drops the changes that await replication. Called when leadership ends.
  void forget_all() { groups_.clear(); }

 private:
  struct Pace {
    std::int64_t written_ms = 0;  // wall time when the group was last replicated, or 0
    bool waits = false;
    // kAll if a heartbeat has listed all of the group's topics since the last write.
    Heard heard = Heard::kPart;
  };

  // Returns the subscriptions to replicate for a group. `known` is the replicated entry, or null.
  state::GroupSubscriptions wanted(std::string_view name, const state::GroupSubscriptions* known,
                                   const ConsumerGroup& online, Heard heard) const;
  bool is_due(const Pace& pace) const;
  void write(const std::string& name, const ConsumerGroup& online, Pace& pace);

  const state::StateMachine& machine_;
  state::Proposals& proposals_;
  Clock& clock_;
  HasBacklog has_backlog_;
  std::map<std::string, Pace, std::less<>> groups_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

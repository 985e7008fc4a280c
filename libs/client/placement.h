// SPDX-License-Identifier: Apache-2.0
// Moves topics between broker sets (docs/operations/placement.md). Messages never move: sets join a
// topic and leave it. Every step follows from what the brokers hold, so a TopicPlacer may be
// replaced at any moment; the new one only begins its waits again. Calls block, but never sleep.
// Owned by one thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "client/joining.h"
#include "client/set_tables.h"
#include "protocol/topic_placement.h"

namespace gantry::client {

struct SetLeader {
  std::string name{};
  std::string leader{};     // its address; empty if there is none
  bool is_closing = false;  // the whole set is being removed, and stops accepting messages
};

// A topic on one broker set.
struct PlacedPart {
  std::string set;
  protocol::Placement state = protocol::Placement::kAbsent;
  std::string waits_for{};  // empty if the state is final
};

// Whether no set waits for anything.
bool is_complete(const std::vector<PlacedPart>& parts);

// The state that a set takes next, once nothing delays it. A retired set stays retired here; it
// returns to leaving if it has unconsumed messages.
protocol::Placement next_placement(protocol::Placement state, bool is_wanted);

// Returns why these settings forbid moving the topic's keys to other queues, or an empty string.
std::string why_settings_fix(const protocol::TopicConfig& topic);

class TopicPlacer {
 public:
  struct Options {
    // The time within which all clients refresh their routes and rebalance.
    std::chrono::milliseconds settle{60'000};
    bool copies_users = true;
    bool dry_run = false;  // step() only says what each set waits for
  };

  // `connections` and `clock` must outlive this.
  TopicPlacer(Connections& connections, const Clock& clock, Options options)
      : connections_(connections), clock_(clock), options_(options) {}

  // Begins a round of steps, with all sets of the cluster. An unreachable set blocks the topics
  // that it had when it last responded, or all topics if it never has.
  void read(const std::vector<SetLeader>& leaders);

  // Takes every step toward `wanted` that is possible now, and returns the sets that have the topic
  // or are to get it. Repeat read() and step() until is_complete(). The caller has checked that
  // `wanted` names existing sets, at least one, and has asked why_fixed().
  std::vector<PlacedPart> step(const std::string& topic, const Names& wanted);
  // Takes only the steps of leaving and retired sets.
  void watch(const std::string& topic);
  // Copies the other sets' groups, rules and offsets to a set that got the topic by other means.
  Result<void> catch_up(const std::string& topic, const std::string& set, StartAt start);

  // Fails, with the remedy, if the set's settings or users would fail the topic's clients or expose
  // its messages. No step opens such a set.
  Result<void> check_fits(const std::string& topic, const std::string& set);
  // Why the topic's keys must not move to other queues; empty if they may. Fails with
  // kInvalidArgument for a static topic, which cannot move at all.
  Result<std::string> why_fixed(const std::string& topic);
  // Whether the topic has never had a message or a consumer.
  Result<bool> is_unused(const std::string& topic);

  // As of the last read(), and the steps since.
  Names topics() const;
  Names sets_in(const std::string& topic, std::initializer_list<protocol::Placement> states) const;
  const SetTables* tables_of(const std::string& set) const;  // null if it has never responded
  // "broker set NAME (CAUSE)" if one that may have the topic cannot be read; otherwise empty.
  std::string silent_set(const std::string& topic) const;

 private:
  struct Wait {
    protocol::Placement state = protocol::Placement::kAbsent;
    std::int64_t since_us = 0;
  };
  // A set's state and progress in the current round.
  struct Round {
    std::string problem{};  // why the set takes no part
    bool has_groups = false, has_users = false, has_quotas = false;
    Names has_groups_of{};
    std::map<std::string, Result<void>> fits{};  // by the set that it was compared with
    Names has_new_offsets{};                     // topics whose offsets may not be in the log yet
  };
  struct Set {
    SetTables tables{};
    bool is_closing = false;
    bool was_read = false;
    std::map<std::string, Wait> waits{};  // by topic
    Round round{};

    protocol::Placement state_of(const std::string& topic) const;
  };
  using Delay = Result<std::string>;  // what a step waits for, or empty

  Result<void> read_groups_once(Set& set);
  // The sets that have the topic, with their groups. Open sets come first, and among them the
  // writable ones.
  Result<std::vector<const SetTables*>> holders_of(const std::string& topic);
  PlacedPart advance(Set& set, const std::string& topic, const Names& wanted);
  Delay take_step(Set& set, const std::string& topic, protocol::Placement next,
                  const Names& wanted);
  Result<void> change(Set& set, const std::string& topic, protocol::Placement state, Sets holders);
  Result<void> prepare(Set& set, const std::string& topic, Sets holders, StartAt start);
  Delay delay_of_opening(Set& set, const std::string& topic, Sets holders);
  Delay delay_of_leaving(const Set& set, const std::string& topic, const Names& wanted);
  Result<void> drop_outdated_rules(Set& set, const std::string& topic, Sets holders);
  Delay delay_of_retiring(Set& set, const std::string& topic, Sets holders);
  Result<bool> may_open_early(const std::string& topic);
  bool has_settled(Set& set, const std::string& topic);

  Connections& connections_;
  const Clock& clock_;
  const Options options_;
  std::map<std::string, Set> sets_;  // by name
};

}  // namespace gantry::client

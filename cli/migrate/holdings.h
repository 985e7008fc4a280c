// SPDX-License-Identifier: Apache-2.0
// The messages that would be stranded if a broker were removed now.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/migrate/migration.h"

namespace gantry::cli {

struct Holding {
  // docs/start/from-rocketmq.md describes them.
  enum class Kind : std::uint8_t {
    kWritable,
    kWritableNowhere,
    kLag,
    kRetries,
    kDelayed,
    kTimers,
    kUnacknowledged,
    kPopRecords,
    kTransactions,
    kDeadLetters,
    kBroadcast,
    kUnread,
    kUncounted,
    kProxyClients,
    kStopped,
  };
  static constexpr std::array<std::string_view, 15> kKindNames{
      "writable",  "writable-nowhere", "lag",         "retries",       "delayed",
      "timers",    "unacknowledged",   "pop-records", "transactions",  "dead-letters",
      "broadcast", "unread",           "uncounted",   "proxy-clients", "stopped"};
  // Why a group does not consume its lag or its retries, as far as the broker shows it.
  enum class Obstacle : std::uint8_t { kNone, kOffline, kUnsubscribed, kUnreadable };

  Kind kind = Kind::kLag;
  std::int64_t count = 0;
  std::string topic{}, group{};
  Obstacle obstacle = Obstacle::kNone;
  std::string broker{};  // set only for kinds that count a topic's messages

  std::string_view kind_name() const { return kKindNames[static_cast<std::size_t>(kind)]; }
  bool is_ignored(const IgnoredNames& ignored) const;
  std::string text() const;
  // Returns the action that the user must take. Empty if waiting clears the holding.
  std::string remedy(bool is_back) const;
};

struct Holdings {
  std::vector<Holding> items;
  std::int64_t stored = 0;  // grows with every message that arrives in a topic

  void add(Holding holding) {
    if (holding.count > 0) items.push_back(std::move(holding));
  }
};

// Adds each group's lag in the topic, or all its messages if no group consumes it.
Result<void> add_backlog(const Migration& migration, const MigrationSet& set,
                         const std::string& topic, Holdings& holdings);

// A broadcasting consumer keeps its own offsets, and starts at the end of a queue that is new to
// it. So it misses messages if it is stopped while its topic moves, or while a broker leaves.
struct BroadcastGroups {
  client::Names online;
  client::Names stopped;  // no consumer and no offsets; the group may also be unused
};
// Leaves out the stopped groups that the user ignores.
BroadcastGroups find_broadcast_groups(const Migration& migration);

// This is either intended, or the set that has taken the topic over is down.
bool is_writable_nowhere(const Migration& migration, const std::string& topic);

// This is no snapshot: it can miss a message that is just moving from one kind to another.
Result<Holdings> find_holdings(const Migration& migration, const MigrationSet& set);

// The topics that the set's delayed and half messages will go to.
struct AwaitedTopics {
  client::Names names;
  bool is_complete = true;  // false if there are too many messages to read

  bool may_include(const std::string& topic) const { return !is_complete || names.contains(topic); }
};
AwaitedTopics find_awaited_topics(const Migration& migration, const MigrationSet& set,
                                  const Holdings& holdings);

}  // namespace gantry::cli

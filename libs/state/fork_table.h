// SPDX-License-Identifier: Apache-2.0
// The log positions from which queue offsets were assigned a second time (ADR 0045). Changed only
// by StateMachine; readers use it on the log shard.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.h"

namespace gantry::state {

// Consumers may have read messages after `position` that this log does not have.
struct Fork {
  LogPosition position;
  std::int64_t wall_ms = 0;
  std::map<std::string, std::map<std::int32_t, QueueOffset>, std::less<>>
      ends{};  // by topic and id

  // The first offset that may be assigned a second time.
  QueueOffset end_of(std::string_view topic, std::int32_t queue_id) const;
};

// If the topic is created again, these groups may still have offsets of the deleted one.
struct DeletedTopic {
  std::int64_t wall_ms = 0;
  std::vector<std::string> groups;  // sorted
};

class ForkTable {
 public:
  using DeletedTopics = std::map<std::string, DeletedTopic, std::less<>>;
  static constexpr std::int64_t kKeptForMs = std::int64_t{72} * 3'600'000;

  bool empty() const { return forks_.empty() && deleted_.empty(); }
  const std::vector<Fork>& forks() const { return forks_; }  // the oldest first
  const DeletedTopics& deleted() const { return deleted_; }
  // Returns null unless the topic was deleted while this group consumed it.
  const DeletedTopic* deleted_under(std::string_view group, std::string_view topic) const;

 private:
  friend class StateMachine;
  static constexpr std::size_t kForksMax = 4, kDeletedGroupsMax = 10'000;

  void add(Fork fork);
  void add_deleted(const std::string& topic, DeletedTopic deleted);
  bool expires_some(std::int64_t wall_ms) const;
  void expire(std::int64_t wall_ms);

  std::vector<Fork> forks_;
  DeletedTopics deleted_;
  std::size_t deleted_groups_ = 0;      // the sum over deleted_
  std::int64_t oldest_ms_ = INT64_MAX;  // a lower bound of all entries' wall_ms
};

class StateMachine;

// The groups that a fork cannot protect, because they broadcast or have no stored offset. Sorted.
std::vector<std::string> groups_with_own_offsets(const StateMachine& state);

}  // namespace gantry::state

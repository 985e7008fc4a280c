// SPDX-License-Identifier: Apache-2.0
#include "state/fork_table.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/saturating.h"
#include "protocol/group_topics.h"
#include "state.pb.h"
#include "state/state_machine.h"
#include "state/system_topics.h"

namespace gantry::state {

QueueOffset Fork::end_of(std::string_view topic, std::int32_t queue_id) const {
  const auto queues = ends.find(topic);
  if (queues == ends.end()) return QueueOffset(0);
  const auto end = queues->second.find(queue_id);
  return end == queues->second.end() ? QueueOffset(0) : end->second;
}

const DeletedTopic* ForkTable::deleted_under(std::string_view group, std::string_view topic) const {
  const auto found = deleted_.find(topic);
  if (found == deleted_.end()) return nullptr;
  return std::ranges::binary_search(found->second.groups, group) ? &found->second : nullptr;
}

// The oldest fork is kept, so that a crash loop does not displace the fork of a restore.
void ForkTable::add(Fork fork) {
  if (forks_.size() == kForksMax) forks_.erase(forks_.begin() + 1);
  oldest_ms_ = std::min(oldest_ms_, fork.wall_ms);
  forks_.push_back(std::move(fork));
}

void ForkTable::add_deleted(const std::string& topic, DeletedTopic deleted) {
  if (const auto earlier = deleted_.extract(topic))
    deleted_groups_ -= earlier.mapped().groups.size();
  if (deleted.groups.empty() || deleted_groups_ + deleted.groups.size() > kDeletedGroupsMax) return;
  deleted_groups_ += deleted.groups.size();
  oldest_ms_ = std::min(oldest_ms_, deleted.wall_ms);
  deleted_.emplace(topic, std::move(deleted));
}

bool ForkTable::expires_some(std::int64_t wall_ms) const {
  return oldest_ms_ < saturating_add(wall_ms, -kKeptForMs);
}

void ForkTable::expire(std::int64_t wall_ms) {
  if (!expires_some(wall_ms)) return;
  const std::int64_t limit_ms = saturating_add(wall_ms, -kKeptForMs);
  ForkTable old = std::exchange(*this, {});
  for (Fork& fork : old.forks_) {
    if (fork.wall_ms >= limit_ms) add(std::move(fork));
  }
  for (auto& [topic, deleted] : old.deleted_) {
    if (deleted.wall_ms >= limit_ms) add_deleted(topic, std::move(deleted));
  }
}

Result<void> StateMachine::add_fork_part(const proto::ForkPart& part) {
  for (const proto::QueueEnd& entry : part.ends()) {
    GANTRY_TRY(TopicTable::check_queue_end(entry.queue_id(), QueueOffset(entry.end())));
  }
  const LogPosition position(part.position());
  if (forks_.forks_.empty() || forks_.forks_.back().position != position)
    forks_.add({position, part.wall_ms()});
  for (const proto::QueueEnd& entry : part.ends())
    forks_.forks_.back().ends[entry.topic()][entry.queue_id()] = QueueOffset(entry.end());
  return {};
}

void StateMachine::note_deleted_topics(std::span<const std::string> topics, std::int64_t wall_ms) {
  if (feature_level_ < kForksLevel) return;
  std::map<std::string, std::set<std::string>> readers;  // by topic
  for (const std::string& topic : topics) {
    std::set<std::string>& groups = readers[topic];
    if (const auto earlier = forks_.deleted_.find(topic); earlier != forks_.deleted_.end())
      groups.insert(earlier->second.groups.begin(), earlier->second.groups.end());
    for (Fork& fork : forks_.forks_) fork.ends.erase(topic);
  }
  // The cost per group is proportional to the shorter of the two lists.
  const auto note = [&](const std::string& group, const auto& its_topics) {
    if (its_topics.size() < readers.size()) {
      for (const auto& [topic, value] : its_topics) {
        if (const auto found = readers.find(topic); found != readers.end())
          found->second.insert(group);
      }
      return;
    }
    for (auto& [topic, groups] : readers) {
      if (its_topics.contains(topic)) groups.insert(group);
    }
  };
  for (const auto& [group, subscriptions] : subscriptions_.all()) note(group, subscriptions.topics);
  for (const protocol::SubscriptionGroupConfig* const group : groups_.all()) {
    if (const auto* const stored = offsets_.tree().topics(group->group_name))
      note(group->group_name, *stored);
  }
  for (const auto& [topic, groups] : readers)
    forks_.add_deleted(topic, {wall_ms, {groups.begin(), groups.end()}});
}

std::vector<std::string> groups_with_own_offsets(const StateMachine& state) {
  std::vector<std::string> groups;
  for (const protocol::SubscriptionGroupConfig* const group : state.groups().all()) {
    const std::string& name = group->group_name;
    if (is_system_group(name) || is_initial_group(name)) continue;
    const GroupSubscriptions* const known = state.subscriptions().find(name);
    if ((known != nullptr && known->message_model == protocol::MessageModel::kBroadcasting) ||
        std::ranges::all_of(state.offsets().topics_of(name), protocol::is_retry_topic)) {
      groups.push_back(name);
    }
  }
  return groups;
}

}  // namespace gantry::state

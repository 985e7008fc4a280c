// SPDX-License-Identifier: Apache-2.0
// The small tables behind StateMachine. None of them decides anything: they store what was applied.
#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "state/delay_table.h"
#include "state/epoch_table.h"
#include "state/footprint.h"
#include "state/group_table.h"
#include "state/lock_table.h"
#include "state/offset_table.h"
#include "state/subscription_table.h"
#include "state/topic_table.h"

namespace gantry::state {
namespace {

// Inserts or overwrites; tells whether the table changed and whether a key was added.
template <class Config>
bool put_config(StringMap<Config>& table, std::string_view name, Config config, bool& added) {
  const auto it = table.find(name);
  if (it == table.end()) {
    std::string key(name);
    table.emplace(std::move(key), std::move(config));
    added = true;
    return true;
  }
  if (it->second == config) return false;
  it->second = std::move(config);
  return true;
}

template <class Config>
bool erase_config(StringMap<Config>& table, std::string_view name) {
  const auto it = table.find(name);
  if (it == table.end()) return false;
  table.erase(it);
  return true;
}

}  // namespace

const protocol::TopicConfig* TopicTable::find(std::string_view name) const {
  if (const protocol::TopicConfig* found = last_found_.get(name)) return found;
  const auto it = topics_.find(name);
  return it == topics_.end() ? nullptr : last_found_.remember(*it);
}

std::optional<LogPosition> TopicTable::begin(std::string_view name) const {
  const auto it = begins_.find(name);
  return it == begins_.end() ? std::nullopt : std::optional(it->second);
}

bool TopicTable::put(protocol::TopicConfig config, LogPosition made_at) {
  bool added = false;
  const std::string name = config.topic_name;
  if (const auto* before = find(name)) {
    bytes_ -= footprint(*before);
    if (before->mapping) --static_topics_;
  }
  if (config.mapping) ++static_topics_;
  bytes_ += footprint(config);
  const bool changed = put_config(topics_, name, std::move(config), added);
  if (added) {
    order_.insert(find(name));
    set_begin(name, made_at);
  }
  return changed;
}

void TopicTable::set_begin(std::string_view name, LogPosition begin) {
  if (begin.v > 0 && topics_.contains(name)) begins_.try_emplace(std::string(name), begin);
}

const TopicTable::QueueEnds& TopicTable::queue_ends(std::string_view name) const {
  static const QueueEnds kNone;
  const auto it = queue_ends_.find(name);
  return it == queue_ends_.end() ? kNone : it->second;
}

void TopicTable::set_queue_end(std::string_view name, std::int32_t queue_id, QueueOffset end) {
  if (topics_.contains(name)) queue_ends_[std::string(name)][queue_id] = end;
}

const TopicStart* TopicTable::start(std::string_view name) const {
  if (starts_.empty()) return nullptr;
  const auto it = starts_.find(name);
  return it == starts_.end() ? nullptr : &it->second;
}

// An imported topic begins at its first record, and the log's first record has the position 0.
LogPosition TopicTable::retained_from(std::string_view name) const {
  const TopicStart* const retained = start(name);
  const LogPosition made_at = begin(name).value_or(LogPosition(1)) - 1;
  return retained == nullptr ? made_at : std::max(made_at, retained->position);
}

void TopicTable::advance_start(std::string_view name, const TopicStart& to) {
  TopicStart& start = starts_[std::string(name)];
  start.position = std::max(start.position, to.position);
  for (const auto& [queue_id, offset] : to.offsets) {
    if (offset > start.offset(queue_id)) start.offsets[queue_id] = offset;
  }
}

Result<void> TopicTable::check_queue_end(std::int32_t queue_id, QueueOffset end) {
  // its queue entry must be addressable in a file
  constexpr std::int64_t kEndMax = std::int64_t{1} << 56;
  if (queue_id >= 0 && end.v > 0 && end.v < kEndMax) return {};
  return make_error(ErrorCode::kCorrupt, fmt::format("queue {} cannot end at {}", queue_id, end.v));
}

void TopicTable::restart_at(LogPosition end) {
  for (auto& [name, begin] : begins_) begin = std::min(begin, end);
  // These offsets may be given to new messages.
  std::erase_if(starts_, [&](const auto& start) { return start.second.position > end; });
}

bool TopicTable::erase(std::string_view name) {
  const protocol::TopicConfig* const before = find(name);
  if (before == nullptr) return false;
  bytes_ -= footprint(*before);
  if (before->mapping) --static_topics_;
  last_found_.forget();
  order_.erase(before);
  erase_config(begins_, name);
  erase_config(queue_ends_, name);
  erase_config(starts_, name);
  return erase_config(topics_, name);
}

void TopicTable::clear() { *this = TopicTable(); }

const protocol::SubscriptionGroupConfig* GroupTable::find(std::string_view name) const {
  const auto it = groups_.find(name);
  return it == groups_.end() ? nullptr : &it->second;
}

std::int32_t GroupTable::forbidden(std::string_view group, std::string_view topic) const {
  const auto by_topic = forbidden_.find(group);
  if (by_topic == forbidden_.end()) return 0;
  const auto bits = by_topic->second.find(topic);
  return bits == by_topic->second.end() ? 0 : bits->second;
}

bool GroupTable::put(protocol::SubscriptionGroupConfig config) {
  bool added = false;
  const std::string name = config.group_name;
  if (const auto* before = find(name)) bytes_ -= footprint(*before);
  bytes_ += footprint(config);
  const bool changed = put_config(groups_, name, std::move(config), added);
  if (added) order_.insert(find(name));
  return changed;
}

bool GroupTable::erase(std::string_view name) {
  const protocol::SubscriptionGroupConfig* const before = find(name);
  if (before == nullptr) return false;
  bytes_ -= footprint(*before);
  order_.erase(before);
  return erase_config(groups_, name);
}

bool GroupTable::set_forbidden(std::string_view group, std::string_view topic, std::int32_t bits) {
  const std::int32_t before = forbidden(group, topic);
  if (before == bits) return false;
  if (before != 0) forbidden_bytes_ -= footprint_of_ban(group, topic);
  if (bits != 0) {
    forbidden_bytes_ += footprint_of_ban(group, topic);
    forbidden_[std::string(group)][std::string(topic)] = bits;
    return true;
  }
  const auto by_topic = forbidden_.find(group);
  by_topic->second.erase(std::string(topic));
  if (by_topic->second.empty()) forbidden_.erase(by_topic);
  return true;
}

void GroupTable::clear() { *this = GroupTable(); }

QueueOffset DelayTable::next(std::int32_t level) const {
  const auto it = next_.find(level);
  return it == next_.end() ? QueueOffset(0) : it->second;
}

bool DelayTable::advance(std::int32_t level, QueueOffset next) {
  if (next <= this->next(level)) return false;
  next_[level] = next;
  return true;
}

void DelayTable::set(std::int32_t level, QueueOffset next) { next_[level] = next; }

void DelayTable::clear() { *this = DelayTable(); }

std::optional<Epoch> EpochTable::at(LogPosition position) const {
  const auto behind =
      std::upper_bound(epochs_.begin(), epochs_.end(), position,
                       [](LogPosition p, const Epoch& epoch) { return p < epoch.start; });
  if (behind == epochs_.begin()) return std::nullopt;
  return *std::prev(behind);
}

std::optional<Epoch> EpochTable::last() const {
  return epochs_.empty() ? std::nullopt : std::optional<Epoch>(epochs_.back());
}

bool EpochTable::append(const Epoch& epoch) {
  if (!epochs_.empty()) {
    Epoch& last = epochs_.back();
    if (epoch.term < last.term || epoch.start < last.start) return false;
    if (epoch.start == last.start) {
      last = epoch;
      return true;
    }
  }
  epochs_.push_back(epoch);
  return true;
}

void EpochTable::trim(LogPosition begin) {
  const auto behind =
      std::upper_bound(epochs_.begin(), epochs_.end(), begin,
                       [](LogPosition p, const Epoch& epoch) { return p < epoch.start; });
  if (behind != epochs_.begin()) epochs_.erase(epochs_.begin(), std::prev(behind));
}

void LockTable::put(std::string_view group, LockedQueue queue, LockOwner owner) {
  auto it = groups_.find(group);
  if (it == groups_.end()) it = groups_.emplace(std::string(group), Queues{}).first;
  it->second.insert_or_assign(std::move(queue), std::move(owner));
}

void LockTable::release(std::string_view group, std::string_view client, const LockedQueue& queue) {
  const auto it = groups_.find(group);
  if (it == groups_.end()) return;
  const auto owner = it->second.find(queue);
  if (owner == it->second.end() || owner->second.client != client) return;
  it->second.erase(owner);
  if (it->second.empty()) groups_.erase(it);
}

void LockTable::drop_expired(std::int64_t time_ms) {
  for (auto& [group, queues] : groups_) {
    std::erase_if(queues, [&](const auto& entry) { return entry.second.renewed_ms < time_ms; });
  }
  std::erase_if(groups_, [](const auto& entry) { return entry.second.empty(); });
}

void LockTable::remove(std::string_view group) {
  const auto it = groups_.find(group);
  if (it != groups_.end()) groups_.erase(it);
}

const GroupSubscriptions* SubscriptionTable::find(std::string_view group) const {
  const auto it = groups_.find(group);
  return it == groups_.end() ? nullptr : &it->second;
}

void SubscriptionTable::put(std::string_view group, GroupSubscriptions subscriptions) {
  if (subscriptions.topics.empty()) return remove(group);
  if (const auto* before = find(group)) bytes_ -= footprint(*before);
  bytes_ += footprint(subscriptions);
  groups_.insert_or_assign(std::string(group), std::move(subscriptions));
}

void SubscriptionTable::forget_starts(std::span<const std::string> topics) {
  const std::set<std::string_view> gone(topics.begin(), topics.end());
  const auto is_gone = [&gone](const auto& start) { return gone.contains(start.first); };
  for (auto& [group, subscriptions] : groups_) {
    if (std::ranges::none_of(subscriptions.starts, is_gone)) continue;
    bytes_ -= footprint(subscriptions);
    std::erase_if(subscriptions.starts, is_gone);
    bytes_ += footprint(subscriptions);
  }
}

void SubscriptionTable::remove(std::string_view group) {
  const auto it = groups_.find(group);
  if (it == groups_.end()) return;
  bytes_ -= footprint(it->second);
  groups_.erase(it);
}

}  // namespace gantry::state

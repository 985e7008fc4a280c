// SPDX-License-Identifier: Apache-2.0
// A value per (group, topic, queueId), found without building a composite key. Plain container for
// the log shard; no thread rules of its own.
#pragma once

#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "base/string_hash.h"
#include "base/work_budget.h"
#include "state/offset_load.h"

namespace gantry::state {

using TopicNames = std::unordered_set<std::string_view>;

using GroupAndTopic = std::pair<std::string_view, std::string_view>;
// The next group and topic of a walk in slices.
using RowCursor = std::pair<std::string, std::string>;
// Whether a tree also keeps its pairs of group and topic sorted, so that it can be walked in
// slices.
enum class RowOrder : std::uint8_t { kNone, kKept };

template <class V, RowOrder kOrder = RowOrder::kNone>
class QueueTree {
 public:
  using Queues = std::map<std::int32_t, V>;
  using Topics = StringMap<Queues>;

  // The values of one group in one topic.
  struct Row {
    const std::string& group() const { return *group_name; }
    const std::string& topic() const { return of_topic->first; }
    const Queues& queues() const { return of_topic->second; }

    const std::string* group_name;
    const typename Topics::value_type* of_topic;
  };
  struct ByNames {
    using is_transparent = void;
    bool operator()(const auto& a, const auto& b) const { return names(a) < names(b); }
    static GroupAndTopic names(const Row& row) { return {row.group(), row.topic()}; }
    static GroupAndTopic names(const GroupAndTopic& key) { return key; }
  };
  // It points into the tree, so it cannot be copied.
  struct Rows : std::set<Row, ByNames> {
    Rows() = default;
    Rows(Rows&&) noexcept = default;
    Rows& operator=(Rows&&) noexcept = default;
  };
  const Rows& rows() const
    requires(kOrder == RowOrder::kKept)
  {
    return rows_;
  }

  const Topics* topics(std::string_view group) const {
    const auto it = groups_.find(group);
    return it == groups_.end() ? nullptr : &it->second;
  }
  const Queues* queues(std::string_view group, std::string_view topic) const {
    const Topics* by_topic = topics(group);
    if (by_topic == nullptr) return nullptr;
    const auto it = by_topic->find(topic);
    return it == by_topic->end() ? nullptr : &it->second;
  }
  const V* find(std::string_view group, std::string_view topic, std::int32_t queue_id) const {
    const Queues* by_queue = queues(group, topic);
    if (by_queue == nullptr) return nullptr;
    const auto it = by_queue->find(queue_id);
    return it == by_queue->end() ? nullptr : &it->second;
  }
  Queues* queues(std::string_view group, std::string_view topic) {
    return const_cast<Queues*>(std::as_const(*this).queues(group, topic));
  }
  // Returns the tree's own copies of both names, which must have a value. They live as long as it.
  std::pair<const std::string*, const std::string*> names(std::string_view group,
                                                          std::string_view topic) const {
    const auto by_topic = groups_.find(group);
    return {&by_topic->first, &by_topic->second.find(topic)->first};
  }
  V* find(std::string_view group, std::string_view topic, std::int32_t queue_id) {
    return const_cast<V*>(std::as_const(*this).find(group, topic, queue_id));
  }
  // Inserts a default value if there is none.
  V& at(std::string_view group, std::string_view topic, std::int32_t queue_id) {
    Queues& queues = queues_of(group, topic);
    const auto [it, added] = queues.try_emplace(queue_id);
    if (added) recount(group, topic, queues.size() - 1, queues.size());
    return it->second;
  }
  void put_queues(std::string_view group, std::string_view topic, Queues queues) {
    Queues& kept = queues_of(group, topic);
    recount(group, topic, kept.size(), queues.size());
    kept = std::move(queues);
  }

  bool erase(std::string_view group, std::string_view topic, std::int32_t queue_id) {
    const auto by_topic = groups_.find(group);
    if (by_topic == groups_.end()) return false;
    const auto by_queue = by_topic->second.find(topic);
    if (by_queue == by_topic->second.end() || by_queue->second.erase(queue_id) == 0) return false;
    recount(group, topic, by_queue->second.size() + 1, by_queue->second.size());
    if (by_queue->second.empty()) erase_topic(group, by_topic->second, topic);
    if (by_topic->second.empty()) groups_.erase(by_topic);
    return true;
  }
  bool erase(std::string_view group, std::string_view topic) {
    const auto by_topic = groups_.find(group);
    if (by_topic == groups_.end() || !erase_topic(group, by_topic->second, topic)) return false;
    if (by_topic->second.empty()) groups_.erase(by_topic);
    return true;
  }
  bool erase_group(std::string_view group) {
    const auto it = groups_.find(group);
    if (it == groups_.end()) return false;
    for (const auto& [topic, queues] : it->second) forget_row(group, topic, queues);
    groups_.erase(it);
    return true;
  }
  // Erases `topic` from every group.
  bool erase_topic(std::string_view topic) {
    bool erased = false;
    for (auto it = groups_.begin(); it != groups_.end();) {
      if (erase_topic(it->first, it->second, topic)) erased = true;
      it = it->second.empty() ? groups_.erase(it) : std::next(it);
    }
    return erased;
  }
  // Erases these topics from every group. The cost per group is that of the shorter list.
  bool erase_topics(const TopicNames& names) {
    bool erased = false;
    for (auto it = groups_.begin(); it != groups_.end();) {
      const std::size_t before = it->second.size();
      erase_topics(it->first, it->second, names);
      erased = erased || it->second.size() < before;
      it = it->second.empty() ? groups_.erase(it) : std::next(it);
    }
    return erased;
  }
  void clear() { *this = QueueTree(); }
  bool empty() const { return groups_.empty(); }

  // The memory use of the tree if each value were a consumer offset.
  const OffsetLoad& load() const { return load_; }

  // visit(group, topic, queues), in no particular order.
  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const auto& [group, by_topic] : groups_) {
      for (const auto& [topic, by_queue] : by_topic) visit(group, topic, by_queue);
    }
  }
  template <class Visit>
  void for_each(Visit&& visit) {
    for (auto& [group, by_topic] : groups_) {
      for (auto& [topic, by_queue] : by_topic) visit(group, topic, by_queue);
    }
  }
  // The same in slices, and in order. Returns true after the last row.
  template <class Visit>
  bool walk(RowCursor& next, WorkBudget& budget, Visit&& visit) const {
    constexpr WorkBudget::Cost kQueueCost{1000};
    for (auto row = rows().lower_bound(GroupAndTopic(next)); row != rows().end(); ++row) {
      if (budget.is_spent()) {
        next = {row->group(), row->topic()};
        return false;
      }
      budget.spend(kQueueCost, row->queues().size());
      visit(row->group(), row->topic(), row->queues());
    }
    return true;
  }
  // visit(group, topic) for these topics. Costs as much as erase_topics().
  template <class Visit>
  void for_each_of(const TopicNames& names, Visit&& visit) const {
    for (const auto& [group, by_topic] : groups_) {
      if (names.size() < by_topic.size()) {
        for (const std::string_view name : names) {
          if (by_topic.contains(name)) visit(group, name);
        }
        continue;
      }
      for (const auto& entry : by_topic) {
        if (names.contains(entry.first)) visit(group, entry.first);
      }
    }
  }

 private:
  Queues& queues_of(std::string_view group, std::string_view topic) {
    auto by_topic = groups_.find(group);
    if (by_topic == groups_.end()) by_topic = groups_.try_emplace(std::string(group)).first;
    auto by_queue = by_topic->second.find(topic);
    if (by_queue == by_topic->second.end()) {
      by_queue = by_topic->second.try_emplace(std::string(topic)).first;
      if constexpr (kOrder == RowOrder::kKept) rows_.insert(Row{&by_topic->first, &*by_queue});
    }
    return by_queue->second;
  }
  bool erase_topic(std::string_view group, Topics& by_topic, std::string_view topic) {
    const auto it = by_topic.find(topic);
    if (it == by_topic.end()) return false;
    forget_row(group, topic, it->second);
    by_topic.erase(it);
    return true;
  }
  void erase_topics(std::string_view group, Topics& by_topic, const TopicNames& names) {
    if (names.size() < by_topic.size()) {
      for (const std::string_view name : names) erase_topic(group, by_topic, name);
      return;
    }
    std::erase_if(by_topic, [&](const auto& entry) {
      if (!names.contains(entry.first)) return false;
      forget_row(group, entry.first, entry.second);
      return true;
    });
  }
  void forget_row(std::string_view group, std::string_view topic, const Queues& queues) {
    recount(group, topic, queues.size(), 0);
    if constexpr (kOrder == RowOrder::kKept) rows_.erase(rows_.find(GroupAndTopic(group, topic)));
  }
  void recount(std::string_view group, std::string_view topic, std::size_t queues_before,
               std::size_t queues_now) {
    load_ += load_of(group, topic, queues_now);
    load_ -= load_of(group, topic, queues_before);
  }

  StringMap<Topics> groups_;
  Rows rows_;
  OffsetLoad load_;
};

}  // namespace gantry::state

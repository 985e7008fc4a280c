// SPDX-License-Identifier: Apache-2.0
// The popped, unacknowledged messages, as committed (docs/internals/adr/0019-pop.md). There is one
// window for each group and queue. It begins at the group's committed offset, and its messages
// without a lease count as consumed. A queue without leases needs no window. Changed only by
// StateMachine; readers use it on the log shard.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/types.h"
#include "state/pop_steps.h"
#include "state/queue_tree.h"
#include "state/sorted_window.h"

namespace gantry::state {

class PopWindow {
 public:
  using Lease = std::pair<QueueOffset, PopLease>;
  struct OffsetOf {
    QueueOffset operator()(const Lease& lease) const { return lease.first; }
  };
  using Leases = SortedWindow<Lease, OffsetOf>;
  using ByTime = SortedWindow<std::pair<std::int64_t, QueueOffset>>;  // visible_ms and offset

  // All messages before begin() are consumed. No message from next() on has been popped.
  QueueOffset begin() const { return leases_.empty() ? next_ : leases_.begin()->first; }
  QueueOffset next() const { return next_; }
  const Leases& leases() const { return leases_; }
  const ByTime& by_time() const { return by_time_; }
  const PopLease* find(QueueOffset offset) const;
  // The attempt id of the newest orderly pop, or empty if it had none.
  const std::string& attempt() const { return attempt_; }

 private:
  friend class PopTable;
  void put(QueueOffset offset, const PopLease& lease);
  void take(const PopTake& take, bool with_fresh);
  void finish(const PopFinish& finish);
  void hide(const PopHide& hide);

  QueueOffset next_;
  Leases leases_;
  ByTime by_time_;
  std::string attempt_;
};

class PopTable {
 public:
  using Tree = QueueTree<PopWindow, RowOrder::kKept>;

  const PopWindow* find(std::string_view group, std::string_view topic,
                        std::int32_t queue_id) const {
    return tree_.find(group, topic, queue_id);
  }
  const Tree& tree() const { return tree_; }
  std::size_t leases() const { return leases_; }  // of all windows
  // An empty name matches any. Lite topics count toward their parent topic.
  std::size_t leases_of(std::string_view group, std::string_view topic) const;

 private:
  friend class StateMachine;
  // Applies the step for a group whose offset is `committed`, and returns the new offset. Returns
  // nullopt and does nothing if something else has changed the offset meanwhile.
  std::optional<QueueOffset> apply(const PopStep& step, std::optional<QueueOffset> committed);
  void drop(std::string_view group, std::string_view topic, std::int32_t queue_id);
  void drop(std::string_view group, std::string_view topic);  // an empty name means any
  void drop(const TopicNames& topics);                        // of every group
  void restore(PopHeld held);
  void clear() { *this = PopTable(); }
  void count();

  Tree tree_;
  std::size_t leases_ = 0;
};

}  // namespace gantry::state

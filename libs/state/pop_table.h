// SPDX-License-Identifier: Apache-2.0
// What consumers have taken by POP and not acknowledged yet, as committed
// (docs/internals/adr/0019-pop.md). There is one window for each group and queue. It begins at the
// group's committed offset; what lies in it without a lease is done with. A queue without leases
// needs no window. Changed only by StateMachine; readers use it on the log shard.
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

  // All before it is done with, and nobody has taken anything from next() on.
  QueueOffset begin() const { return leases_.empty() ? next_ : leases_.begin()->first; }
  QueueOffset next() const { return next_; }
  const Leases& leases() const { return leases_; }
  const ByTime& by_time() const { return by_time_; }
  const PopLease* find(QueueOffset offset) const;
  // Of the newest pop in order; empty: it had none.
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
  // An empty name means any. Lite topics count for the topic that they are in.
  std::size_t leases_of(std::string_view group, std::string_view topic) const;

 private:
  friend class StateMachine;
  // Takes the step for a group whose offset is `committed`. Returns the offset that it has then;
  // nullopt: the step had no effect, because the offset was changed from outside meanwhile.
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

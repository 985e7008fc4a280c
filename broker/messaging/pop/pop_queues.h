// SPDX-License-Identifier: Apache-2.0
// The leader's view of POP queues: the committed state plus the takes in flight. Log shard only.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "broker/messaging/context.h"
#include "state/pop_steps.h"
#include "state/pop_table.h"
#include "state/queue_tree.h"

namespace gantry::broker {

class PopQueues {
 public:
  explicit PopQueues(MessagingContext& context) : context_(context) {}

  struct View {
    std::optional<QueueOffset> from;                     // for PopTake
    const state::PopWindow* window = nullptr;            // null: nothing has been taken
    const std::set<QueueOffset>* taken_again = nullptr;  // null if no take is in flight
    // The group's offset was just moved from outside POP. Do not read until that is committed.
    bool unsettled = false;
  };
  View view(const state::QueueKey& of) const;

  void begin_take(const state::QueueKey& of, const state::PopTake& take);
  // Call when the take is applied or has failed. `term` is term() at the time of its proposal.
  // Returns false if some of its messages were not leased.
  bool end_take(const state::QueueKey& of, const state::PopTake& take, std::uint64_t term);
  void begin_term() {
    queues_.clear();
    ++term_;
  }
  std::uint64_t term() const { return term_; }

 private:
  struct Taking {
    int takes = 0;
    QueueOffset next;  // `to` of the newest take
    std::set<QueueOffset> again;
    bool void_ = false;  // a take had no effect, so the later ones have none either
  };

  MessagingContext& context_;
  state::QueueTree<Taking> queues_;
  std::uint64_t term_ = 0;  // a local counter, not the Raft term
};

}  // namespace gantry::broker

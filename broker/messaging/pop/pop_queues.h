// SPDX-License-Identifier: Apache-2.0
// The leader's view of POP queues: the committed state plus the takes in flight. A take (PopTake)
// is the state change that leases messages of one queue to a consumer. Log shard only.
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
    // The offset of the first message not yet popped; nullopt if the group has no offset here.
    std::optional<QueueOffset> from;
    // The popped but unacknowledged messages according to the committed state, or null.
    const state::PopWindow* window = nullptr;
    // The offsets that uncommitted pops redeliver, or null if no pop is in flight.
    const std::set<QueueOffset>* taken_again = nullptr;
    // The group's offset was just changed by something other than POP, such as a reset. The queue
    // must not be read until the changes in flight are committed.
    bool unsettled = false;
  };
  View view(const state::QueueKey& of) const;

  // Tells cheaply which of a topic's queues have nothing for a group. It is valid until the state
  // changes or a take begins.
  class Idle {
   public:
    Idle() = default;  // knows no idle queue
    Idle(const PopQueues& queues, std::string_view group, std::string_view topic);
    // True if the group has popped and acknowledged all messages. False if that is not certain.
    bool contains(std::int32_t queue_id) const;

   private:
    const index::QueueStore* store_ = nullptr;
    std::string_view topic_;
    const state::OffsetTable::Tree::Queues* committed_ = nullptr;
    const state::PopTable::Tree::Queues* windows_ = nullptr;
  };

  void begin_take(const state::QueueKey& of, const state::PopTake& take);
  // Stops tracking `take`, which has been applied or has failed. Returns whether the consumer got
  // all its leases. `term` is the value of term() when `take` was proposed.
  bool end_take(const state::QueueKey& of, const state::PopTake& take, std::uint64_t term);
  void begin_term() {
    queues_.clear();
    ++term_;
  }
  std::uint64_t term() const { return term_; }

 private:
  struct Taking {
    int takes = 0;
    QueueOffset next;  // The offset up to which the pops in flight have read the queue.
    std::set<QueueOffset> again;
    // Set when a pop has failed to lease its new messages. That voids the later pops in flight,
    // because each starts where the previous one ended.
    bool void_ = false;
  };

  MessagingContext& context_;
  state::QueueTree<Taking> queues_;
  // Counts the terms that this member has led. end_take() uses it to ignore pops of earlier terms.
  std::uint64_t term_ = 0;
};

}  // namespace gantry::broker

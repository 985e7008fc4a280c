// SPDX-License-Identifier: Apache-2.0
// The leader's view of the queues that are consumed by POP: what is committed, and which messages
// are being taken by steps that are still on their way. Log shard only.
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
    const std::set<QueueOffset>* taken_again = nullptr;  // null: nothing is on its way
    // Somebody else has just moved the group in this queue. What is there shows when that is
    // committed.
    bool unsettled = false;
  };
  View view(const state::QueueKey& of) const;

  void on_its_way(const state::QueueKey& of, const state::PopTake& take);
  // It has been applied, or never will be. `term`: what it was when it was sent. False: it had no
  // effect on some of its messages.
  bool landed(const state::QueueKey& of, const state::PopTake& take, std::uint64_t term);
  // Another term of this member begins.
  void begin_term() {
    queues_.clear();
    ++term_;
  }
  std::uint64_t term() const { return term_; }

 private:
  struct Taking {
    int takes = 0;
    QueueOffset next;  // behind the newest of them
    std::set<QueueOffset> again;
    bool void_ = false;  // one had no effect, so that those behind it have none either
  };

  MessagingContext& context_;
  state::QueueTree<Taking> queues_;
  std::uint64_t term_ = 0;  // counts those of this process
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Finds a position before which the committed state has no pending timer, delayed message or open
// transaction. The result may be too low, but never too high. Log shard only.
#pragma once

#include "index/queue_store.h"
#include "state/state_machine.h"

namespace gantry::storage {

class PendingBegin {
 public:
  // Each call reads a limited number of index entries, continuing where the previous call stopped.
  // The queues must contain the records before `end`.
  LogPosition find(const index::QueueStore& queues, const state::StateMachine& state,
                   LogPosition end);

 private:
  LogPosition of_timers(const index::QueueStore& queues, const state::StateMachine& state,
                        LogPosition end);

  QueueOffset timers_from_;
  LogPosition timers_begin_;
};

}  // namespace gantry::storage

// SPDX-License-Identifier: Apache-2.0
// Preserves a queue's end offset after retention has deleted all its messages. A member that builds
// its queues from the log would otherwise count from 0 again, and consumers, whose offsets are
// higher, would skip the new messages. Log shard only.
#pragma once

#include <deque>
#include <memory>

#include "base/lifetime.h"
#include "runtime/slices.h"
#include "state/proposals.h"
#include "state/state_machine.h"
#include "storage/parts.h"

namespace gantry::storage {

class QueueEnds {
 public:
  QueueEnds(Parts& parts, state::Proposals& proposals) : parts_(parts), proposals_(proposals) {}
  QueueEnds(const QueueEnds&) = delete;
  QueueEnds& operator=(const QueueEnds&) = delete;

  // Sets the ends of empty queues from the state, or from consumers' offsets while the feature
  // level records no ends. Call it before a new leader appends a message.
  void restore();
  // Proposes the ends of the queues that have no message from `log_begin` on. Has no effect on a
  // follower. `done` gets an error if any of the proposals so far did not reach the log.
  void note(LogPosition log_begin, state::Proposals::Done done);
  // The same for the part of the log that is already trimmed, in a later loop iteration.
  void note_soon();

 private:
  struct Round {
    LogPosition log_begin;
    Term term;
    state::Proposals::Done done;
    index::QueueStore::Walk walk{};
    Result<void> status{};
  };
  void start_round();
  bool note_some(const std::shared_ptr<Round>& round, WorkBudget& budget);

  Parts& parts_;
  state::Proposals& proposals_;
  std::deque<std::shared_ptr<Round>> rounds_;  // the first one is running
  runtime::Slices slices_{parts_.loop, parts_.clock};
  Lifetime lifetime_;
};

}  // namespace gantry::storage

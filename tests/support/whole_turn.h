// SPDX-License-Identifier: Apache-2.0
// For tests that look at what a shard did: a task, and everything that the end of its turn does.
#pragma once

#include <future>

#include "runtime/shard.h"

namespace gantry::testing {

// Runs `task` on the shard and waits until the turn it ran in is over. A task that is posted behind
// it would not do: other threads post as well, and so it may still run in the same turn.
template <class Task>
void run_whole_turn(runtime::Shard& shard, Task&& task) {
  struct TurnOver final : runtime::IterationHook {
    explicit TurnOver(runtime::Shard& s) : IterationHook(Phase::kSockets), shard(s) {}
    void on_iteration_end() override {
      shard.post([this] { done.set_value(); });
    }
    runtime::Shard& shard;
    std::promise<void> done;
  };
  TurnOver over(shard);
  shard.post([&] {
    task();
    shard.schedule(over);
  });
  over.done.get_future().get();
}

}  // namespace gantry::testing

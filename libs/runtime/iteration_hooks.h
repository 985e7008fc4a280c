// SPDX-License-Identifier: Apache-2.0
// The hooks of one turn of a loop, in the order of their phase. Hooks are few and each is in it at
// most once. For implementations of Loop.
#pragma once

#include <array>
#include <utility>
#include <vector>

#include "runtime/loop.h"

namespace gantry::runtime {

class IterationHooks {
 public:
  // Hooks that keep scheduling each other must not keep sockets and timers waiting for ever. This
  // is the one exception to what Loop::schedule() promises.
  static constexpr int kRunsMax = 256;

  // False: it is in already.
  bool add(IterationHook& hook) {
    if (hook.scheduled_) return false;
    hook.scheduled_ = true;
    (runs_ < kRunsMax ? list_of(hook).entries : postponed_).push_back(&hook);
    return true;
  }

  void remove(IterationHook& hook) {
    if (!hook.scheduled_) return;
    hook.scheduled_ = false;
    for (IterationHook*& entry : list_of(hook).entries) {
      if (entry == &hook) entry = nullptr;
    }
    std::erase(postponed_, &hook);
  }

  // Runs every hook, also those that are added meanwhile. True: some were added after kRunsMax
  // runs, and need another turn.
  [[nodiscard]] bool run() {
    while (IterationHook* hook = take()) {
      hook->scheduled_ = false;
      ++runs_;
      hook->on_iteration_end();
    }
    runs_ = 0;
    if (postponed_.empty()) return false;
    for (IterationHook* hook : std::exchange(postponed_, {}))
      list_of(*hook).entries.push_back(hook);
    return true;
  }

 private:
  struct List {
    std::vector<IterationHook*> entries;
    std::size_t next = 0;
  };
  List& list_of(const IterationHook& hook) { return lists_[static_cast<std::size_t>(hook.phase_)]; }

  // The next hook in order of phase, or null when none is left.
  IterationHook* take() {
    for (List& list : lists_) {
      while (list.next < list.entries.size()) {
        if (IterationHook* hook = std::exchange(list.entries[list.next++], nullptr)) return hook;
      }
      list.entries.clear();
      list.next = 0;
    }
    return nullptr;
  }

  std::array<List, 4> lists_;  // one for each phase
  std::vector<IterationHook*> postponed_;
  int runs_ = 0;  // in this turn
};

}  // namespace gantry::runtime

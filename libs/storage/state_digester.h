// SPDX-License-Identifier: Apache-2.0
// Incrementally computes the hash with which members compare their states. Log shard only.
#pragma once

#include "runtime/slices.h"
#include "state/state_machine.h"
#include "storage/parts.h"

namespace gantry::storage {

class StateDigester final : private state::StateMachine::Listener {
 public:
  explicit StateDigester(Parts& parts) : state_(parts.state), slices_(parts.loop, parts.clock) {
    state_.add_listener(this);
    if (state_.is_digesting()) start();  // the replay at start-up has begun it
  }
  ~StateDigester() override { state_.remove_listener(this); }
  StateDigester(const StateDigester&) = delete;
  StateDigester& operator=(const StateDigester&) = delete;

 private:
  void on_digest_begun() override { start(); }
  void start() {
    if (slices_.is_running()) return;
    slices_.start_later({[this](WorkBudget& budget) { return state_.continue_digest(budget); }});
  }

  state::StateMachine& state_;
  runtime::Slices slices_;
};

}  // namespace gantry::storage

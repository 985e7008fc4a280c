// SPDX-License-Identifier: Apache-2.0
// Checks that all members hold the same replicated state, by comparing digests every
// compareStateInterval. A difference means a bug or faulty memory. It is only reported, because
// stopping the member would not repair it. Log shard only.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/common/stats.h"
#include "broker/control/context.h"
#include "state/state_machine.h"

namespace gantry::broker {

class StateComparison final : private state::StateMachine::Listener {
 public:
  explicit StateComparison(BrokerContext& context);
  ~StateComparison() override;

  std::uint64_t comparisons() const { return comparisons_; }
  std::uint64_t differences() const { return context_.stats.state_differences; }

 private:
  void on_state_compared(const state::StateDigest& own, std::uint64_t leaders) override;
  void compare();

  BrokerContext& context_;
  std::uint64_t comparisons_ = 0;
  bool compared_same_ = false;
  std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::broker

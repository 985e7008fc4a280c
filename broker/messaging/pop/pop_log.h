// SPDX-License-Identifier: Apache-2.0
// Writes what consumers do by POP into the log: everything of a turn together. Leader only, log
// shard only.
#pragma once

#include <functional>
#include <vector>

#include "base/result.h"
#include "broker/messaging/context.h"
#include "state/pop_steps.h"

namespace gantry::broker {

class PopLog final : private runtime::IterationHook {
 public:
  // When the steps are applied, or with an error when they never will be.
  using Done = std::move_only_function<void(const Result<void>&)>;

  explicit PopLog(MessagingContext& context) : IterationHook(Phase::kAppend), context_(context) {}
  ~PopLog() override { context_.loop.unschedule(*this); }

  void add(std::vector<state::PopStep> steps, Done done);

 private:
  void on_iteration_end() override { write(); }
  void write();

  MessagingContext& context_;
  std::vector<state::PopStep> steps_;
  std::vector<Done> done_;
  std::size_t bytes_ = 0;  // about what they take in the log
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Batches the POP state changes of one loop iteration into one replicated command. Leader only, log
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
  // Called when the state changes are applied, or with an error if they never will be.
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
  std::size_t bytes_ = 0;  // the estimated size of steps_ in the log
};

}  // namespace gantry::broker

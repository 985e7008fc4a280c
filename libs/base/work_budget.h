// SPDX-License-Identifier: Apache-2.0
// Limits how much of a long job runs in one loop iteration. The job reports an estimate of each
// piece's cost and reads no clock, so it is split in the same way in every run.
#pragma once

#include <chrono>
#include <cstddef>

namespace gantry {

class WorkBudget {
 public:
  using Cost = std::chrono::nanoseconds;

  explicit WorkBudget(Cost total) : left_(total) {}
  static WorkBudget unlimited() { return WorkBudget(Cost::max()); }

  void spend(Cost each, std::size_t times = 1) { left_ -= each * static_cast<Cost::rep>(times); }
  bool is_spent() const { return left_ <= Cost(0); }

 private:
  Cost left_;
};

}  // namespace gantry

// SPDX-License-Identifier: Apache-2.0
// Limits uninterrupted filtering work, because other clients wait meanwhile. It adds up estimates
// instead of reading a clock, so the same request always gets the same response.
#pragma once

#include <cstddef>

namespace gantry::broker {

class FilterBudget {
 public:
  // To read the queues for one pull or pop.
  static FilterBudget for_request() { return FilterBudget(1'000'000); }
  // To find the waiting requests that want the messages of one commit.
  static FilterBudget for_commit() { return FilterBudget(5'000'000); }

  void spend_ns(std::size_t ns) { spent_ns_ += ns; }
  // A queue entry or a waiting request was looked at.
  void spend_on_look() { spend_ns(16); }
  // A record was read but not delivered.
  void spend_on_record(std::size_t bytes) { spend_ns(100 + bytes / 4); }
  bool is_spent() const { return spent_ns_ >= limit_ns_; }

 private:
  explicit FilterBudget(std::size_t limit_ns) : limit_ns_(limit_ns) {}

  std::size_t limit_ns_;
  std::size_t spent_ns_ = 0;
};

}  // namespace gantry::broker

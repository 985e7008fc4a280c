// SPDX-License-Identifier: Apache-2.0
// Walks a hash table in slices, between which the table may change. Every entry that stays in the
// table throughout is visited. A rehash restarts the walk, so an entry can be visited twice.
#pragma once

#include <cstddef>
#include <utility>

#include "base/work_budget.h"

namespace gantry {

class BucketWalk {
 public:
  // Erases the entries for which `keep(entry)` returns false. Returns true at the end of the table;
  // the next call then begins a new walk.
  bool keep_if(auto& table, WorkBudget& budget, const auto& keep) {
    constexpr WorkBudget::Cost kBucketCost{20}, kEntryCost{500};
    if (std::exchange(buckets_, table.bucket_count()) != table.bucket_count()) next_ = 0;
    for (; next_ < buckets_; ++next_) {
      if (budget.is_spent()) return false;
      budget.spend(kBucketCost);
      for (auto at = table.begin(next_); at != table.end(next_);) {
        auto& entry = *at++;
        budget.spend(kEntryCost);
        if (!keep(entry)) table.erase(table.find(entry.first));
      }
    }
    next_ = 0;
    return true;
  }

 private:
  std::size_t next_ = 0, buckets_ = 0;
};

}  // namespace gantry

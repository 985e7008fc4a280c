// SPDX-License-Identifier: Apache-2.0
// Limits how often pending records are written again, so that many of them cannot keep the disk
// busy for ever. Within one pass, each record moves at most once. Plain value.
#pragma once

#include <cstdint>

#include "base/types.h"

namespace gantry::broker {

class RelocationBudget {
 public:
  // The records before the result may move now. A new pass begins when as many new bytes have been
  // written as the last one has moved, or after `period_us`.
  LogPosition limit(LogPosition log_end, std::int64_t now_us, std::int64_t period_us) {
    if (log_end - pass_end_ >= 2 * moved_bytes_ || now_us - pass_began_us_ >= period_us) {
      pass_end_ = log_end;
      pass_began_us_ = now_us;
      moved_bytes_ = 0;
    }
    return pass_end_;
  }
  void spend(std::int64_t bytes) { moved_bytes_ += bytes; }

 private:
  LogPosition pass_end_;
  std::int64_t pass_began_us_ = 0, moved_bytes_ = 0;
};

}  // namespace gantry::broker

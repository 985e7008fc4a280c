// SPDX-License-Identifier: Apache-2.0
// Limits how often pending records, such as timers, are rewritten at the end of the log, so that
// they cannot keep the disk busy for ever. A record moves at most once per pass. Plain value.
#pragma once

#include <cstdint>

#include "base/types.h"

namespace gantry::broker {

class RelocationBudget {
 public:
  // Returns the position below which records may be relocated now. That position advances to
  // `log_end` after `period_us`, or once as many new bytes have been written as were relocated.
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

// SPDX-License-Identifier: Apache-2.0
#include "storage/write_back.h"

#include <cstddef>

#include "logging/log.h"

namespace gantry::storage {
namespace {
constexpr Logger kLog("storage");

bool check_written(const Result<void>& written) {
  static RateLimit limit(30000);
  if (!written) kLog.warn(limit, "writing consume queues failed: {}", written.error().message);
  return written.has_value();
}

}  // namespace

void WriteBack::begin_round() {
  if (slices_.is_running()) return;
  const auto write = [this, left = parts_.queues.dirty_count()](WorkBudget& budget) mutable {
    return !check_written(parts_.queues.write_back_some(left, budget)) || left == 0;
  };
  slices_.start({write, [this](WorkBudget& budget) { return parts_.queues.limit_memory(budget); }},
                [this] {
                  if (check_written(parts_.timers.write_back()))
                    check_written(parts_.dedup.files().write_back());
                });
}

}  // namespace gantry::storage

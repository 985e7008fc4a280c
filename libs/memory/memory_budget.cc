// SPDX-License-Identifier: Apache-2.0
#include "memory/memory_budget.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

#include "errors/cause.h"
#include "logging/log.h"

namespace gantry::memory {

Result<void> MemoryBudget::admit_up_to(std::size_t usual_max, std::size_t used, std::size_t more) {
  static constexpr Logger kLog("room");
  const std::size_t bytes_max = pressure_limit_.of(usual_max, used);
  if (used < refused_at_ / 2) refused_at_ = 0;
  if (more <= growth(used, bytes_max)) return {};
  std::string why = numbered(Cause::kNoCapacity,
                             fmt::format("the memory budget for {} is exhausted: they use {} KiB, "
                                         "{} bytes more are needed, and the budget is {} KiB{}",
                                         of_what_, used >> 10U, more, bytes_max >> 10U,
                                         bytes_max < usual_max ? " under memory pressure" : ""));
  if (refused_at_ == 0) {
    kLog.warn("{}", why);
    refused_at_ = std::max<std::size_t>(used, 1);
  }
  return make_error(ErrorCode::kBusy, std::move(why));
}

bool is_refusal(const Error& error) { return cause_in(error.message) == Cause::kNoCapacity; }

}  // namespace gantry::memory

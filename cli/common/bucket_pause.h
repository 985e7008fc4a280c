// SPDX-License-Identifier: Apache-2.0
// Lets Ctrl-C end the retries and transfers of a bucket.
#pragma once

#include "bucket/bucket.h"
#include "cli/common/context.h"
#include "cli/common/wait.h"

namespace gantry::cli {

inline bucket::Pause pause_of(const Context& context) {
  return [stop = context.env.stop](std::chrono::milliseconds time) {
    if (time.count() > 0) sleep_until(stop, std::chrono::steady_clock::now() + time);
    return !stop.stop_requested();
  };
}

}  // namespace gantry::cli

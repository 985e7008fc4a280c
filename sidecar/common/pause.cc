// SPDX-License-Identifier: Apache-2.0
#include "sidecar/common/pause.h"

#include <condition_variable>
#include <mutex>

namespace gantry::sidecar {

bool pause(std::chrono::milliseconds delay, const std::stop_token& stop) {
  if (delay.count() == 0) return !stop.stop_requested();
  std::mutex mutex;
  std::condition_variable_any woken;
  std::unique_lock lock(mutex);
  woken.wait_for(lock, stop, delay, [] { return false; });
  return !stop.stop_requested();
}

void pause(std::chrono::milliseconds delay) { pause(delay, std::stop_token()); }

}  // namespace gantry::sidecar

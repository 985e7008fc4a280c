// SPDX-License-Identifier: Apache-2.0
// Waits that end early when the user stops the command.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>

namespace gantry::cli {

// Returns false if `stop` is requested first.
inline bool sleep_until(const std::stop_token& stop, std::chrono::steady_clock::time_point when) {
  std::mutex mutex;
  std::condition_variable_any wake;
  std::unique_lock lock(mutex);
  wake.wait_until(lock, stop, when, [] { return false; });
  return !stop.stop_requested();
}

// Polls `ready` every `period`, for state that sends no notification (such as a NameServer's
// table). Returns false on a timeout or if the user stops the command.
template <class Ready>
bool wait_until(const std::stop_token& stop, std::chrono::milliseconds timeout,
                std::chrono::milliseconds period, Ready&& ready) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (!ready()) {
    const auto now = std::chrono::steady_clock::now();
    if (now >= deadline || !sleep_until(stop, now + period)) return false;
  }
  return true;
}

}  // namespace gantry::cli

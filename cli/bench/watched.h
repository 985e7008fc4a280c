// SPDX-License-Identifier: Apache-2.0
// A value that shards change while the main thread waits for it to meet a condition.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <stop_token>
#include <utility>

namespace gantry::cli {

template <class Value>
class Watched {
 public:
  explicit Watched(Value value) : value_(std::move(value)) {}

  template <class Edit>
  void change(Edit&& edit) {
    {
      const std::lock_guard lock(mutex_);
      edit(value_);
      // Waking the waiter for every change would cost more than the load's requests do.
      if (!awaited_ || !awaited_(value_)) return;
    }
    changed_.notify_all();
  }

  // Waits until `is_so(value)`. Returns false on `stop` or when `until` passes. One waiter at a
  // time.
  template <class Condition>
  bool wait(const std::stop_token& stop, std::chrono::steady_clock::time_point until,
            Condition&& is_so) {
    std::unique_lock lock(mutex_);
    awaited_ = std::ref(is_so);
    changed_.wait_until(lock, stop, until, [&] { return is_so(value_); });
    awaited_ = nullptr;
    return is_so(value_);
  }

 private:
  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::function<bool(const Value&)> awaited_;
  Value value_;
};

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// Tells HTTP threads which member leads. The log shard publishes each change here, so that they can
// answer even while the shard is busy, such as when it recovers the store. Thread-safe.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

namespace gantry::broker {

struct Leadership {
  // Whether this member is the leader and is ready to accept writes.
  bool leading = false;
  std::int64_t term = 0;
  // The leader's uuid; empty if no leader is known.
  std::string leader{};
  bool operator==(const Leadership&) const = default;

  // Encodes all three fields in one string, which callers compare to detect a change.
  std::string state() const;
};

class LeadershipCache {
 public:
  // Waiters are limited because each blocks one of the few HTTP threads.
  explicit LeadershipCache(std::size_t waiting_max) : waiting_max_(waiting_max) {}

  void publish(Leadership now);
  // Wakes all waiters. Later calls of wait() return at once.
  void close();

  Leadership now() const;
  // Blocks until the state differs from `known` or `timeout` expires. Returns at once if
  // `waiting_max` callers are already waiting.
  Leadership wait(std::string_view known, std::chrono::milliseconds timeout);

 private:
  const std::size_t waiting_max_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  // `mutex_` guards this field and the fields below.
  Leadership now_;
  std::size_t waiting_ = 0;
  bool closed_ = false;
};

}  // namespace gantry::broker

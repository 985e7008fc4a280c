// SPDX-License-Identifier: Apache-2.0
// The newest lag of each group that scales. Written by one thread (lag_watch.h), read and waited
// for by any.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "base/result.h"
#include "operator/autoscaling/group_lag.h"

namespace gantry::ops {

struct LagEntry {
  GroupLag lag{};
  std::int64_t lag_per_replica = 1;
  std::string problem{};  // why the lag is not known; empty: it is

  bool active() const { return lag.messages > 0; }
  // What a scaler may say: consumers without a queue of their own would be of no use.
  std::int64_t capped() const { return std::min(lag.messages, lag.queues * lag_per_replica); }
  bool operator==(const LagEntry&) const = default;
};

class LagCache {
 public:
  using Entries = std::map<std::string, LagEntry, std::less<>>;  // by GantryConsumerGroup

  void put(Entries entries);
  Entries all() const;
  // Errors: kNotFound: no such group scales; kUnavailable: its lag is not known.
  Result<LagEntry> get(const std::string& group) const;
  // Until the group scales, `timeout` at most.
  void wait_until_known(const std::string& group, std::chrono::milliseconds timeout) const;
  // As soon as it is active or not, unlike `told`; nothing after `timeout`.
  std::optional<bool> wait_for_activity_change(const std::string& group, std::optional<bool> told,
                                               std::chrono::milliseconds timeout) const;

 private:
  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  Entries entries_;
};

}  // namespace gantry::ops

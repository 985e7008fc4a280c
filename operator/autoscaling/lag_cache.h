// SPDX-License-Identifier: Apache-2.0
// The latest figures of each autoscaled consumer group. LagWatch writes them; any thread may read
// them. The key is the name of a GantryConsumerGroup, as scaling_key() gives it.
#pragma once

#include <algorithm>
#include <chrono>
#include <cmath>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "base/result.h"
#include "operator/autoscaling/wanted_replicas.h"

namespace gantry::ops {

struct LagEntry {
  std::string group{};  // the group's name on the brokers
  GroupFigures figures{};
  WantedReplicas wanted{};
  std::int64_t lag_per_replica = 1;
  std::string problem{};  // why the group cannot be scaled now; empty if it can

  // The value from which an autoscaler with this target per replica computes wanted.demand.
  std::int64_t metric(std::int64_t target) const {
    constexpr double kMax = 1e15;  // Kubernetes stores it in thousandths
    const double value = wanted.demand * static_cast<double>(target);
    return std::llround(value > 0 ? std::clamp(value, 1.0, kMax) : 0);
  }
};

class LagCache {
 public:
  using Entries = std::map<std::string, LagEntry, std::less<>>;
  using Listener = std::function<void(const std::string& key)>;

  void put(const std::string& key, LagEntry entry);
  void erase(const std::string& key);
  Entries all() const;
  std::optional<LagEntry> find(const std::string& key) const;
  // Fails with kNotFound if the group is not autoscaled, or kUnavailable if it has a problem.
  Result<LagEntry> get(const std::string& key) const;
  // Blocks until the group has an entry, at most for `timeout`.
  void wait_until_known(const std::string& key, std::chrono::milliseconds timeout) const;
  // put() calls the listener when a group's activity may have changed. The listener may read the
  // cache. Once this returns, the previous listener is no longer called.
  void listen(Listener listener);

 private:
  mutable std::mutex mutex_;
  mutable std::condition_variable added_;
  Entries entries_;
  std::mutex listener_mutex_;
  Listener listener_;
};

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/lag_cache.h"

#include <utility>

namespace gantry::ops {

void LagCache::put(Entries entries) {
  const std::lock_guard lock(mutex_);
  if (entries == entries_) return;
  entries_ = std::move(entries);
  changed_.notify_all();
}

LagCache::Entries LagCache::all() const {
  const std::lock_guard lock(mutex_);
  return entries_;
}

Result<LagEntry> LagCache::get(const std::string& group) const {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(group);
  if (found == entries_.end()) {
    return make_error(ErrorCode::kNotFound,
                      "no GantryConsumerGroup " + group + " with spec.scaling");
  }
  if (found->second.problem.empty()) return found->second;
  return make_error(ErrorCode::kUnavailable, found->second.problem);
}

void LagCache::wait_until_known(const std::string& group, std::chrono::milliseconds timeout) const {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, timeout, [&] { return entries_.contains(group); });
}

std::optional<bool> LagCache::wait_for_activity_change(const std::string& group,
                                                       std::optional<bool> told,
                                                       std::chrono::milliseconds timeout) const {
  std::optional<bool> active;
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, timeout, [&] {
    const auto found = entries_.find(group);
    if (found == entries_.end() || !found->second.problem.empty()) return false;
    if (found->second.active() == told) return false;
    active = found->second.active();
    return true;
  });
  return active;
}

}  // namespace gantry::ops

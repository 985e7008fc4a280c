// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/lag_cache.h"

#include <utility>

namespace gantry::ops {

void LagCache::put(const std::string& key, LagEntry entry) {
  {
    const std::lock_guard lock(mutex_);
    const auto [known, is_new] = entries_.try_emplace(key);
    const bool is_same = known->second.wanted.is_active == entry.wanted.is_active &&
                         known->second.problem.empty() == entry.problem.empty();
    known->second = std::move(entry);
    if (!is_new && is_same) return;
  }
  added_.notify_all();
  const std::lock_guard lock(listener_mutex_);
  if (listener_) listener_(key);
}

void LagCache::erase(const std::string& key) {
  const std::lock_guard lock(mutex_);
  entries_.erase(key);
}

LagCache::Entries LagCache::all() const {
  const std::lock_guard lock(mutex_);
  return entries_;
}

std::optional<LagEntry> LagCache::find(const std::string& key) const {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(key);
  return found == entries_.end() ? std::nullopt : std::optional(found->second);
}

Result<LagEntry> LagCache::get(const std::string& key) const {
  auto entry = find(key);
  if (!entry)
    return make_error(ErrorCode::kNotFound, "no GantryConsumerGroup " + key + " with spec.scaling");
  if (!entry->problem.empty()) return make_error(ErrorCode::kUnavailable, entry->problem);
  return *std::move(entry);
}

void LagCache::wait_until_known(const std::string& key, std::chrono::milliseconds timeout) const {
  std::unique_lock lock(mutex_);
  added_.wait_for(lock, timeout, [&] { return entries_.contains(key); });
}

void LagCache::listen(Listener listener) {
  const std::lock_guard lock(listener_mutex_);
  listener_ = std::move(listener);
}

}  // namespace gantry::ops

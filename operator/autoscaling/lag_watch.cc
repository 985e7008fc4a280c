// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/lag_watch.h"

#include <fmt/core.h>
#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/clock.h"
#include "json/fields.h"
#include "operator/autoscaling/scaling_spec.h"
#include "operator/broker_sets/leaving_sets.h"
#include "operator/common/site_view.h"

namespace gantry::ops {
namespace {

constexpr std::int64_t kIdleIntervalUs = 500'000, kBusyIntervalUs = 2'000'000;
constexpr std::int64_t kSkipUs = 5'000'000;  // pause after a failure, unless the leader changes
constexpr std::int64_t kFindIntervalUs = 10'000'000;
constexpr std::size_t kWorkersMax = 8;

// A name that contains a separator would break the request for all other groups too.
bool can_be_requested(const GroupTopics& names) {
  const auto is_plain = [](const std::string& name) {
    return !name.empty() && std::ranges::all_of(name, [](char c) { return c > ' ' && c != ';'; });
  };
  return is_plain(names.group) && std::ranges::all_of(names.topics, is_plain) &&
         !names.topics.empty() && names.topics.size() <= protocol::SummariesHeader::kNamesMax;
}

}  // namespace

LagWatch::LagWatch(const config::OperatorConfig& config, std::string name_space,
                   const net::ClientSecurity& security, std::function<kube::CopyView()> groups,
                   LagCache& cache)
    : cluster_{std::move(name_space), config.cluster_resource},
      config_(config),
      resources_(std::move(groups)),
      cache_(cache),
      connections_({.security = security}),
      names_(connections_, config.namesrv_addr) {}

void LagWatch::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void LagWatch::stop() {
  thread_.request_stop();
  if (thread_.joinable()) thread_.join();
}

void LagWatch::run(const std::stop_token& stop) {
  pthread_setname_np(pthread_self(), "lag-watch");
  std::vector<std::jthread> workers;
  Lock lock(mutex_);
  while (!stop.stop_requested()) {
    follow_groups();
    if (!groups_.empty()) find_brokers(lock);
    while (workers.size() < std::min(sets_.size(), kWorkersMax))
      workers.emplace_back([this, stop] { work(stop); });
    const std::int64_t now_us = system_clock().steady_us();
    for (const auto& [key, group] : groups_) publish(*group, now_us);
    timer_.wait_for(lock, stop, std::chrono::microseconds(kIdleIntervalUs), [] { return false; });
  }
}

void LagWatch::follow_groups() {
  auto before = std::exchange(groups_, {});
  for (const auto& [key, object] : resources_().objects) {
    std::shared_ptr<Group> group = before.contains(key) ? before.at(key) : nullptr;
    if (group == nullptr || group->version != object->version) {
      const auto resource = parse_custom_resource(*object);
      const auto scaling = resource ? scaling_of(resource->spec) : std::nullopt;
      if (!scaling) continue;
      const ClusterReference of = cluster_of(*resource);
      if (of.name_space != cluster_.name_space || (!of.name.empty() && of != cluster_)) continue;
      GroupTopics names{text_at(resource->spec, "/group"), scaling->topics};
      if (names.group.empty()) names.group = resource->name;
      if (group == nullptr || group->names != names)
        group = std::make_shared<Group>(Group{key, std::move(names)});
      group->spec = *scaling;
      group->version = object->version;
    }
    groups_[key] = std::move(group);
  }
  for (const auto& [key, group] : before) {
    group->is_gone = !groups_.contains(key) || groups_.at(key) != group;
    if (group->is_gone) cache_.erase(key);
  }
}

void LagWatch::find_brokers(Lock& lock) {
  const std::int64_t now_us = system_clock().steady_us();
  if (now_us < find_again_us_) return;
  find_again_us_ = now_us + kFindIntervalUs;
  lock.unlock();
  const SiteView site = find_site(connections_, config_);
  auto found = site.is_active() ? find_sets(names_, config_.broker_cluster_name,
                                            config_.broker_names, leaving_names(config_))
                                : make_error(ErrorCode::kUnavailable, site.why_idle());
  lock.lock();
  if (!found) find_again_us_ = now_us + kBusyIntervalUs;
  // Keep the known leaders if no NameServer responds. At a standby, KEDA must change nothing.
  if (!found && site.is_active() && !sets_.empty()) return;
  problem_ = found ? std::string() : found.error().message;
  const auto before = std::exchange(sets_, {});
  set_names_.clear();
  for (BrokerSet& one : std::move(found).value_or(std::vector<BrokerSet>())) {
    set_names_.push_back(one.name);
    Set& set = *(sets_[one.name] = before.contains(one.name)
                                       ? before.at(one.name)
                                       : std::make_shared<Set>(connections_.options()));
    if (one.leader != set.found.leader) set.due_us = 0;
    if (one.leader.empty()) find_again_us_ = now_us + kBusyIntervalUs;
    set.found = std::move(one);
  }
}

void LagWatch::work(const std::stop_token& stop) {
  pthread_setname_np(pthread_self(), "lag-reader");
  Lock lock(mutex_);
  while (!stop.stop_requested()) {
    std::shared_ptr<Set> next;
    for (const auto& [name, set] : sets_) {
      if (!set->is_taken && (next == nullptr || set->due_us < next->due_us)) next = set;
    }
    const std::int64_t left_us =
        next == nullptr ? kIdleIntervalUs : next->due_us - system_clock().steady_us();
    if (next == nullptr || left_us > 0) {
      timer_.wait_for(lock, stop, std::chrono::microseconds(std::min(left_us, kIdleIntervalUs)),
                      [] { return false; });
      continue;
    }
    next->is_taken = true;
    read(*next, lock);
    next->is_taken = false;
  }
}

void LagWatch::read(Set& set, Lock& lock) {
  const BrokerSet found = set.found;
  const std::int64_t began_us = system_clock().steady_us();
  const bool reads_all = began_us >= set.all_due_us;
  std::vector<std::shared_ptr<Group>> groups;
  std::vector<GroupTopics> names;
  for (const auto& [key, group] : groups_) {
    if (!reads_all && (group->is_active || !group->meter.concerns(found.name))) continue;
    if (!can_be_requested(group->names)) continue;
    groups.push_back(group);
    names.push_back(group->names);
  }
  lock.unlock();
  auto readings = read_loads(set.connections, found, names);
  const std::int64_t now_us = system_clock().steady_us();
  lock.lock();
  if (!readings) {
    find_again_us_ = 0;  // the leader may have changed
    set.due_us = set.found.leader == found.leader ? now_us + kSkipUs : 0;
    set.all_due_us = 0;
    const std::string& cause = readings.error().message;
    const std::string problem =
        found.leader.empty() ? cause : fmt::format("broker set {}: {}", found.name, cause);
    for (const auto& [key, group] : groups_) group->meter.note_silence(found.name, problem);
    return;
  }
  // Back off, so that a slow leader spends at most half of its time on these requests.
  set.due_us = now_us + std::max(kIdleIntervalUs, now_us - began_us);
  if (reads_all) set.all_due_us = now_us + kBusyIntervalUs;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    (*readings)[i].at_us = now_us;
    groups[i]->meter.note(found.name, std::move((*readings)[i]));
    publish(*groups[i], now_us);
  }
}

void LagWatch::publish(Group& group, std::int64_t now_us) {
  if (group.is_gone) return;
  LagEntry entry{.group = group.names.group, .lag_per_replica = group.spec.lag_per_replica};
  if (!can_be_requested(group.names)) {
    entry.problem = "spec.group or spec.scaling.topics has an invalid name";
  } else if (!problem_.empty()) {
    entry.problem = problem_;
  } else if (group.meter.is_blank()) {
    return;  // the scaler waits for a new group's first reading
  } else if (auto figures = group.meter.figures(set_names_, now_us)) {
    entry.wanted = wanted_replicas(group.spec, *figures);
    if (figures->broadcasts) entry.problem = entry.group + " consumes in BROADCASTING mode";
    entry.figures = *std::move(figures);
  } else {
    entry.problem = figures.error().message;
  }
  group.is_active = entry.wanted.is_active;
  cache_.put(group.key, std::move(entry));
}

}  // namespace gantry::ops

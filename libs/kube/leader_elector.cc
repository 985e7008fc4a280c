// SPDX-License-Identifier: Apache-2.0
#include "kube/leader_elector.h"

#include <fmt/core.h>
#include <pthread.h>

#include <condition_variable>
#include <mutex>
#include <nlohmann/json.hpp>
#include <utility>

#include "json/fields.h"
#include "json/parse.h"
#include "kube/events.h"
#include "logging/log.h"

namespace gantry::kube {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using Json = nlohmann::json;

constexpr Logger kLog("kube");
constexpr const char* kHolder = "/spec/holderIdentity";

// Formats a Kubernetes MicroTime, as Leases require: six fractional digits.
std::string micro_time(std::int64_t unix_ms) {
  std::string text = kube_time(unix_ms);
  text.pop_back();
  return fmt::format("{}.{:03}000Z", text, unix_ms % 1000);
}

}  // namespace

LeaderElector::LeaderElector(ApiClient client, const std::string& name_space, LeaseOptions options,
                             std::function<void()> gained, const Clock& clock)
    : options_(std::move(options)),
      gained_(std::move(gained)),
      clock_(clock),
      client_(std::move(client)),
      leases_(client_,
              {.api_version = "coordination.k8s.io/v1", .kind = "Lease", .plural = "leases"},
              name_space) {}

void LeaderElector::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void LeaderElector::stop() {
  thread_.request_stop();
  if (thread_.joinable()) thread_.join();
}

void LeaderElector::run(const std::stop_token& stop) {
  pthread_setname_np(pthread_self(), "lease");
  std::mutex mutex;
  std::condition_variable_any woken;
  std::unique_lock lock(mutex);
  std::string obstacle;
  bool held_before = false;
  do {
    const auto looked = look(stop);
    const bool now = held();
    if (now && !held_before) {
      kLog.info("holding the lease {} as {}", options_.name, options_.holder);
      gained_();
    } else if (!now && held_before) {
      kLog.warn("the lease {} is lost", options_.name);
    }
    held_before = now;
    std::string problem = looked ? std::string() : looked.error().describe();
    if (problem != obstacle && !problem.empty() && !stop.stop_requested()) {
      kLog.warn("the lease {} cannot be renewed: {}", options_.name, problem);
    }
    obstacle = std::move(problem);
  } while (!woken.wait_for(lock, stop, options_.interval, [&] { return stop.stop_requested(); }));
  if (held()) give_back();
}

ApiResult<void> LeaderElector::look(const std::stop_token& stop) {
  const auto lease = leases_.get(options_.name, stop);
  if (!lease && lease.error().is_status(kHttpNotFound)) return take(nullptr, stop);
  if (!lease) return std::unexpected(lease.error());
  const std::string holder = text_at(parse_json(lease->json), kHolder);
  if (holder.empty() || holder == options_.holder) return take(&*lease, stop);
  held_until_us_ = 0;
  const std::int64_t now_us = clock_.steady_us();
  if (lease->version != seen_version_) {
    seen_version_ = lease->version;
    seen_since_us_ = now_us;
  }
  if (now_us - seen_since_us_ < microseconds(options_.duration).count()) return {};
  return take(&*lease, stop);
}

// Acquires or renews the Lease. This process relies on it for only 2/3 of its duration. Other
// processes wait for the full duration, so two holders never overlap.
ApiResult<void> LeaderElector::take(const Object* lease, const std::stop_token& stop) {
  const std::int64_t until_us =
      clock_.steady_us() + microseconds(options_.duration).count() * 2 / 3;
  const std::string json = text_of(lease, options_.holder);
  const auto taken =
      lease == nullptr ? leases_.create(json, stop) : leases_.replace(options_.name, json, stop);
  if (taken) {
    held_until_us_ = until_us;
    return {};
  }
  // A conflict means that another process wrote the Lease first. The next look() reads its holder.
  if (taken.error().is_conflict()) return {};
  return std::unexpected(taken.error());
}

void LeaderElector::give_back() {
  held_until_us_ = 0;
  const auto lease = leases_.get(options_.name);
  if (!lease) return;
  const Json json = parse_json(lease->json);
  if (text_at(json, kHolder) != options_.holder) return;
  const auto given = leases_.replace(options_.name, text_of(&*lease, ""));
  if (!given)
    kLog.warn("the lease {} cannot be released: {}", options_.name, given.error().describe());
}

std::string LeaderElector::text_of(const Object* lease, const std::string& holder) const {
  const std::string now = micro_time(clock_.wall_ms());
  Json json = lease != nullptr ? parse_json(lease->json)
                               : Json{{"apiVersion", "coordination.k8s.io/v1"},
                                      {"kind", "Lease"},
                                      {"metadata", {{"name", options_.name}}},
                                      {"spec", Json::object()}};
  const std::string before = text_at(json, kHolder);
  Json& spec = json["spec"];
  if (holder != before) {
    spec["acquireTime"] = now;
    if (!holder.empty()) {
      spec["leaseTransitions"] = number_at(json, "/spec/leaseTransitions").value_or(-1) + 1;
    }
  }
  spec["holderIdentity"] = holder;
  spec["renewTime"] = now;
  spec["leaseDurationSeconds"] = std::chrono::ceil<std::chrono::seconds>(options_.duration).count();
  return json.dump();
}

}  // namespace gantry::kube

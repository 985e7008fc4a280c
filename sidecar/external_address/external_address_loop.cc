// SPDX-License-Identifier: Apache-2.0
#include "sidecar/external_address/external_address_loop.h"

#include <pthread.h>

#include <algorithm>
#include <condition_variable>
#include <utility>

#include "base/clock.h"
#include "logging/log.h"

namespace gantry::sidecar {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr Logger kLog("sidecar");
// Between two words to the broker, and two looks while there is no address.
constexpr milliseconds kAddressPause{2000};
constexpr milliseconds kBrokerTimeout{5000};

std::int64_t in(milliseconds delay) {
  return system_clock().steady_us() + microseconds(delay).count();
}

}  // namespace

ExternalAddressLoop::ExternalAddressLoop(kube::ApiClient client, BrokerClient broker,
                                         std::unique_ptr<WaitingReport> report,
                                         ExternalAddressOptions options,
                                         metrics::Registry& registry)
    : client_(std::move(client)),
      broker_(std::move(broker)),
      report_(std::move(report)),
      options_(std::move(options)),
      pause_(std::min(kAddressPause, options_.check_interval)),
      metrics_(registry) {
  client_.observe([this](const kube::Attempt& attempt) { metrics_.attempted(attempt); });
}

void ExternalAddressLoop::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void ExternalAddressLoop::stop() {
  thread_.request_stop();
  if (thread_.joinable()) thread_.join();
}

ExternalAddressStatus ExternalAddressLoop::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

void ExternalAddressLoop::run(const std::stop_token& stop) {
  pthread_setname_np(pthread_self(), "external-addr");
  std::mutex mutex;
  std::condition_variable_any woken;
  std::unique_lock lock(mutex);
  while (!stop.stop_requested()) {
    if (system_clock().steady_us() >= look_at_us_) look(stop);
    if (found_.empty()) {
      report_->note("External clients cannot reach this broker set: " + status().obstacle);
    } else {
      report_->note({});
      tell_broker();
    }
    woken.wait_for(lock, stop, pause_, [] { return false; });
  }
}

void ExternalAddressLoop::look(const std::stop_token& stop) {
  auto address = find_external_address(client_, options_.source, stop);
  if (stop.stop_requested()) return;
  look_at_us_ = in(address ? options_.check_interval : pause_);
  if (address) found_ = *std::move(address);
  note(address ? "" : address.error().message);
}

// It registers at once when the address is another one, and does nothing when it is the same.
void ExternalAddressLoop::tell_broker() {
  const auto told = broker_.set_external_address(found_, kBrokerTimeout);
  if (!told) {
    // One that is starting is told next time.
    if (told.error().code == ErrorCode::kInvalidArgument) note(told.error().message);
    return;
  }
  const std::lock_guard lock(mutex_);
  if (status_.address == found_) return;
  status_.address = found_;
  kLog.info("found the leader's external address address={}", found_);
}

void ExternalAddressLoop::note(std::string obstacle) {
  const std::lock_guard lock(mutex_);
  if (status_.obstacle == obstacle) return;
  if (!obstacle.empty()) kLog.warn("no address for external clients: {}", obstacle);
  status_.obstacle = std::move(obstacle);
}

}  // namespace gantry::sidecar

// SPDX-License-Identifier: Apache-2.0
// A thread that finds the address for clients outside and tells it to the broker of the same pod,
// again and again: the broker forgets it when it is restarted. When there is none for a while, an
// Event of the pod says why. Clients that have an address keep it, whatever becomes of this thread.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "kube/api_client.h"
#include "metrics/metrics.h"
#include "sidecar/common/broker_client.h"
#include "sidecar/common/sidecar_metrics.h"
#include "sidecar/events/waiting_report.h"
#include "sidecar/external_address/external_address.h"

namespace gantry::sidecar {

struct ExternalAddressOptions {
  ExternalAddressSource source;
  // Between two looks at an address that is known.
  std::chrono::milliseconds check_interval{30'000};
};

struct ExternalAddressStatus {
  std::string address{};   // that the broker was told; empty: none yet
  std::string obstacle{};  // why there is none, or no newer one
};

class ExternalAddressLoop {
 public:
  // `report`: where it says that there is no address.
  ExternalAddressLoop(kube::ApiClient client, BrokerClient broker,
                      std::unique_ptr<WaitingReport> report, ExternalAddressOptions options,
                      metrics::Registry& registry);
  ~ExternalAddressLoop() { stop(); }
  ExternalAddressLoop(const ExternalAddressLoop&) = delete;
  ExternalAddressLoop& operator=(const ExternalAddressLoop&) = delete;

  void start();
  void request_stop() { thread_.request_stop(); }
  void stop();  // idempotent; waits for a request under way

  ExternalAddressStatus status() const;  // any thread

 private:
  void run(const std::stop_token& stop);
  void look(const std::stop_token& stop);
  void tell_broker();
  void note(std::string obstacle);

  kube::ApiClient client_;
  const BrokerClient broker_;
  const std::unique_ptr<WaitingReport> report_;
  const ExternalAddressOptions options_;
  const std::chrono::milliseconds pause_;
  RequestMetrics metrics_;
  std::string found_;            // as the API has it
  std::int64_t look_at_us_ = 0;  // steady

  mutable std::mutex mutex_;
  ExternalAddressStatus status_;  // guarded by mutex_
  std::jthread thread_;
};

}  // namespace gantry::sidecar

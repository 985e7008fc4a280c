// SPDX-License-Identifier: Apache-2.0
// The broker's HTTP server. It serves /metrics, health probes, /v1/node, /v1/lag, /v1/leadership
// and the administration of the broker set. It listens from before the store is opened until the
// broker has stopped. Handlers run on HTTP threads and post their work to the log shard.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "base/result.h"
#include "config/broker_config.h"
#include "runtime/shard.h"

namespace gantry::broker {

struct ReplicationSources;
struct MetricSources;
struct Security;

enum class BrokerPhase : std::uint8_t { kStarting, kRunning, kStopping };

class BrokerHttp {
 public:
  // `phase` is read from HTTP threads.
  BrokerHttp(const config::BrokerConfig& config, runtime::Shard& shard,
             const std::atomic<BrokerPhase>& phase, const Security& security);
  ~BrokerHttp();

  Result<void> listen();
  std::uint16_t port() const;
  // Lets the handlers use these objects until detach(). Shard only.
  void attach(const MetricSources& sources, const ReplicationSources& replication);
  void detach();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace gantry::broker

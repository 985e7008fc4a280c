// SPDX-License-Identifier: Apache-2.0
// Pushes a registry's metrics to an OpenTelemetry collector at intervals, on its own thread. A
// failed export is logged and not retried, because the next one has the cumulative values.
#pragma once

#include <chrono>
#include <cstdint>
#include <stop_token>
#include <thread>

#include "metrics/metrics.h"
#include "otlp/grpc_call.h"

namespace gantry::otlp {

class Exporter {
 public:
  struct Options {
    Endpoint collector;
    Headers headers;
    std::chrono::milliseconds interval, timeout;
  };
  // `registry` must outlive it.
  Exporter(metrics::Registry& registry, Options options);

 private:
  void run(const std::stop_token& stop) const;
  Result<void> export_once(const std::stop_token& stop) const;

  metrics::Registry& registry_;
  const Options options_;
  const std::int64_t start_ms_;
  std::jthread thread_;
};

}  // namespace gantry::otlp

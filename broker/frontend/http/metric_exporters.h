// SPDX-License-Identifier: Apache-2.0
// The additional metric exporters that metricsExporterType selects.
#pragma once

#include <memory>

#include "base/result.h"
#include "config/broker_config.h"
#include "http/http_server.h"
#include "metrics/metrics.h"
#include "otlp/exporter.h"

namespace gantry::broker {

// Returns the labels that every series carries, including those configured in metricsLabel.
metrics::Labels common_labels(const config::BrokerConfig& config);

class MetricExporters {
 public:
  // `registry` must outlive this object.
  Result<void> start(const config::BrokerConfig& config, metrics::Registry& registry);

 private:
  std::unique_ptr<http::HttpServer> prometheus_;
  std::unique_ptr<otlp::Exporter> otlp_;
};

}  // namespace gantry::broker

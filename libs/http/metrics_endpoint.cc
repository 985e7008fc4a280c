// SPDX-License-Identifier: Apache-2.0
#include "http/metrics_endpoint.h"

#include "base/clock.h"

namespace gantry::http {
namespace {

// The name that Prometheus' client libraries have for it.
constexpr metrics::MetricSpec kStartTime{.name = "process_start_time_seconds",
                                         .help = "Start time of the process, in Unix time"};

Response page(metrics::Registry& registry) {
  return {.status = 200,
          .content_type = std::string(metrics::kTextContentType),
          .body = registry.scrape()};
}

}  // namespace

void mount_metrics(HttpServer& server, metrics::Registry& registry) {
  const auto start = registry.gauge(kStartTime);
  start->set(static_cast<double>(system_clock().wall_ms()) / 1000);
  server.get("/metrics", [&registry, start](const Request&) { return page(registry); });
}

void mount_registry(HttpServer& server, const std::string& path, metrics::Registry& registry) {
  server.get(path, [&registry](const Request&) { return page(registry); });
}

}  // namespace gantry::http

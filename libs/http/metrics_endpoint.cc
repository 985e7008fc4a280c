// SPDX-License-Identifier: Apache-2.0
#include "http/metrics_endpoint.h"

#include <unistd.h>

#include <ctime>
#include <fstream>

#include "base/clock.h"

namespace gantry::http {
namespace {

// The standard name in Prometheus client libraries.
constexpr metrics::MetricSpec kStartTime{.name = "process_start_time_seconds",
                                         .help = "Start time of the process, in Unix time"};
constexpr metrics::MetricSpec kCpuTime{.name = "process_cpu_seconds_total",
                                       .type = metrics::MetricType::kCounter,
                                       .help = "User and system CPU time of the process"};
constexpr metrics::MetricSpec kResident{.name = "process_resident_memory_bytes",
                                        .help = "Resident memory of the process"};

void collect_usage(metrics::Sink& sink) {
  sink.sample(kCpuTime, {}, static_cast<double>(std::clock()) / CLOCKS_PER_SEC);
  double pages = 0, resident_pages = 0;
  if (std::ifstream statm("/proc/self/statm"); statm >> pages >> resident_pages) {
    sink.sample(kResident, {}, resident_pages * static_cast<double>(::sysconf(_SC_PAGESIZE)));
  }
}

Response page(metrics::Registry& registry) {
  return {.status = 200,
          .content_type = std::string(metrics::kTextContentType),
          .body = registry.scrape()};
}

}  // namespace

void mount_metrics(HttpServer& server, metrics::Registry& registry) {
  const auto start = registry.gauge(kStartTime);
  start->set(static_cast<double>(system_clock().wall_ms()) / 1000);
  const auto usage = registry.add_collector(collect_usage);
  server.get("/metrics", [&registry, start, usage](const Request&) { return page(registry); });
}

void mount_registry(HttpServer& server, const std::string& path, metrics::Registry& registry) {
  server.get(path, [&registry](const Request&) { return page(registry); });
}

}  // namespace gantry::http

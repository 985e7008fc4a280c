// SPDX-License-Identifier: Apache-2.0
#include "otlp/exporter.h"

#include <condition_variable>
#include <mutex>
#include <string>
#include <utility>

#include "base/clock.h"
#include "logging/log.h"
#include "otlp/encoder.h"

namespace gantry::otlp {
namespace {

constexpr Logger kLog("metrics");
constexpr std::string_view kExportMethod =
    "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";

}  // namespace

Exporter::Exporter(metrics::Registry& registry, Options options)
    : registry_(registry),
      options_(std::move(options)),
      start_ms_(system_clock().wall_ms()),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

void Exporter::run(const std::stop_token& stop) const {
  std::mutex mutex;
  std::condition_variable_any never;
  std::unique_lock lock(mutex);
  std::string last_error;
  while (!never.wait_for(lock, stop, options_.interval, [&] { return stop.stop_requested(); })) {
    const Result<void> exported = export_once(stop);
    const std::string error = exported ? "" : exported.error().message;
    if (std::exchange(last_error, error) == error) continue;
    if (exported) {
      kLog.info("the OTLP export works again");
    } else {
      kLog.warn("the OTLP export to {} failed: {}", options_.collector.origin, error);
    }
  }
}

Result<void> Exporter::export_once(const std::stop_token& stop) const {
  for (const std::string& request :
       encode_requests(registry_, start_ms_, system_clock().wall_ms())) {
    if (stop.stop_requested()) break;
    GANTRY_TRY(
        call_grpc(options_.collector, kExportMethod, options_.headers, request, options_.timeout));
  }
  return {};
}

}  // namespace gantry::otlp

// SPDX-License-Identifier: Apache-2.0
#include "config/broker_metrics_options.h"

#include <array>

namespace gantry::config {
namespace {

// In the order of MetricsExporter.
constexpr std::array<std::string_view, 4> kMetricsExporters{"DISABLE", "GRPC_OTLP", "PROM", "LOG"};

constexpr auto kMetricsRows = std::to_array<Binding<BrokerConfig>>({
    row<&BrokerConfig::metrics_exporter>({.key = "metricsExporterType",
                                          .type = OptionType::kEnum,
                                          .description =
                                              "`GRPC_OTLP` also [pushes metrics](metrics.md#otlp). "
                                              "`PROM` also serves them on metricsPromExporterPort.",
                                          .enum_values = kMetricsExporters}),
    row<&BrokerConfig::metrics_label>(
        {.key = "metricsLabel",
         .description = "Labels for every series of `/metrics`, as `name:value,name:value`."}),
    row<&BrokerConfig::metrics_prom_host>(
        {.key = "metricsPromExporterHost",
         .description = "Bind address of metricsPromExporterPort.",
         .default_note = "as httpAddress"}),
    row<&BrokerConfig::metrics_prom_port>(
        {.key = "metricsPromExporterPort",
         .type = OptionType::kInt,
         .description = "With `PROM`, a port for `/metrics` alone, unless it equals httpPort.",
         .min = 1,
         .max = 65535}),
    row<&BrokerConfig::metrics_otlp_target>({.key = "metricsGrpcExporterTarget",
                                             .description =
                                                 "OTLP collector: `http://host:port`, or with TLS, "
                                                 "`https://host:port` or `host:port`."}),
    row<&BrokerConfig::metrics_otlp_header>(
        {.key = "metricsGrpcExporterHeader",
         .description = "Headers of OTLP requests, as `name:value,name:value`.",
         .secret = true}),
    row<&BrokerConfig::metrics_otlp_interval_ms>({.key = "metricGrpcExporterIntervalInMills",
                                                  .type = OptionType::kDuration,
                                                  .description = "Interval between OTLP exports.",
                                                  .unit = TimeUnit::kMillis,
                                                  .min = 1}),
    row<&BrokerConfig::metrics_otlp_timeout_ms>({.key = "metricGrpcExporterTimeOutInMills",
                                                 .type = OptionType::kDuration,
                                                 .description = "Timeout of an OTLP request.",
                                                 .unit = TimeUnit::kMillis,
                                                 .min = 1,
                                                 .max = 60'000}),
    row<&BrokerConfig::metrics_series_max>(
        {.key = "metricsOtelCardinalityLimit",
         .type = OptionType::kInt,
         .description = "Maximum number of group and topic series in each of `/metrics` and "
                        "`/metrics/exporter`. The rest are [omitted](metrics.md#too-many-series).",
         .min = 1}),
});

}  // namespace

std::span<const Binding<BrokerConfig>> broker_metrics_bindings() { return kMetricsRows; }

}  // namespace gantry::config

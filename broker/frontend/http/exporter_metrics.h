// SPDX-License-Identifier: Apache-2.0
// The metrics of /metrics/exporter. They have rocketmq-exporter's names and labels, so dashboards
// made for that program can use the broker directly. Only the leader exports them, because
// rocketmq-exporter queries only masters.
#pragma once

#include "broker/frontend/http/metric_set.h"

namespace gantry::broker {

extern const MetricSet kExporterMetrics;

// Collects rocketmq_brokeruntime_*: the values of GET_BROKER_RUNTIME_INFO that apply to Gantry.
void collect_exporter_runtime(const ScrapeStep& step);

}  // namespace gantry::broker

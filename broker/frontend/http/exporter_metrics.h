// SPDX-License-Identifier: Apache-2.0
// What a broker's /metrics/exporter says: the families of rocketmq-exporter, with its names and
// labels, so that dashboards made for it need no exporter. As the exporter asks masters only, a
// broker that does not lead its set shows none of them.
#pragma once

#include "broker/frontend/http/metric_set.h"

namespace gantry::broker {

extern const MetricSet kExporterMetrics;

// Those named rocketmq_brokeruntime_…: what code 28 answers, as far as it means something here.
void collect_exporter_runtime(const ScrapeStep& step);

}  // namespace gantry::broker

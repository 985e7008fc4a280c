// SPDX-License-Identifier: Apache-2.0
// Encodes a registry's series as OTLP export requests.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "metrics/metrics.h"

namespace gantry::otlp {

// Each request has at most a thousand data points, which collectors accept by default. Counters and
// histograms are cumulative since `start_ms`.
std::vector<std::string> encode_requests(metrics::Registry& registry, std::int64_t start_ms,
                                         std::int64_t now_ms);

}  // namespace gantry::otlp

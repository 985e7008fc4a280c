// SPDX-License-Identifier: Apache-2.0
// `GET /metrics` of a server, and other paths with metrics.
#pragma once

#include <string>

#include "http/http_server.h"
#include "metrics/metrics.h"

namespace gantry::http {

// Also sets process_start_time_seconds to the current time. `registry` must outlive the server.
void mount_metrics(HttpServer& server, metrics::Registry& registry);

// Serves only the metrics in `registry`, which must outlive the server.
void mount_registry(HttpServer& server, const std::string& path, metrics::Registry& registry);

}  // namespace gantry::http

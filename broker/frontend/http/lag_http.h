// SPDX-License-Identifier: Apache-2.0
// GET /v1/lag returns the total lag of all consumer groups of this broker set, in messages, for the
// Kubernetes operator. It is computed a few groups at a time, so that the shard is not blocked.
#pragma once

#include <optional>

#include "broker/frontend/http/metric_set.h"
#include "http/http_server.h"
#include "runtime/shard.h"

namespace gantry::broker {

class LagHttp {
 public:
  // All arguments must outlive this object. `sources` is accessed only on the shard.
  LagHttp(runtime::Shard& shard, http::HttpServer& server,
          const std::optional<MetricSources>& sources);

 private:
  http::Response answer();

  runtime::Shard& shard_;
  const std::optional<MetricSources>& sources_;
};

}  // namespace gantry::broker

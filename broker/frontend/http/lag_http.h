// SPDX-License-Identifier: Apache-2.0
// GET /v1/lag: the total lag of all consumer groups of this broker set, in messages, which the
// operator shows. It is computed like a scrape, a few groups at a time.
#pragma once

#include <optional>

#include "broker/frontend/http/metric_set.h"
#include "http/http_server.h"
#include "runtime/shard.h"

namespace gantry::broker {

class LagHttp {
 public:
  // All must outlive it; `sources` belong to the shard.
  LagHttp(runtime::Shard& shard, http::HttpServer& server,
          const std::optional<MetricSources>& sources);

 private:
  http::Response answer();

  runtime::Shard& shard_;
  const std::optional<MetricSources>& sources_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Serves one metrics endpoint. A scrape runs on an HTTP thread and queries the shard. Series beyond
// its size or time limit are omitted, which is logged and shown in a metric.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "broker/frontend/http/metric_set.h"
#include "logging/log_deduplicator.h"
#include "metrics/metrics.h"
#include "runtime/shard.h"

namespace gantry::broker {

struct ScrapeResult;

class MetricsPath {
 public:
  // All reference arguments must outlive this object. `sources` is accessed only on the shard.
  MetricsPath(std::string path, const MetricSet& set, metrics::Labels common,
              std::size_t series_max, runtime::Shard& shard,
              const std::optional<MetricSources>& sources);

  const std::string& path() const { return path_; }
  metrics::Registry& registry() { return registry_; }

 private:
  void collect(metrics::Sink& sink);
  void warn_of_omissions(const ScrapeResult& result, const std::string& why);

  const std::string path_;
  const MetricSet& set_;
  const std::size_t series_max_;
  runtime::Shard& shard_;
  const std::optional<MetricSources>& sources_;
  metrics::Registry registry_;
  LogDeduplicator log_deduplicator_;  // needs no lock: scrapes run one at a time
  // Declared last, so that the collector is unregistered before the fields it uses are destroyed.
  std::shared_ptr<void> collector_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/metrics_path.h"

#include <fmt/core.h>

#include <utility>

#include "broker/frontend/http/scrape.h"
#include "logging/log.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("metrics");

constexpr std::string_view kSeriesMaxKey = "metricsOtelCardinalityLimit";
constexpr metrics::MetricSpec kLeftOut{
    .name = "gantry_metrics_left_out",
    .help = "Groups and topics whose series are partly or entirely omitted from a scrape"};

}  // namespace

MetricsPath::MetricsPath(std::string path, const MetricSet& set, metrics::Labels common,
                         std::size_t series_max, runtime::Shard& shard,
                         const std::optional<MetricSources>& sources)
    : path_(std::move(path)),
      set_(set),
      series_max_(series_max),
      shard_(shard),
      sources_(sources),
      registry_(std::move(common)),
      collector_(registry_.add_collector([this](metrics::Sink& sink) { collect(sink); })) {}

void MetricsPath::collect(metrics::Sink& sink) {
  SeriesLimit limit(sink, series_max_);
  const ScrapeResult result = Scrape(shard_, sources_, set_, limit).run();
  sink.sample(kLeftOut, {{"path", path_}, {"of", "groups"}},
              static_cast<double>(result.groups_left_out));
  sink.sample(kLeftOut, {{"path", path_}, {"of", "topics"}},
              static_cast<double>(result.topics_left_out));
  if (result.groups_left_out + result.topics_left_out == 0) return log_deduplicator_.settled(path_);
  if (limit.reached()) {
    warn_of_omissions(result,
                      fmt::format("there are more series than {}={}", kSeriesMaxKey, series_max_));
  } else if (result.too_slow) {
    warn_of_omissions(result,
                      fmt::format("a scrape is limited to {} s", Scrape::kTimeMax.count() / 1000));
  }
}

void MetricsPath::warn_of_omissions(const ScrapeResult& result, const std::string& why) {
  if (!log_deduplicator_.is_new(path_, why)) return;
  kLog.warn("{} omits series of {} groups and {} topics, the last ones by name: {}", path_,
            result.groups_left_out, result.topics_left_out, why);
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// One scrape of a broker: asks its shard for a few groups or topics at a time, so that clients are
// served in between. Order: the broker's own metrics, consumer groups by name, topics by name. It
// ends early when the limit of series is reached, or before the scraper would time out. Runs on the
// scraping thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/frontend/http/metric_set.h"
#include "broker/frontend/http/samples.h"
#include "broker/frontend/http/series_limit.h"
#include "runtime/shard.h"

namespace gantry::broker {

struct ScrapeResult {
  bool begun = false;  // the broker serves, and has answered in time
  // Not there, or not with all of their series.
  std::size_t groups_left_out = 0, topics_left_out = 0;
  bool too_slow = false;  // because of time, not of the limit
};

class Scrape {
 public:
  static constexpr std::size_t kItemsPerIteration = 25;
  static constexpr std::int64_t kIterationUs =
      2000;  // and no more are begun after it: topics of many queues
  static constexpr std::chrono::milliseconds kTimeMax{8000};  // Prometheus waits for ten seconds

  // `sources` are read on the shard only; nullopt: the broker does not serve, and nothing is
  // collected. All must outlive the scrape, and the shard's turns that it has asked for.
  Scrape(runtime::Shard& shard, const std::optional<MetricSources>& sources, const MetricSet& set,
         SeriesLimit& sink);

  ScrapeResult run();

 private:
  // A consumer group of which something is still to be collected.
  struct Group {
    std::string name;
    std::vector<std::string> topics;  // still to come
    bool begun = false;               // `topics` are all of its topics that are left
  };
  // What one turn of the shard brings.
  struct Harvest {
    std::vector<Samples> samples;                           // of each item
    std::vector<Group> rest;                                // what was too much for the turn
    std::vector<std::string> groups, group_topics, topics;  // names; `topic@group`
  };
  using Pass = std::function<void(const ScrapeStep& turn, Harvest& harvest)>;
  class Delivery;

  // nullopt: the broker does not serve, or there was no time left.
  std::optional<Harvest> ask(Pass pass);
  static void list(const MetricSources& sources, Harvest& harvest);
  static void collect(const MetricSet& set, const ScrapeStep& turn, std::vector<Group> groups,
                      Harvest& harvest);
  static void collect(const MetricSet& set, const ScrapeStep& turn,
                      const std::vector<std::string>& topics, Harvest& harvest);
  std::size_t groups_left_out(std::map<std::string, std::vector<std::string>> groups);
  std::size_t topics_left_out(std::vector<std::string> topics);

  runtime::Shard& shard_;
  const std::optional<MetricSources>& sources_;
  const MetricSet& set_;
  SeriesLimit& sink_;
  const std::int64_t end_us_;
  bool too_slow_ = false;
};

}  // namespace gantry::broker

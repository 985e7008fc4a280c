// SPDX-License-Identifier: Apache-2.0
// Collects the metrics for one scrape: first the broker's own, then those of groups, then those of
// topics. It runs on the scraping thread and asks the shard for small batches, so that clients are
// served in between. It ends early if it has too many series or runs out of time.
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
  bool begun = false;  // the broker is serving and responded in time
  // The numbers of groups and topics for which some or all series were omitted.
  std::size_t groups_left_out = 0, topics_left_out = 0;
  bool too_slow = false;  // the scrape ran out of time
};

class Scrape {
 public:
  static constexpr std::size_t kItemsPerIteration = 25;
  // The time limit for collecting metrics in one loop iteration. It is needed in addition to
  // kItemsPerIteration, because one topic can have many queues.
  static constexpr std::int64_t kIterationUs = 400;
  static constexpr std::size_t kNamesPerIteration = 1000;
  static constexpr std::chrono::milliseconds kTimeMax{8000};  // Prometheus times out after 10 s

  // `sources` is accessed only on the shard, and is empty while the broker is not serving. All
  // arguments must outlive the scrape and the tasks that it has posted to the shard.
  Scrape(runtime::Shard& shard, const std::optional<MetricSources>& sources, const MetricSet& set,
         SeriesLimit& sink);

  ScrapeResult run();

 private:
  // A consumer group that is not completely collected yet.
  struct Group {
    std::string name;
    // The group's topics whose metrics have not been collected yet.
    std::vector<std::string> topics;
    // Whether `topics` has been filled with all of the group's topics.
    bool begun = false;
  };
  // Where the listing of names goes on.
  struct ListCursor {
    enum class Of : std::uint8_t { kGroups, kConsumers, kProducers, kTopics, kCounters, kNothing };
    Of of = Of::kGroups;
    std::string name;
    std::size_t bucket = 0, buckets = 0;  // of the counters
  };
  // What the shard has collected in one event loop iteration.
  struct StepResult {
    // The samples, with one element for each collected group or topic.
    std::vector<Samples> samples;
    // The groups that remain for the next iteration.
    std::vector<Group> rest;
    // The names that list() found. Each element of `group_topics` has the form "topic@group".
    std::vector<std::string> groups, group_topics, topics;
    ListCursor cursor;
  };
  using Pass = std::function<void(const ScrapeStep& step, StepResult& collected)>;
  class Delivery;

  // Runs `pass` on the shard. Returns nullopt on timeout, or if the broker is not serving.
  std::optional<StepResult> ask(Pass pass);
  static void list(const MetricSources& sources, StepResult& collected);  // from its cursor on
  static void collect(const MetricSet& set, const ScrapeStep& step, std::vector<Group> groups,
                      StepResult& collected);
  static void collect(const MetricSet& set, const ScrapeStep& step,
                      const std::vector<std::string>& topics, StepResult& collected);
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

// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/lag_http.h"

#include <cstdint>
#include <limits>
#include <nlohmann/json.hpp>
#include <string>

#include "broker/frontend/http/answers.h"
#include "broker/frontend/http/consumer_lag.h"
#include "broker/frontend/http/scrape.h"
#include "state/name_rules.h"
#include "state/system_topics.h"

namespace gantry::broker {
namespace {

constexpr metrics::MetricSpec kBehind{.name = "behind", .help = "Consumer lag in messages"};

void nothing(const ScrapeStep&) {}
void nothing(const ScrapeStep&, const std::string&) {}

void count(const ScrapeStep& step, const std::string& group, const std::string& topic) {
  if (state::is_system_group(group) || state::is_dlq_topic(topic)) return;
  LagService& lags = step.sources.context.messaging.lag;
  if (!has_lag_in(step.sources, group, topic) || lags.has_left(group, topic)) return;
  const std::int64_t behind = messages_behind(lags.lag(step.lookup, group, topic));
  if (behind > 0) step.sink.sample(kBehind, {}, static_cast<double>(behind));
}

constexpr MetricSet kLag{
    .broker = nothing, .group = nothing, .group_topic = count, .topic = nullptr};

class Sum final : public metrics::Sink {
 public:
  void sample(const metrics::MetricSpec&, metrics::Labels, double value) override {
    sum_ += static_cast<std::int64_t>(value);
  }
  void histogram(const metrics::MetricSpec&, metrics::Labels, metrics::HistogramSnapshot) override {
  }
  std::int64_t value() const { return sum_; }

 private:
  std::int64_t sum_ = 0;
};

}  // namespace

LagHttp::LagHttp(runtime::Shard& shard, http::HttpServer& server,
                 const std::optional<MetricSources>& sources)
    : shard_(shard), sources_(sources) {
  server.get("/v1/lag", [this](const http::Request&) { return answer(); });
}

http::Response LagHttp::answer() {
  Sum sum;
  SeriesLimit unlimited(sum, std::numeric_limits<std::size_t>::max());
  const ScrapeResult result = Scrape(shard_, sources_, kLag, unlimited).run();
  if (!result.begun || result.groups_left_out > 0) {
    return http_error(503, Cause::kBusy, "the consumer lag of some groups could not be computed");
  }
  return {200, "application/json", nlohmann::json{{"messages", sum.value()}}.dump()};
}

}  // namespace gantry::broker

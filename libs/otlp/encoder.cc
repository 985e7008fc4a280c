// SPDX-License-Identifier: Apache-2.0
#include "otlp/encoder.h"

#include <string_view>
#include <utility>

#include "otlp.pb.h"

namespace gantry::otlp {
namespace {

constexpr int kPointsPerRequest = 1000;
constexpr std::uint64_t kNsPerMs = 1'000'000;

// RocketMQ's instruments have a unit, which only its Prometheus exporter appends to the name.
void set_name_and_unit(proto::Metric& metric, std::string_view name) {
  std::string_view unit;
  if (name.starts_with("rocketmq_") &&
      (name.ends_with("_milliseconds") || name.ends_with("_bytes"))) {
    unit = name.substr(name.rfind('_') + 1);
    if (!name.ends_with("_behind_bytes")) name.remove_suffix(unit.size() + 1);
  }
  metric.set_name(std::string(name));
  metric.set_unit(std::string(unit));
}

class Encoder final : public metrics::Sink {
 public:
  Encoder(std::int64_t start_ms, std::int64_t now_ms)
      : start_ns_(static_cast<std::uint64_t>(start_ms) * kNsPerMs),
        now_ns_(static_cast<std::uint64_t>(now_ms) * kNsPerMs) {}

  void sample(const metrics::MetricSpec& spec, metrics::Labels labels, double value) override {
    proto::Metric& metric = metric_for(spec);
    const bool is_counter = spec.type == metrics::MetricType::kCounter;
    if (is_counter) {
      metric.mutable_sum()->set_temporality(proto::CUMULATIVE);
      metric.mutable_sum()->set_is_monotonic(true);
    }
    proto::NumberPoint& point =
        is_counter ? *metric.mutable_sum()->add_points() : *metric.mutable_gauge()->add_points();
    fill(point, labels);
    point.set_value(value);
  }

  void histogram(const metrics::MetricSpec& spec, metrics::Labels labels,
                 metrics::HistogramSnapshot snapshot) override {
    proto::Histogram& histogram = *metric_for(spec).mutable_histogram();
    histogram.set_temporality(proto::CUMULATIVE);
    proto::HistogramPoint& point = *histogram.add_points();
    fill(point, labels);
    point.set_sum(snapshot.sum);
    for (const double bound : spec.buckets) point.add_bounds(bound);
    for (const std::int64_t count : snapshot.counts) {
      point.add_bucket_counts(static_cast<std::uint64_t>(count));
      point.set_count(point.count() + static_cast<std::uint64_t>(count));
    }
  }

  std::vector<std::string> finish() {
    flush();
    return std::move(requests_);
  }

 private:
  // Returns the metric to which the next data point is added, and counts that point.
  proto::Metric& metric_for(const metrics::MetricSpec& spec) {
    if (points_ == kPointsPerRequest) flush();
    ++points_;
    if (metric_ != nullptr && spec_ == &spec) return *metric_;
    proto::ScopeMetrics& scope = *request_.mutable_resource_metrics()->mutable_scope_metrics();
    scope.mutable_scope()->set_name("broker-meter");  // as in RocketMQ
    spec_ = &spec;
    metric_ = scope.add_metrics();
    set_name_and_unit(*metric_, spec.name);
    metric_->set_description(std::string(spec.help));
    return *metric_;
  }

  template <class Point>
  void fill(Point& point, const metrics::Labels& labels) const {
    point.set_start_ns(start_ns_);
    point.set_time_ns(now_ns_);
    for (const auto& [name, value] : labels) {
      proto::Attribute& attribute = *point.add_attributes();
      attribute.set_key(name);
      attribute.mutable_value()->set_text(value);
    }
  }

  void flush() {
    if (std::exchange(points_, 0) > 0) requests_.push_back(request_.SerializeAsString());
    request_.Clear();
    metric_ = nullptr;
  }

  const std::uint64_t start_ns_, now_ns_;
  std::vector<std::string> requests_;
  proto::ExportRequest request_;
  int points_ = 0;
  const metrics::MetricSpec* spec_ = nullptr;
  proto::Metric* metric_ = nullptr;
};

}  // namespace

std::vector<std::string> encode_requests(metrics::Registry& registry, std::int64_t start_ms,
                                         std::int64_t now_ms) {
  Encoder encoder(start_ms, now_ms);
  registry.collect(encoder);
  return encoder.finish();
}

}  // namespace gantry::otlp

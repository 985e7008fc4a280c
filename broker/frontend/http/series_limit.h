// SPDX-License-Identifier: Apache-2.0
// Forwards samples until a scrape has reached its series limit, and drops all later ones. Each line
// of a histogram counts as a series. Not thread-safe.
#pragma once

#include <cstddef>
#include <utility>

#include "metrics/metrics.h"

namespace gantry::broker {

class SeriesLimit final : public metrics::Sink {
 public:
  // `sink` must outlive this object.
  SeriesLimit(metrics::Sink& sink, std::size_t series_max) : sink_(sink), left_(series_max) {}

  bool reached() const { return reached_; }
  // Returns the underlying sink, for series that are always exported and are exempt from the limit.
  metrics::Sink& without_limit() { return sink_; }

  void sample(const metrics::MetricSpec& spec, metrics::Labels labels, double value) override {
    if (take(1)) sink_.sample(spec, std::move(labels), value);
  }
  void histogram(const metrics::MetricSpec& spec, metrics::Labels labels,
                 metrics::HistogramSnapshot snapshot) override {
    constexpr std::size_t kSumAndCount = 2;
    if (take(snapshot.counts.size() + kSumAndCount)) {
      sink_.histogram(spec, std::move(labels), std::move(snapshot));
    }
  }

 private:
  bool take(std::size_t series) {
    reached_ = reached_ || series > left_;
    if (!reached_) left_ -= series;
    return !reached_;
  }

  metrics::Sink& sink_;
  std::size_t left_;
  bool reached_ = false;
};

}  // namespace gantry::broker

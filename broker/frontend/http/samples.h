// SPDX-License-Identifier: Apache-2.0
// Buffers the samples that the shard collects for the scraping thread.
#pragma once

#include <utility>
#include <vector>

#include "metrics/metrics.h"

namespace gantry::broker {

class Samples final : public metrics::Sink {
 public:
  void sample(const metrics::MetricSpec& spec, metrics::Labels labels, double value) override {
    values_.push_back({&spec, std::move(labels), value});
  }
  void histogram(const metrics::MetricSpec& spec, metrics::Labels labels,
                 metrics::HistogramSnapshot snapshot) override {
    histograms_.push_back({&spec, std::move(labels), std::move(snapshot)});
  }
  void move_to(metrics::Sink& sink) {
    for (Value& v : values_) sink.sample(*v.spec, std::move(v.labels), v.value);
    for (Shape& h : histograms_) {
      sink.histogram(*h.spec, std::move(h.labels), std::move(h.snapshot));
    }
    values_.clear();
    histograms_.clear();
  }

 private:
  struct Value {
    // Points to a static constant, so it never dangles.
    const metrics::MetricSpec* spec;
    metrics::Labels labels;
    double value;
  };
  struct Shape {
    const metrics::MetricSpec* spec;
    metrics::Labels labels;
    metrics::HistogramSnapshot snapshot;
  };
  std::vector<Value> values_;
  std::vector<Shape> histograms_;
};

double number(auto value) { return static_cast<double>(value); }

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Aggregates the broker sets' readings of one group into GroupFigures. It keeps one minute of
// samples; the caller supplies the time.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "base/result.h"
#include "operator/autoscaling/wanted_replicas.h"
#include "protocol/summaries.h"

namespace gantry::ops {

struct LoadReading {
  protocol::GroupLoad load{};
  std::int64_t term = 0;
  std::int64_t at_us = 0;
};

class GroupMeter {
 public:
  void note(const std::string& set, LoadReading reading);
  // Marks the set as unreachable. Its figures do not count until its next reading.
  void note_silence(const std::string& set, std::string problem);

  // Call it every few seconds, with all sets. Fails if no relevant set has a recent reading.
  Result<GroupFigures> figures(std::span<const std::string> sets, std::int64_t now_us);
  bool is_blank() const { return sets_.empty(); }
  // False if the set's last reading showed none of the group's topics or messages.
  bool concerns(const std::string& set) const;

 private:
  struct Interval {
    std::int64_t end_us = 0, length_us = 0;
    std::int64_t arrivals = 0, finished = 0;
    std::int64_t consumers = 0;
  };
  struct OnSet {
    std::optional<LoadReading> latest{};
    std::optional<LoadReading> base{};  // the reading at the start of the current interval
    std::string problem{};
    std::deque<Interval> intervals{};
  };
  static void add_rates(const OnSet& set, std::int64_t now_us, GroupFigures& group,
                        double& finished, double& per_consumer);

  std::map<std::string, OnSet> sets_;
  std::int64_t consumers_ = 0, consumers_before_gap_ = 0;
  std::pair<bool, bool> gaps_;  // whether a set is missing; whether samples are missing
  std::optional<std::int64_t> first_us_, served_us_;
  std::optional<std::int64_t> stalled_since_us_, backlog_since_us_;
  std::optional<double> observed_rate_;
};

}  // namespace gantry::ops

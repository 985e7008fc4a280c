// SPDX-License-Identifier: Apache-2.0
// Computes the rates of one counter for VIEW_BROKER_STATS_DATA. As in RocketMQ, it keeps a sample
// every 10 s for the last minute, every 10 min for the last hour, and every hour for the last day.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace gantry::broker {

struct StatsWindow {
  std::int64_t sum = 0;
  double tps = 0;
  double avgpt = 0;  // `sum` divided by the number of events
};

class StatsItem {
 public:
  // The memory of an item with a full day of samples, including its key.
  static constexpr std::size_t kBytes = 1300;

  // Call this every 10 s. `value` is the counter's total, and `times` is how often it was
  // increased.
  void sample(std::int64_t now_ms, std::int64_t value, std::int64_t times);
  StatsWindow minute() const { return window(minute_); }
  StatsWindow hour() const { return window(hour_); }
  StatsWindow day() const { return window(day_); }

 private:
  friend class RecentRate;
  struct Sample {
    std::int64_t time_ms, value, times;
  };
  static StatsWindow window(const std::vector<Sample>& samples);
  static void push(std::vector<Sample>& samples, const Sample& sample, std::int64_t every_ms,
                   std::size_t keep);

  std::vector<Sample> minute_, hour_, day_;
};

// The rates of a broker-wide counter for GET_BROKER_RUNTIME_INFO.
class RecentRate {
 public:
  // Call this every 10 s, with the counter's total.
  void sample(std::int64_t now_ms, std::int64_t value);
  // Returns the counter's increase per second over the last `seconds`, which must be 10 to 600.
  double rate(std::int64_t seconds) const;

 private:
  std::vector<StatsItem::Sample> recent_;  // the samples of the last ten minutes, 10 s apart
};

}  // namespace gantry::broker

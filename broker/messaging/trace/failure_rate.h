// SPDX-License-Identifier: Apache-2.0
// Decides whether a consumer group fails most messages of a topic. Pure.
#pragma once

#include <cstdint>

namespace gantry::broker {

// The counters of a group in one topic, or their increase.
struct DeliveryOutcomes {
  std::int64_t delivered = 0, sent_back = 0, redelivered = 0;
};

// Covers the latest 10 to 20 s with deliveries. It stands still while the group is idle, so that
// neither one late failure nor a pause changes the verdict.
class OutcomeWindow {
 public:
  explicit OutcomeWindow(std::int64_t now_ms) : moved_ms_(now_ms) {}

  void sample(const DeliveryOutcomes& counters, std::int64_t now_ms) {
    constexpr std::int64_t kStepMs = 10'000, kStepDeliveries = 10;
    if (counters.delivered < newer_.delivered) *this = OutcomeWindow(now_ms);
    if (now_ms - moved_ms_ < kStepMs || counters.delivered - newer_.delivered < kStepDeliveries)
      return;
    older_ = newer_;
    newer_ = counters;
    moved_ms_ = now_ms;
  }
  DeliveryOutcomes recent(const DeliveryOutcomes& counters) const {
    // Deleting the topic or the group restarts the counters.
    if (counters.delivered < newer_.delivered) return counters;
    return {counters.delivered - older_.delivered, counters.sent_back - older_.sent_back,
            counters.redelivered - older_.redelivered};
  }

 private:
  DeliveryOutcomes older_, newer_;
  std::int64_t moved_ms_;
};

struct FailureRate {
  std::int64_t unfinished = 0;             // messages that have failed and will be delivered again
  std::int64_t failed = 0, delivered = 0;  // recent deliveries; a new leader knows of none
};

constexpr bool is_failing(const FailureRate& rate) {
  constexpr std::int64_t kUnfinishedMin = 3, kUnfinishedWithoutRateMin = 10;
  if (rate.delivered == 0) return rate.unfinished >= kUnfinishedWithoutRateMin;
  return rate.unfinished >= kUnfinishedMin && 2 * rate.failed >= rate.delivered;
}

}  // namespace gantry::broker

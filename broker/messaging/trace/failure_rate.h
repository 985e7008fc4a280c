// SPDX-License-Identifier: Apache-2.0
// Decides whether a consumer group fails most messages of a topic. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

namespace gantry::broker {

// The counters of a group in one topic, or their increase.
struct DeliveryOutcomes {
  std::int64_t delivered = 0, sent_back = 0, redelivered = 0;
  std::int64_t dead = 0;          // those of `sent_back` that became dead letters
  std::int64_t dead_retries = 0;  // the group's dead letters from its retry topic, of any origin
  // With POP, the deliveries that have ended well. Leases of an earlier leader lower the counter.
  std::int64_t acknowledged = 0;
};

// Covers the latest 10 to 20 s with deliveries. It stands still while the group is idle, so that
// neither one late failure nor a pause changes the verdict.
class OutcomeWindow {
 public:
  explicit OutcomeWindow(std::int64_t now_ms) : moved_ms_(now_ms) {}

  void sample(const DeliveryOutcomes& counters, std::int64_t now_ms) {
    constexpr std::int64_t kStepMs = 10'000, kStepDeliveries = 10;
    if (counters.delivered < newer_.delivered) *this = OutcomeWindow(now_ms);
    older_.acknowledged = std::min(older_.acknowledged, counters.acknowledged);
    newer_.acknowledged = std::min(newer_.acknowledged, counters.acknowledged);
    if (now_ms - moved_ms_ < kStepMs || counters.delivered - newer_.delivered < kStepDeliveries)
      return;
    older_ = newer_;
    newer_ = counters;
    moved_ms_ = now_ms;
  }
  DeliveryOutcomes recent(const DeliveryOutcomes& counters) const {
    // Deleting the topic or the group restarts the counters.
    if (counters.delivered < newer_.delivered) return counters;
    return {
        counters.delivered - older_.delivered,       counters.sent_back - older_.sent_back,
        counters.redelivered - older_.redelivered,   counters.dead - older_.dead,
        counters.dead_retries - older_.dead_retries, counters.acknowledged - older_.acknowledged};
  }

 private:
  DeliveryOutcomes older_, newer_;
  std::int64_t moved_ms_;
};

struct FailureRate {
  std::int64_t unfinished = 0;             // messages that have failed and will be delivered again
  std::int64_t failed = 0, delivered = 0;  // recent deliveries; a new leader knows of none
  std::int64_t dead = 0;                   // recent dead letters
};

constexpr bool is_failing(const FailureRate& rate) {
  constexpr std::int64_t kMessagesMin = 3;
  // A broker set may get only a few of a quiet topic's messages.
  if (rate.unfinished >= 2 && rate.failed >= 2 && rate.failed == rate.delivered) return true;
  return rate.unfinished + rate.dead >= kMessagesMin && rate.failed >= kMessagesMin &&
         2 * rate.failed >= rate.delivered;
}

}  // namespace gantry::broker

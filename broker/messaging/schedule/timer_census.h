// SPDX-License-Identifier: Apache-2.0
// How many messages wait for their time, by the topics that they go to. Only their records name
// these. So the first question reads all that wait, a piece at a time, and from then on the numbers
// are kept. A message that was recalled counts until its time. Leader only, log shard only.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "base/lifetime.h"
#include "broker/common/log_lookup.h"
#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "protocol/timer_bodies.h"

namespace gantry::broker {

class TimerDelivery;

class TimerCensus {
 public:
  using Done = std::move_only_function<void(std::expected<protocol::TimerMetrics, Refusal>)>;

  TimerCensus(MessagingContext& context, const TimerDelivery& timers)
      : context_(context), timers_(timers) {}

  // This member leads from now on, and knows nothing yet.
  void begin();
  // Answers at once, or when all have been read.
  void ask(Done done);

  // A message came into the timer topic.
  void stored(const protocol::RecordView& record);
  // The one at this position waits no longer.
  void over(LogPosition timer, std::string_view topic);

 private:
  void read_on();
  void read_piece(LogLookup& lookup);
  void change(std::string_view topic, std::int64_t by);
  void answer(const std::expected<protocol::TimerMetrics, Refusal>& metrics);

  MessagingContext& context_;
  const TimerDelivery& timers_;
  protocol::TimerMetrics metrics_;
  QueueOffset next_;           // in the timer topic: those before have been counted,
  LogPosition counted_below_;  // and lie below this position
  bool complete_ = false;
  std::vector<Done> waiting_;
  std::optional<Lifetime> tenure_;
};

}  // namespace gantry::broker

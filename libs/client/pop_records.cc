// SPDX-License-Identifier: Apache-2.0
#include "client/pop_records.h"

#include <algorithm>
#include <cstdlib>

#include "protocol/pop_checkpoint.h"
#include "protocol/properties.h"

namespace gantry::client {
namespace {

protocol::MessageQueue queue_of_timers() { return {"rmq_sys_wheel_timer", {}, 0}; }

}  // namespace

Result<void> PopRecords::update(Broker broker, std::int64_t now_ms, std::int64_t since_ms) {
  const auto end = GANTRY_TRY(broker.max_offset(queue_of_timers()));
  if (next_ && *next_ <= end) {
    GANTRY_TRY(read(broker, *next_, end, now_ms));
  } else if (end > 0) {
    GANTRY_TRY(read_first(broker, end, now_ms));
  }
  next_ = end;
  std::erase_if(leases_, [&](const auto& lease) { return lease.second < since_ms; });
  return {};
}

Result<void> PopRecords::read_first(Broker& broker, std::int64_t end, std::int64_t now_ms) {
  constexpr std::int64_t kNewestTimers = 20'000, kLongestLeaseMs = 24LL * 3600 * 1000;
  const auto metrics = GANTRY_TRY(broker.timer_metrics());
  std::int64_t pending = 0;
  for (const auto& [topic, timers] : metrics.topics) {
    if (topic.starts_with(kReviveTopicPrefix)) pending += timers.count;
  }
  for (std::int64_t count = kNewestTimers;; count *= 4) {
    const auto span = GANTRY_TRY(read(broker, std::max<std::int64_t>(0, end - count), end, now_ms));
    if (depth_ == Depth::kNewest || count >= end || span.pending >= pending ||
        span.first_stored_ms.value_or(0) < now_ms - kLongestLeaseMs)
      return {};
  }
}

Result<PopRecords::Span> PopRecords::read(Broker& broker, std::int64_t from, std::int64_t end,
                                          std::int64_t now_ms) {
  Span span;
  for (std::int64_t at = from; at < end;) {
    const auto pulled = GANTRY_TRY(broker.pull(queue_of_timers(), at, 32));
    for (const Message& timer : pulled.messages) {
      if (!span.first_stored_ms) span.first_stored_ms = timer.store_timestamp_ms;
      if (!timer.property(protocol::property::kRealTopic).starts_with(kReviveTopicPrefix)) continue;
      if (std::atoll(std::string(timer.property("TIMER_OUT_MS")).c_str()) >= now_ms) ++span.pending;
      take(timer);
    }
    at = std::max(at + 1, pulled.answer.next_offset);
  }
  return span;
}

void PopRecords::take(const Message& timer) {
  const auto lease = [](const protocol::PopOfQueue& of, std::int64_t offset) {
    return Lease{of.topic, of.consumer_group, of.queue_id, offset, of.popped_ms};
  };
  if (timer.tag() == "ck") {
    const auto pop = protocol::PopCheckpoint::from_json(timer.body);
    for (std::int32_t i = 0; pop && i < std::min(pop->count, 32); ++i) {
      if ((pop->bits >> i & 1) != 0) continue;
      const std::int32_t distance = i < std::ssize(pop->distances) ? pop->distances.begin()[i] : i;
      leases_[lease(pop->of, pop->of.start_offset + distance)] =
          pop->of.popped_ms + pop->invisible_ms;
    }
  } else if (auto ack = protocol::PopAck::from_json(timer.body)) {
    if (timer.tag() == "ack") ack->offsets.push_back(ack->offset);
    for (const std::int64_t offset : ack->offsets) leases_.erase(lease(ack->of, offset));
  }
}

std::optional<std::int64_t> PopRecords::first_leased(const std::string& topic,
                                                     const std::string& group,
                                                     std::int32_t queue_id) const {
  const auto first = leases_.lower_bound({topic, group, queue_id, 0, 0});
  if (first == leases_.end()) return std::nullopt;
  const Lease& lease = first->first;
  const bool is_of_queue =
      lease.topic == topic && lease.group == group && lease.queue_id == queue_id;
  return is_of_queue ? std::optional(lease.offset) : std::nullopt;
}

}  // namespace gantry::client

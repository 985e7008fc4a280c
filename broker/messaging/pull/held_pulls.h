// SPDX-License-Identifier: Apache-2.0
// Indexes long-polling pulls by queue. A pull wakes when a matching message is committed or when it
// times out. Every 5 s, non-matching new messages wake it too, so that its consumer's offset
// advances past them. Log shard only.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/messaging/pull/held_requests.h"
#include "broker/messaging/pull/pull_place.h"

namespace gantry::broker {

class HeldPulls : public HeldRequests<PullPlace, std::int32_t> {
 public:
  explicit HeldPulls(std::size_t bytes_max) : HeldRequests(bytes_max, 5000) {}

  void hold(HeldPull pull, std::int64_t now_ms);
  // Moves to `out` the pulls whose filter matches this message. If filtering gets too expensive,
  // moves all pulls of the queue; they filter again when they read.
  void take_matching(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
                     std::int64_t tags_code, std::string_view properties,
                     std::vector<HeldPull>& out);
};

}  // namespace gantry::broker

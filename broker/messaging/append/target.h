// SPDX-License-Identifier: Apache-2.0
// The topic and queue in which a message is stored. Delayed, timer and half messages are stored in
// a system topic first, and their properties name the real topic and queue.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/common/stats.h"
#include "storage/store_view.h"

namespace gantry::broker {

struct Target {
  std::string_view topic;
  std::int32_t queue_id = 0;
  MessageType type = MessageType::kNormal;
};

// Redirects a message to the schedule topic, until the delay of `level` has passed.
void delay(const storage::StoreView& storage, std::int32_t level, Target& target,
           std::string& properties);
// Redirects a message to the timer topic. It is delivered at the next full second after the wall
// time `out_ms`.
void wait_for_time(std::int64_t out_ms, Target& target, std::string& properties);
// Redirects a message to the half topic, until its transaction ends.
void keep_half(Target& target, std::string& properties);

}  // namespace gantry::broker

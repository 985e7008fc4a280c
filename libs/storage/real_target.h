// SPDX-License-Identifier: Apache-2.0
// The destination of a message that waits in a system topic, because it is delayed or its
// transaction is open. The destination is stored in its properties. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gantry::storage {

struct RealTarget {
  std::string_view topic;
  std::int32_t queue_id = 0;
};

// Returns nullopt if the properties name no target. The topic is a view into them.
std::optional<RealTarget> real_target(std::string_view properties);
// The same, but also nullopt for the recall of a timer, which is never delivered.
std::optional<RealTarget> timer_target(std::string_view properties);
void append_real_target(std::string& properties, const RealTarget& target);

}  // namespace gantry::storage

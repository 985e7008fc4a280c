// SPDX-License-Identifier: Apache-2.0
// Which consumer of a group gets which queues of a topic, for consumers that leave that to the
// broker. Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/message_queue.h"

namespace gantry::broker {

enum class Sharing : std::uint8_t { kNeighbours, kInTurns };  // "AVG", "AVG_BY_CIRCLE"
std::optional<Sharing> sharing_of(std::string_view strategy);

// Gives each queue to one client, and returns those of `client`, or none if it is not in `clients`.
// Both vectors must be sorted.
std::vector<protocol::MessageQueue> share_queues(Sharing how,
                                                 const std::vector<protocol::MessageQueue>& queues,
                                                 const std::vector<std::string>& clients,
                                                 std::string_view client);

// The same for consumers that take messages by POP. Each takes them from its own queues and from
// those of `others` more clients. If `others` is below 1, or covers all clients, it takes them from
// any queue: of each broker, a queue with id -1 stands for all.
std::vector<protocol::MessageQueue> share_for_pop(Sharing how,
                                                  const std::vector<protocol::MessageQueue>& queues,
                                                  const std::vector<std::string>& clients,
                                                  std::string_view client, std::int32_t others);

}  // namespace gantry::broker

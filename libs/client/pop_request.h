// SPDX-License-Identifier: Apache-2.0
// Builds POP requests and parses their responses. A consumer pops messages from any of a broker's
// queues, and acknowledges each of them. Pure functions.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "protocol/command.h"

namespace gantry::client {

struct PopOptions {
  std::string group;
  std::int32_t messages_max = 32;  // the most that brokers return
  // How long popped messages are withheld from others. Unacknowledged ones are then redelivered.
  std::chrono::milliseconds invisible{60000};
  // How long the broker may hold a pop that finds nothing.
  std::chrono::milliseconds poll{15000};
};

protocol::Command pop_request(const PopOptions& options, std::string_view topic,
                              std::int64_t now_ms);

// A popped message, as its acknowledgement names it.
struct PoppedMessage {
  std::string topic;  // the group's retry topic if the message is redelivered
  std::int32_t queue_id = 0;
  std::int64_t offset = 0;
  std::string receipt;
};

// The records are in the response's body. The result is empty if there was nothing to pop.
Result<std::vector<PoppedMessage>> parse_pop_answer(const protocol::Command& answer,
                                                    const PopOptions& options,
                                                    std::string_view topic,
                                                    std::string_view broker_name,
                                                    std::string_view who);

protocol::Command ack_request(std::string_view group, const PoppedMessage& message);

}  // namespace gantry::client

// SPDX-License-Identifier: Apache-2.0
// Reads the traces that clients write. They are messages of a trace topic, whose keys are the id
// and the keys of the traced message.
#pragma once

#include <string>
#include <vector>

#include "cli/common/context.h"

namespace gantry::cli {

struct ClientStep {
  enum class Kind : std::uint8_t { kSent, kReceived, kConsumed, kTransactionEnded };

  std::int64_t time_ms = 0;
  Kind kind = Kind::kSent;
  std::string group;
  std::string client;
  std::string ms;  // the duration
  std::string result;
  std::string message_id{};
  std::int64_t returns = 0;  // for kReceived: how often the message was received before

  bool is_of_producer() const { return kind == Kind::kSent || kind == Kind::kTransactionEnded; }
  std::string_view name() const;  // of its kind
  std::string what() const;       // the name, or "received again (2)"
};

struct ClientSteps {
  static constexpr std::size_t kTracesMax = 64;  // for each broker set

  std::vector<ClientStep> steps;  // oldest first
  bool is_incomplete = false;
};

// Returns the steps of the messages with this id or key.
std::expected<ClientSteps, Failure> client_steps(Context& context, const std::string& trace_topic,
                                                 const std::string& id);

}  // namespace gantry::cli

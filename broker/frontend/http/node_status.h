// SPDX-License-Identifier: Apache-2.0
// The JSON of GET /v1/node: who this broker is and how it does, for people and tools. Shard only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/control/admin/handler_context.h"

namespace gantry::broker {

class NodeStatus {
 public:
  std::string json(HandlerContext& context, std::string_view version);

 private:
  // Nothing: the state has changed, and it is too early to go through all of it again.
  std::optional<std::uint64_t> state_digest(HandlerContext& context);

  std::optional<state::StateDigest> digest_;
  std::int64_t next_digest_us_ = 0;
};

}  // namespace gantry::broker

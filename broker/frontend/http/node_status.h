// SPDX-License-Identifier: Apache-2.0
// The JSON of GET /v1/node: this broker's identity and status. Shard only.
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
  // Returns a hash of the replicated state, or nullopt if a rate limit forbids recomputing it now.
  std::optional<std::uint64_t> state_digest(HandlerContext& context);

  std::optional<state::StateDigest> digest_;
  std::int64_t next_digest_us_ = 0;
};

}  // namespace gantry::broker

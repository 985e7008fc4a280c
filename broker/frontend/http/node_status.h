// SPDX-License-Identifier: Apache-2.0
// The JSON of GET /v1/node: this broker's identity and status. Shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>

#include "broker/control/admin/handler_context.h"
#include "runtime/slices.h"

namespace gantry::broker {

class NodeStatus {
 public:
  // Returns the JSON, on any thread. It waits briefly for the hash of a large state.
  using Json = std::function<std::string()>;
  Json describe(HandlerContext& context, std::string_view version);
  // Call it before the context ends.
  void detach() { hashing_.reset(); }

 private:
  // Returns a hash of the replicated state. The future is invalid if a rate limit forbids
  // recomputing it now.
  std::shared_future<std::uint64_t> state_digest(HandlerContext& context);

  std::optional<runtime::Slices> hashing_;
  std::shared_future<std::uint64_t> digest_;
  LogPosition digest_position_;
  std::int64_t next_digest_us_ = 0;
};

}  // namespace gantry::broker

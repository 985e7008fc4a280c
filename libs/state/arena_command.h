// SPDX-License-Identifier: Apache-2.0
// Private to libs/state: a Command that needs no allocation while it is small. It is used for the
// frequent commands that consumers cause.
#pragma once

#include <google/protobuf/arena.h>

#include <array>
#include <cstddef>

#include "state.pb.h"

namespace gantry::state {

class ArenaCommand {
 public:
  ArenaCommand() : arena_(block_.data(), block_.size()) {}
  proto::Command& get() { return command_; }

 private:
  alignas(std::max_align_t) std::array<char, 8192> block_;
  google::protobuf::Arena arena_;
  proto::Command& command_ = *google::protobuf::Arena::CreateMessage<proto::Command>(&arena_);
};

}  // namespace gantry::state

// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: receives commands that a socket thread has framed and decoded. Shard only.
#pragma once

#include <cstddef>
#include <string_view>

#include "net/byte_buffer.h"
#include "net/command_input.h"
#include "net/cross_thread_stream.h"

namespace gantry::net {

class CrossThreadCommands final : public CommandInput {
 public:
  // The stream must have been created with Delivers::kCommands.
  explicit CrossThreadCommands(CrossThreadStream& stream) : stream_(stream) {}

  void read(CommandSink& sink, ReadScratch scratch) override;
  void again(CommandSink& sink, ReadScratch scratch) override;
  void reset() override;
  std::size_t memory() const override { return kept_.capacity() + held_by_thread_; }

 private:
  // Passes commands from `packed` to the sink while it accepts them, and returns the remainder.
  static std::string_view pass_on(std::string_view packed, CommandSink& sink,
                                  protocol::CommandView& view);

  CrossThreadStream& stream_;
  ByteBuffer kept_;  // packed commands that wait while the sink is paused
  std::size_t held_by_thread_ = 0;
};

}  // namespace gantry::net

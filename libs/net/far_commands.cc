// SPDX-License-Identifier: Apache-2.0
#include "net/far_commands.h"

#include <cassert>
#include <utility>

#include "net/packed_command.h"

namespace gantry::net {

void FarCommands::read(CommandSink& sink, ReadScratch scratch) {
  assert(kept_.empty());
  const auto [packed, decoding, failure] = stream_.take_commands();
  held_by_thread_ = decoding.held;
  if (decoding.received > 0) sink.on_received(decoding.received);
  pass_on(packed, sink, scratch.view);
  // A stream that has failed stays readable, so a paused sink learns of it after its last command.
  if (failure.empty() || !sink.reading()) return;
  decoding.is_malformed ? sink.on_malformed(failure) : sink.on_ended(failure);
}

void FarCommands::again(CommandSink& sink, ReadScratch scratch) {
  const ByteBuffer kept = std::move(kept_);
  pass_on({kept.data(), kept.size()}, sink, scratch.view);
}

void FarCommands::reset() {
  kept_.reset();
  held_by_thread_ = 0;  // it is freed when the stream is closed
}

void FarCommands::pass_on(std::string_view packed, CommandSink& sink, protocol::CommandView& view) {
  while (!packed.empty() && sink.takes_command()) {
    unpack(packed, view);
    sink.on_command(view);
  }
  if (!packed.empty() && sink.is_open()) kept_.assign(packed.data(), packed.size());
}

}  // namespace gantry::net

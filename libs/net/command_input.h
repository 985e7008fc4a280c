// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: where a remoting connection gets its decoded commands from. A CommandReader
// decodes them on the spot, and CrossThreadCommands has them decoded by the socket's thread.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "protocol/command.h"

namespace gantry::net {

class CommandSink {
 public:
  virtual void on_received(std::size_t bytes) = 0;
  // Called before each command. If it returns false, the input keeps the command for again().
  virtual bool takes_command() = 0;
  // `command` is valid during the call.
  virtual void on_command(protocol::CommandView& command) = 0;
  // No further calls follow either of these.
  virtual void on_malformed(std::string_view why) = 0;
  virtual void on_ended(std::string_view why) = 0;

  virtual bool reading() const = 0;  // open, and not paused
  virtual bool is_open() const = 0;

 protected:
  ~CommandSink() = default;
};

// Scratch space that all connections of one thread share while they read.
struct ReadScratch {
  std::span<char> buffer;
  protocol::CommandView& view;
};

class CommandInput {
 public:
  virtual ~CommandInput() = default;

  // Passes the commands that have arrived to `sink`. Called when the stream is readable.
  virtual void read(CommandSink& sink, ReadScratch scratch) = 0;
  // Passes the commands that were kept during a pause to `sink`.
  virtual void again(CommandSink& sink, ReadScratch scratch) = 0;
  // Discards the buffered input. A command that the sink is handling stays valid.
  virtual void reset() = 0;
  virtual std::size_t memory() const = 0;
};

}  // namespace gantry::net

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
  // Is asked before each command. If it says no, the input keeps the command for again().
  virtual bool takes_command() = 0;
  // `command` is valid during the call.
  virtual void on_command(protocol::CommandView& command) = 0;
  // Nothing follows either of these.
  virtual void on_malformed(std::string_view why) = 0;
  virtual void on_ended(std::string_view why) = 0;

  virtual bool reading() const = 0;  // open, and not paused
  virtual bool is_open() const = 0;

 protected:
  ~CommandSink() = default;
};

// What all connections of one thread share while they read.
struct ReadScratch {
  std::span<char> buffer;
  protocol::CommandView& view;
};

class CommandInput {
 public:
  virtual ~CommandInput() = default;

  // Passes on what has arrived. It is called when the stream is readable.
  virtual void read(CommandSink& sink, ReadScratch scratch) = 0;
  // Passes on what was kept during a pause.
  virtual void again(CommandSink& sink, ReadScratch scratch) = 0;
  // Forgets what is kept. A command that the sink is handling stays valid.
  virtual void reset() = 0;
  virtual std::size_t memory() const = 0;
};

}  // namespace gantry::net

// SPDX-License-Identifier: Apache-2.0
// Writes new entries of consume queues to their files. Clients control how many queues have new
// entries, so it writes a few queues at a time and lets other work run in between. Log shard only.
#pragma once

#include "runtime/slices.h"
#include "storage/parts.h"

namespace gantry::storage {

class WriteBack {
 public:
  explicit WriteBack(Parts& parts) : parts_(parts), slices_(parts.loop, parts.clock) {}

  // Starts writing the current unwritten entries, unless a round is already running.
  void begin_round();
  void stop() { slices_.stop(); }

 private:
  Parts& parts_;
  runtime::Slices slices_;
};

}  // namespace gantry::storage

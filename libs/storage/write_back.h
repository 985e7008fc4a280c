// SPDX-License-Identifier: Apache-2.0
// Writes new entries of consume queues to their files. Clients decide how many queues have some, so
// this is done a few queues at a time, and others are served in between. Log shard only.
#pragma once

#include "runtime/slices.h"
#include "storage/parts.h"

namespace gantry::storage {

class WriteBack {
 public:
  explicit WriteBack(Parts& parts) : parts_(parts), slices_(parts.loop, parts.clock) {}

  // Writes what there is now, unless a round is under way.
  void begin_round();
  void stop() { slices_.stop(); }

 private:
  Parts& parts_;
  runtime::Slices slices_;
};

}  // namespace gantry::storage

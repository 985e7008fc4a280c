// SPDX-License-Identifier: Apache-2.0
// Finds a position before which the committed state has no pending timer, delayed message or open
// transaction. In doubt it is too low. Log shard only.
#pragma once

#include "storage/storage.h"

namespace gantry::broker {

class PendingBegin {
 public:
  // Each call reads a limited number of index entries, and continues the last one.
  LogPosition find(storage::Storage& storage);

 private:
  LogPosition of_timers(storage::Storage& storage);

  QueueOffset timers_from_;
  LogPosition timers_begin_;
};

}  // namespace gantry::broker

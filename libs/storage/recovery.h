// SPDX-License-Identifier: Apache-2.0
// Makes the parts of a store consistent when it is opened. The files may have been left by a killed
// process, by a power cut, or by Apache RocketMQ. Blocks.
#pragma once

#include "base/result.h"
#include "base/types.h"
#include "replog/log.h"
#include "storage/applier.h"
#include "storage/parts.h"

namespace gantry::storage {

struct Recovered {
  replog::RecoveredLog log;
  // Apache RocketMQ has used this store, and the log does not have its configuration yet.
  bool from_apache = false;
  // The position from which RocketMQ has continued a Gantry log; -1 if it has not.
  LogPosition apache_from{-1};
};

// Requires that only the log is open. On return, the queues, the key index and the state hold all
// committed records.
Result<Recovered> recover(Parts& parts, Applier& applier);

}  // namespace gantry::storage

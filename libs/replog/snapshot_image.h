// SPDX-License-Identifier: Apache-2.0
// An encoded state snapshot, for members that cannot catch up from the log. It is immutable, so one
// copy serves all of them. Any thread may create it.
#pragma once

#include <memory>
#include <utility>

#include "base/types.h"
#include "io/spool.h"
#include "raft/message.h"

namespace gantry::replog {

struct SnapshotImage {
  raft::SnapshotId id;
  io::Spool bytes;
};

using SnapshotImagePtr = std::shared_ptr<const SnapshotImage>;

// The state must include all records before `position`.
inline SnapshotImagePtr make_snapshot_image(LogPosition position, io::Spool bytes) {
  const raft::SnapshotId id{position, bytes.size(), bytes.checksum()};
  return std::make_shared<const SnapshotImage>(id, std::move(bytes));
}

}  // namespace gantry::replog

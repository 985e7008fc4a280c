// SPDX-License-Identifier: Apache-2.0
// A replica's notifications and requests to the storage layer above it. Log shard only. A listener
// must not call back into the replica.
#pragma once

#include <functional>

#include "base/result.h"
#include "base/types.h"
#include "replog/snapshot_image.h"

namespace gantry::replog {

class ReplicaListener {
 public:
  using SnapshotDone = std::move_only_function<void(Result<SnapshotImagePtr>)>;

  virtual ~ReplicaListener() = default;
  // This member is the leader, and has applied all earlier terms. It may accept writes.
  virtual void on_leading(Term term) = 0;
  // This member has lost leadership. Its uncommitted appends may be truncated.
  virtual void on_following() = 0;
  // The role, leader, term or membership has changed.
  virtual void on_raft_changed() = 0;
  // Provides a snapshot of the committed state at or after `at_least`, for members that cannot
  // catch up from the log. `done` runs on the shard, at once or later, unless the listener is
  // destroyed.
  virtual void provide_snapshot(LogPosition at_least, SnapshotDone done) = 0;
  // Returns an empty spool for an incoming snapshot.
  virtual io::Spool make_spool() = 0;
  // Durably replaces all state derived from the log with `snapshot`. The log is empty at that
  // point, and continues at `begin`. Blocks.
  virtual Result<void> install_snapshot(LogPosition begin, const io::Spool& snapshot) = 0;
};

}  // namespace gantry::replog

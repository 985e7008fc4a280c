// SPDX-License-Identifier: Apache-2.0
// Snapshots of the state machine on disk: `<directory>/state-<20-digit position>`, the two newest
// valid ones. They are primary data: the log before the older one may be gone. Format:
// docs/internals/formats/snapshot.md.
//
// save(), load() and read() block on the disk: call them on a background thread, one at a time; the
// object has no lock. durable_position() may be read only while neither save() nor load() runs.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "io/file_system.h"
#include "io/spool.h"
#include "state/snapshot_draft.h"

namespace gantry::state {

class SnapshotStore {
 public:
  struct Loaded {
    LogPosition position;
    io::Spool body;  // for StateMachine::load_snapshot
    std::string path;
  };
  struct Damaged {
    std::string path;
    std::string reason;
  };
  struct LoadResult {
    std::optional<Loaded> newest;  // nullopt if there is no valid snapshot
    std::vector<Damaged> damaged;  // newest first; report them
  };

  // `directory` (store/raft) is created by save(). `fs` outlives this object.
  SnapshotStore(io::FileSystem& fs, std::string directory);

  // On success the snapshot is durable under its name: file synced, renamed, directory synced.
  // Errors: kDiskFull, kIo; older snapshots are untouched then.
  Result<void> save(LogPosition position, const io::Spool& body);

  // The same for a body that is still being encoded. draft() may be called on any thread.
  SnapshotDraft draft(LogPosition position) const;
  Result<void> save(SnapshotDraft draft);

  // For a log that ends at `position`, before the newest snapshot. Like save(), but also deletes
  // the later snapshots, because they reflect records that do not exist.
  Result<void> restart_at(LogPosition position, const io::Spool& body);

  // Returns the newest valid snapshot and every corrupt file found before it. Removes leftover
  // temporary files. A missing directory counts as empty. Errors: kIo.
  Result<LoadResult> load();

  // Like load(), but changes nothing, so it may run concurrently with durable_position().
  Result<LoadResult> read() const;

  // Position of the newest snapshot that save() or load() proved durable: the log may be deleted
  // before min(this, trim position).
  std::optional<LogPosition> durable_position() const { return durable_; }

  static std::string file_name(LogPosition position);
  // Returns the position and the body of a snapshot file.
  static Result<std::pair<LogPosition, std::string_view>> decode(std::string_view file);

 private:
  struct File {
    LogPosition position;
    std::string path;
  };
  Result<std::vector<File>> list(bool remove_temporary) const;  // newest first
  Result<io::Spool> open_valid(const File& file) const;
  void remove_old() const;

  io::FileSystem& fs_;
  const std::string directory_;
  std::optional<LogPosition> durable_;
};

}  // namespace gantry::state

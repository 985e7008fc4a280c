// SPDX-License-Identifier: Apache-2.0
// The backups that a leader with tiered storage writes of its local log and state. They share their
// pieces. Format: docs/formats/segment.md#recovery-points. All calls block; one thread at a time.
#pragma once

#include <optional>
#include <stop_token>

#include "backup/manifest.h"
#include "replog/log_files.h"

namespace gantry::backup {

// The folder of a lineage's recovery points, below the folder of its broker set.
inline constexpr const char* kRecoveryFolder = "recovery";

struct RecoveryPoint {
  std::string manifest;  // the name of the object
  LogPosition end;
  std::int64_t made_ms = 0;
};

// The oldest first.
Result<std::vector<RecoveryPoint>> list_recovery_points(Archive& archive);

// For one term of a leader.
class RecoveryPointWriter {
 public:
  explicit RecoveryPointWriter(std::unique_ptr<Archive> archive) : archive_(std::move(archive)) {}

  struct Source {
    std::unique_ptr<const replog::LogFiles> files;
    LogPosition begin, end;
    std::string snapshot;  // at `end`
    Term term;
    std::string membership;
    std::int64_t now_ms = 0;
  };
  Result<void> write(const Source& source, const std::stop_token& stop);

  // Keeps the first point of each hour since `since_ms`. Returns the end of the oldest that is
  // kept; nullopt: there is none.
  Result<std::optional<LogPosition>> prune(std::int64_t since_ms, bool keeps_newest);

 private:
  Result<void> adopt_newest(const Source& source);
  Result<void> remove_pieces_before(const RecoveryPoint& oldest);

  const std::unique_ptr<Archive> archive_;
  std::optional<std::vector<Piece>> log_;  // in the archive; nullopt: not known yet
  std::string swept_for_;                  // the oldest point when pieces were last removed
};

}  // namespace gantry::backup

// SPDX-License-Identifier: Apache-2.0
// Writes the recovery points of one leader's term. It works file by file and remembers what the
// archive has, so it never needs many log files at once. One thread at a time; only the const calls
// do not block.
#pragma once

#include <stop_token>

#include "backup/pending_records.h"
#include "backup/recovery_points.h"
#include "replog/committed_log.h"

namespace gantry::backup {

class PointWriter {
 public:
  PointWriter(std::unique_ptr<Archive> archive, std::int64_t file_bytes, std::stop_token stop)
      : archive_(std::move(archive)), file_bytes_(file_bytes), stop_(std::move(stop)) {}

  // A point has the pending records of [pending_from, begin), and the whole log of [begin, end).
  struct Range {
    LogPosition pending_from, begin, end;
  };
  struct File {
    std::unique_ptr<const replog::LogFiles> bytes;
    replog::CommittedLog records;
  };
  struct Source {
    Range range;
    PendingRecords pending;
    std::vector<replog::DamagedRange> accepted_losses;
    std::map<LogPosition, File> files{};
  };

  // Reads the newest point of an earlier term.
  Result<void> load();
  bool is_loaded() const { return is_loaded_; }
  // Returns the loaded point's last piece, until adopt() has been called.
  std::optional<Piece> piece_to_compare() const;
  // Continues that point if it belongs to this log. `file` has the piece, or is null if deleted.
  void adopt(const replog::LogFiles* file);

  // Returns the start positions of the log files that a point of this range still needs.
  std::vector<LogPosition> files_to_read(const Range& range) const;
  // Uploads the needed parts of these files, and closes each as soon as possible.
  Result<void> read_files(Source& source);
  // After a failure, the part of the log that is corrupt.
  const std::optional<replog::DamagedRange>& damage() const { return damage_; }
  // Call when no file is left to read. Fills in the pieces of `manifest`. `ends` is needed if the
  // state's log begins before the range.
  Result<void> finish(const Source& source, Manifest manifest, std::string_view snapshot,
                      const std::optional<QueueEnds>& ends);

  // Also notices missing objects of the newest point, which is then written again.
  Result<KeptPoints> prune(const lineage::Lineage& live, const PointRetention& retention);
  // Returns the newest point of this log, or null if there is none.
  const Manifest* newest() const { return newest_ ? &*newest_ : nullptr; }

 private:
  Result<Piece> put(std::int64_t position, std::string_view bytes);
  Result<void> scan(const File& file, LogPosition from, const Source& source,
                    const std::function<Result<void>(const protocol::RecordView&)>& take);
  Result<void> extract_pending(const File& file, const Source& source);
  Result<void> copy_log(const replog::LogFiles& file, LogPosition end);
  LogPosition copied_end(LogPosition file) const;

  const std::unique_ptr<Archive> archive_;
  const std::int64_t file_bytes_;
  const std::stop_token stop_;
  bool is_loaded_ = false;
  std::optional<Manifest> loaded_, newest_;
  std::map<LogPosition, std::vector<Piece>> log_;  // by file; they end with a record
  std::vector<Piece> pending_;
  std::string unsealed_;  // the pending records after pending_, less than a piece
  LogPosition extracted_end_;
  std::set<std::string> stored_;  // the pieces of the last point, and those stored since
  std::optional<replog::DamagedRange> damage_;
  PointPruner pruner_;
};

}  // namespace gantry::backup

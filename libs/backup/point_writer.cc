// SPDX-License-Identifier: Apache-2.0
#include "backup/point_writer.h"

#include <fmt/format.h>

#include <algorithm>

#include "errors/cause.h"
#include "protocol/backup_headers.h"

namespace gantry::backup {
namespace {

using protocol::kBackupPieceBytes;

Result<std::string> read_log_piece(const replog::LogFiles& files, std::int64_t at,
                                   std::int64_t size) {
  std::string bytes(static_cast<std::size_t>(size), '\0');
  const auto got = GANTRY_TRY(files.read(LogPosition(at), bytes));
  if (got == bytes.size()) return bytes;
  return make_error(ErrorCode::kCorrupt, Cause::kDamagedLog,
                    fmt::format("the log file at {} is too short", at));
}

// Reads the piece from the archive if the local copy has become corrupt.
Result<std::string> read_again(const replog::LogFiles& file, Archive& archive, const Piece& piece) {
  auto local = read_log_piece(file, piece.position, piece.bytes);
  if (local && Piece::of(piece.position, *local) == piece) return local;
  return piece.read(archive);
}

}  // namespace

Result<void> PointWriter::load() {
  const auto points = GANTRY_TRY(list_recovery_points(*archive_));
  if (const auto newest = newest_point(*archive_, {}, points)) {
    auto manifest = Manifest::read(*archive_, newest->manifest);
    if (!manifest && manifest.error().code == ErrorCode::kUnavailable)
      return std::unexpected(manifest.error());
    if (manifest && manifest->file_bytes == file_bytes_) loaded_ = *std::move(manifest);
  }
  is_loaded_ = true;
  return {};
}

std::optional<Piece> PointWriter::piece_to_compare() const {
  return loaded_ ? std::optional(loaded_->log.back()) : std::nullopt;
}

// Records carry their times, so an equal last piece means the same log.
void PointWriter::adopt(const replog::LogFiles* file) {
  const auto manifest = std::exchange(loaded_, std::nullopt);
  if (!manifest || file == nullptr) return;
  const Piece& last = manifest->log.back();
  const auto local = read_log_piece(*file, last.position, last.bytes);
  if (!local || Piece::of(last.position, *local) != last) return;
  if (manifest->earlier) pending_ = manifest->earlier->records;
  if (!pending_.empty() && pending_.back().bytes < kBackupPieceBytes) {
    auto records = pending_.back().read(*archive_);
    if (!records) return pending_.clear();
    unsealed_ = *std::move(records);
    pending_.pop_back();
  }
  extracted_end_ = LogPosition(manifest->log.front().position);
  for (const Piece& piece : manifest->log) {
    log_[LogPosition(piece.position - piece.position % file_bytes_)].push_back(piece);
  }
  newest_ = manifest;
}

LogPosition PointWriter::copied_end(LogPosition file) const {
  const auto pieces = log_.find(file);
  return pieces == log_.end() || pieces->second.empty() ? file
                                                        : LogPosition(pieces->second.back().end());
}

std::vector<LogPosition> PointWriter::files_to_read(const Range& range) const {
  std::vector<LogPosition> files;
  const LogPosition from = std::min(std::max(extracted_end_, range.pending_from), range.begin);
  for (LogPosition file = from - from.v % file_bytes_; file < range.end; file += file_bytes_) {
    if (file < range.begin || copied_end(file) < std::min(file + file_bytes_, range.end))
      files.push_back(file);
  }
  return files;
}

Result<Piece> PointWriter::put(std::int64_t position, std::string_view bytes) {
  if (stop_.stop_requested()) return make_error(ErrorCode::kUnavailable, "it was cancelled");
  const Piece piece = Piece::of(position, bytes);
  if (!stored_.contains(piece.name())) GANTRY_TRY(archive_->put(piece.name(), bytes));
  stored_.insert(piece.name());
  return piece;
}

Result<void> PointWriter::scan(
    const File& file, LogPosition from, const Source& source,
    const std::function<Result<void>(const protocol::RecordView&)>& take) {
  Result<void> outcome;
  const auto on_record = [&](const protocol::RecordView& record) {
    if (outcome && take) outcome = take(record);
    return outcome.has_value();
  };
  file.records.scan(from, on_record, [&](const replog::DamagedRange& range) {
    const auto covers = [&](const auto& lost) {
      return lost.from <= range.from && range.to <= lost.to;
    };
    if (std::ranges::any_of(source.accepted_losses, covers)) return;
    damage_ = range;
    outcome =
        make_error(ErrorCode::kCorrupt, Cause::kDamagedLog,
                   fmt::format("the log is corrupt between {} and {}", range.from.v, range.to.v));
  });
  return outcome;
}

Result<void> PointWriter::extract_pending(const File& file, const Source& source) {
  const auto take = [&](const protocol::RecordView& record) -> Result<void> {
    if (!source.pending.waits(record) && !source.pending.is_in_dedup_window(record)) return {};
    if (std::ssize(unsealed_.append(record.bytes)) < kBackupPieceBytes) return {};
    pending_.push_back(GANTRY_TRY(put(record.position.v, std::exchange(unsealed_, {}))));
    return {};
  };
  auto before = std::pair(pending_, unsealed_);
  auto scanned = scan(file, std::max(file.bytes->begin(), source.range.pending_from), source, take);
  if (scanned) {
    extracted_end_ = file.bytes->end();
  } else {
    std::tie(pending_, unsealed_) = std::move(before);
  }
  return scanned;
}

// A new piece absorbs its predecessors unless they are much larger. A complete 4 MiB of the file is
// therefore one object, the rest is a few, and each byte is uploaded only a few times.
Result<void> PointWriter::copy_log(const replog::LogFiles& file, LogPosition end) {
  const LogPosition from = copied_end(file.begin()), to = std::min(file.end(), end);
  std::vector<Piece> pieces = log_[file.begin()];
  for (std::int64_t at = from.v; at < to.v; at = pieces.back().end()) {
    const std::int64_t chunk = at - (at - file.begin().v) % kBackupPieceBytes;
    const std::int64_t chunk_end = std::min(chunk + kBackupPieceBytes, file.end().v);
    auto bytes = GANTRY_TRY(read_log_piece(file, at, std::min(chunk_end, to.v) - at));
    for (; !pieces.empty() && pieces.back().position >= chunk; pieces.pop_back()) {
      if (to.v < chunk_end && pieces.back().bytes > 2 * std::ssize(bytes)) break;
      const auto earlier = GANTRY_TRY(read_again(file, *archive_, pieces.back()));
      bytes.insert(0, earlier);
      at = pieces.back().position;
    }
    pieces.push_back(GANTRY_TRY(put(at, bytes)));
  }
  log_[file.begin()] = std::move(pieces);
  return {};
}

Result<void> PointWriter::read_files(Source& source) {
  damage_.reset();
  log_.erase(log_.begin(), log_.lower_bound(source.range.begin));
  std::erase_if(pending_,
                [&](const Piece& piece) { return piece.position < source.range.pending_from.v; });
  stored_.erase(stored_.begin(), stored_.lower_bound(Piece{source.range.pending_from.v}.name()));
  for (auto files = std::exchange(source.files, {}); !files.empty(); files.erase(files.begin())) {
    const auto& [start, file] = *files.begin();
    if (start < source.range.begin) {
      GANTRY_TRY(extract_pending(file, source));
      continue;
    }
    GANTRY_TRY(scan(file, copied_end(start), source, {}));
    GANTRY_TRY(copy_log(*file.bytes, source.range.end));
  }
  return {};
}

Result<void> PointWriter::finish(const Source& source, Manifest manifest, std::string_view snapshot,
                                 const std::optional<QueueEnds>& ends) {
  const auto store = [this](LogPosition position, std::string_view bytes,
                            Piece& piece) -> Result<void> {
    piece = GANTRY_TRY(put(position.v, bytes));
    return {};
  };
  LogPosition last;
  GANTRY_TRY(for_each_record(std::exchange(unsealed_, {}), [&](const protocol::RecordView& record) {
    if (source.pending.waits(record) || source.pending.is_in_dedup_window(record)) {
      unsealed_ += record.bytes;
      last = record.position;
    }
    return Result<void>();
  }));
  if (ends) {
    manifest.format = Manifest::kFormatWithEarlier;
    Earlier& earlier =
        manifest.earlier.emplace(Earlier{pending_, source.pending.dedup_from().v, {}});
    if (!unsealed_.empty()) GANTRY_TRY(store(last, unsealed_, earlier.records.emplace_back()));
    GANTRY_TRY(store(source.range.end, ends->encode(), earlier.queue_ends));
  }
  manifest.file_bytes = file_bytes_;
  manifest.is_damaged = std::ranges::any_of(
      source.accepted_losses, [&](const auto& lost) { return lost.to > source.range.begin; });
  for (const auto& [start, pieces] : log_)
    manifest.log.insert(manifest.log.end(), pieces.begin(), pieces.end());
  GANTRY_TRY(store(source.range.end, snapshot, manifest.state));
  GANTRY_TRY(manifest.write(*archive_, RecoveryPoint::of(manifest).manifest));
  stored_.clear();
  for (const Piece& piece : manifest.pieces()) stored_.insert(piece.name());
  newest_ = std::move(manifest);
  return {};
}

Result<KeptPoints> PointWriter::prune(const lineage::Lineage& live,
                                      const PointRetention& retention) {
  const auto listed = GANTRY_TRY(archive_->list(""));
  std::set<std::string> objects, needed = stored_;
  for (const bucket::Object& object : listed) objects.insert(object.name);
  if (newest_) {
    needed.insert(RecoveryPoint::of(*newest_).manifest);
    for (const Piece& piece : newest_->pieces()) needed.insert(piece.name());
  }
  const auto missing =
      std::ranges::find_if(needed, [&](const auto& name) { return !objects.contains(name); });
  if (missing == needed.end() && retention.keeps_newest) {
    return pruner_.prune(*archive_, objects, live, retention, std::move(needed));
  }
  newest_.reset();
  log_.clear();
  pending_.clear();
  unsealed_.clear();
  stored_.clear();
  extracted_end_ = LogPosition(0);
  if (!retention.keeps_newest) return pruner_.prune(*archive_, objects, live, retention, {});
  return make_error(
      ErrorCode::kNotFound,
      fmt::format("the object {} of the newest recovery point has disappeared", *missing));
}

}  // namespace gantry::backup

// SPDX-License-Identifier: Apache-2.0
#include "backup/recovery_points.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "protocol/backup_headers.h"

namespace gantry::backup {
namespace {

constexpr std::string_view kPointsFolder = "points/";
constexpr std::int64_t kHourMs = 3'600'000;

// The number at the start of `text`, which loses it and the character behind it.
std::optional<std::int64_t> take_number(std::string_view& text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end == text.data() + text.size()) return std::nullopt;
  text = {end + 1, text.data() + text.size()};
  return number;
}

Result<std::string> read_log_piece(const replog::LogFiles& files, std::int64_t at,
                                   std::int64_t size) {
  std::string bytes(static_cast<std::size_t>(size), '\0');
  const auto got = files.read(LogPosition(at), bytes);
  if (!got) return std::unexpected(got.error());
  if (*got == bytes.size()) return bytes;
  return make_error(ErrorCode::kCorrupt, fmt::format("the log file at {} is too short", at));
}

}  // namespace

Result<std::vector<RecoveryPoint>> list_recovery_points(Archive& archive) {
  const auto objects = archive.list(std::string(kPointsFolder));
  if (!objects) return std::unexpected(objects.error());
  std::vector<RecoveryPoint> points;
  for (const bucket::Object& object : *objects) {
    std::string_view rest = std::string_view(object.name).substr(kPointsFolder.size());
    const auto end = take_number(rest), made_ms = take_number(rest);
    if (end && made_ms && rest == "json")
      points.push_back({object.name, LogPosition(*end), *made_ms});
  }
  return points;
}

// Records carry their times, so an equal last piece means the same log.
Result<void> RecoveryPointWriter::adopt_newest(const Source& source) {
  const auto points = list_recovery_points(*archive_);
  if (!points) return std::unexpected(points.error());
  auto newest = points->empty() ? make_error(ErrorCode::kNotFound, "there is none")
                                : Manifest::read(*archive_, points->back().manifest);
  if (!newest && newest.error().code == ErrorCode::kUnavailable)
    return std::unexpected(newest.error());
  log_.emplace();
  if (!newest || newest->file_bytes != source.files->file_bytes()) return {};
  const Piece last = newest->log.back();
  if (last.position < source.begin.v || last.end() > source.end.v) return {};
  const auto local = read_log_piece(*source.files, last.position, last.bytes);
  if (local && Piece::of(last.position, *local) == last) log_ = std::move(newest->log);
  return {};
}

Result<void> RecoveryPointWriter::write(const Source& source, const std::stop_token& stop) {
  if (!log_) GANTRY_TRY(adopt_newest(source));
  std::vector<Piece>& log = *log_;
  std::erase_if(log, [&](const Piece& piece) { return piece.position < source.begin.v; });
  if (!log.empty() && log.front().position != source.begin.v) log.clear();

  const std::int64_t file_bytes = source.files->file_bytes();
  for (std::int64_t at = log.empty() ? source.begin.v : log.back().end(); at < source.end.v;
       at = log.back().end()) {
    if (stop.stop_requested()) return make_error(ErrorCode::kUnavailable, "it was cancelled");
    const auto bytes = read_log_piece(
        *source.files, at,
        std::min({protocol::kBackupPieceBytes, source.end.v - at, file_bytes - at % file_bytes}));
    if (!bytes) return std::unexpected(bytes.error());
    const Piece piece = Piece::of(at, *bytes);
    GANTRY_TRY(archive_->put(piece.name(), *bytes));
    log.push_back(piece);
  }
  const Manifest manifest{.made_ms = source.now_ms,
                          .file_bytes = file_bytes,
                          .term = source.term.v,
                          .membership = source.membership,
                          .log = log,
                          .state = Piece::of(source.end.v, source.snapshot)};
  GANTRY_TRY(archive_->put(manifest.state.name(), source.snapshot));
  return manifest.write(
      *archive_, fmt::format("{}{:020}-{}.json", kPointsFolder, source.end.v, source.now_ms));
}

// Also those that an interrupted run has left. A newer leader needs none of them.
Result<void> RecoveryPointWriter::remove_pieces_before(const RecoveryPoint& oldest) {
  if (swept_for_ == oldest.manifest) return {};
  const auto manifest = Manifest::read(*archive_, oldest.manifest);
  if (!manifest) return std::unexpected(manifest.error());
  const auto objects = archive_->list("");
  if (!objects) return std::unexpected(objects.error());
  for (const bucket::Object& object : *objects) {
    std::string_view name = object.name;
    const auto position = take_number(name);
    if (position && *position < manifest->log.front().position)
      GANTRY_TRY(archive_->remove(object.name));
  }
  swept_for_ = oldest.manifest;
  return {};
}

Result<std::optional<LogPosition>> RecoveryPointWriter::prune(std::int64_t since_ms,
                                                              bool keeps_newest) {
  const auto points = list_recovery_points(*archive_);
  if (!points) return std::unexpected(points.error());
  std::vector<RecoveryPoint> kept;
  for (const RecoveryPoint& point : *points) {
    const bool begins_hour =
        kept.empty() || kept.back().made_ms / kHourMs != point.made_ms / kHourMs;
    if ((keeps_newest && &point == &points->back()) || (begins_hour && point.made_ms >= since_ms)) {
      kept.push_back(point);
      continue;
    }
    const auto manifest = Manifest::read(*archive_, point.manifest);
    GANTRY_TRY(archive_->remove(point.manifest));
    const bool shares_state = std::ranges::count(*points, point.end, &RecoveryPoint::end) > 1;
    if (manifest && !shares_state) GANTRY_TRY(archive_->remove(manifest->state.name()));
  }
  if (kept.empty()) {
    log_.reset();
    if (!points->empty()) GANTRY_TRY(archive_->remove_folder(""));
    return std::nullopt;
  }
  GANTRY_TRY(remove_pieces_before(kept.front()));
  return kept.front().end;
}

}  // namespace gantry::backup

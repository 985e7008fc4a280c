// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/backup_source.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "errors/cause.h"
#include "protocol/backup_headers.h"
#include "replog/log_files.h"
#include "storage/own_lineage.h"
#include "tier/segment_reader.h"

namespace gantry::broker {
namespace {

constexpr int kReadsMax = 4;
constexpr std::chrono::seconds kSnapshotKept{60};
// Taking a snapshot blocks the shard, so snapshots are spaced to use at most 1/kPauseFactor of the
// shard's time.
constexpr std::int64_t kPauseFactor = 10;

Result<std::string> read_file_part(io::FileSystem& files, const std::string& path,
                                   std::int64_t offset, std::int64_t size) {
  const auto file = GANTRY_TRY(files.open(path, io::OpenMode::kRead));
  std::string bytes(static_cast<std::size_t>(size), '\0');
  const auto got = GANTRY_TRY(file->read_at(offset, bytes));
  if (got < bytes.size()) return make_error(ErrorCode::kCorrupt, path + " is too short");
  return bytes;
}

}  // namespace

LogPosition BackupSource::begin() const {
  return std::max(context_.storage.log().begin(), context_.storage.state().trim_position());
}

LogPosition BackupSource::own_from() const {
  const replog::Log& log = context_.storage.log();
  LogPosition from = log.end();
  for (const auto& epoch : std::views::reverse(log.epochs().all())) {
    if (epoch.apache) break;
    from = epoch.start;
  }
  return from;
}

Result<void> BackupSource::check_range(LogPosition position, std::int64_t bytes) const {
  const replog::Log& log = context_.storage.log();
  if (position >= begin() && bytes > 0 &&
      bytes <= std::min({protocol::kBackupPieceBytes, log.committed() - position,
                         log.file_bytes() - position.v % log.file_bytes()}))
    return {};
  return make_error(
      ErrorCode::kInvalidArgument,
      fmt::format("{} bytes at {}: expected at most {} bytes of one file, between {} and {}", bytes,
                  position.v, protocol::kBackupPieceBytes, begin().v, log.committed().v));
}

void BackupSource::read(std::move_only_function<Result<std::string>()> work, Done done) {
  if (reads_ == kReadsMax)
    return done(make_error(ErrorCode::kBusy, "other backups are reading the log"));
  ++reads_;
  auto finish = lifetime_.guard([this, done = std::move(done)](Result<std::string> bytes) mutable {
    --reads_;
    done(std::move(bytes));
  });
  if (!reader_) reader_ = context_.loop.make_worker("backup");
  reader_->post([&loop = context_.loop, work = std::move(work),
                 finish = std::move(finish)]() mutable {
    loop.post([bytes = work(), finish = std::move(finish)]() mutable { finish(std::move(bytes)); });
  });
}

void BackupSource::read_log(LogPosition position, std::int64_t bytes, Done done) {
  if (const auto valid = check_range(position, bytes); !valid)
    return done(std::unexpected(valid.error()));
  const std::int64_t offset = position.v % context_.storage.log().file_bytes();
  std::string path =
      context_.config.store_path_commit_log + '/' + replog::position_file_name(position.v - offset);
  read([&files = context_.files, path = std::move(path), offset,
        bytes] { return read_file_part(files, path, offset, bytes); },
       [this, position, bytes, done = std::move(done)](Result<std::string> part) mutable {
         const auto valid =
             check_range(position, bytes);  // the file may have been trimmed meanwhile
         done(valid ? std::move(part) : std::unexpected(valid.error()));
       });
}

// A client supplies `object`. To keep it from reading arbitrary objects in the bucket, the name
// must lie in a segment folder that the catalog lists.
void BackupSource::read_segment(const std::string& object, std::int64_t at, std::int64_t bytes,
                                Done done) {
  if (at < 0 || at > INT32_MAX || bytes <= 0 || bytes > protocol::kBackupPieceBytes) {
    return done(make_error(ErrorCode::kInvalidArgument,
                           fmt::format("{} bytes at {}: expected at most {} bytes", bytes, at,
                                       protocol::kBackupPieceBytes)));
  }
  const state::TierTable& catalog = context_.storage.state().tier();
  const std::string upload = object.substr(0, object.rfind('/'));
  const auto is_live = [&catalog, upload] {
    return std::ranges::count(catalog.segments(), upload, &state::Segment::upload) > 0;
  };
  const auto erased =
      make_error(ErrorCode::kNotFound, Cause::kNotFound, "this broker set has no such segment");
  const std::string_view file = std::string_view(object).substr(upload.size());
  if ((file != "/index" && !file.starts_with("/part-")) ||
      (!is_live() &&
       std::ranges::count(catalog.garbage(), upload, &state::TierGarbage::upload) == 0)) {
    return done(erased);
  }
  read([&bucket = *buckets_.reads, object, at,
        bytes] { return tier::download(bucket, object, at, bytes); },
       [is_live, erased, done = std::move(done)](Result<std::string> part) mutable {
         // Report an unavailable bucket as kBusy, which makes the backup client retry.
         if (!part && part.error().code == ErrorCode::kUnavailable)
           part.error().code = ErrorCode::kBusy;
         done(part || is_live() ? std::move(part) : erased);
       });
}

Result<const BackupSource::Snapshot*> BackupSource::take_snapshot() {
  storage::StoreView& storage = context_.storage;
  const LogPosition end = storage.log().committed();
  if (snapshot_ && snapshot_->end == end) return find_snapshot(end);
  if (end.v == 0 || storage.state().applied() > end || storage.state().import_open()) {
    return make_error(ErrorCode::kBusy, "this member does not have the complete log yet");
  }
  const std::int64_t began_us = context_.clock.steady_us();
  if (began_us < next_snapshot_us_)
    return make_error(ErrorCode::kBusy, "a snapshot has just been taken");
  writer_.advance_state();
  // Frees the old snapshot first, because there may be no room for two.
  snapshot_.reset();
  auto body = storage.spool_state();
  next_snapshot_us_ = began_us + kPauseFactor * (context_.clock.steady_us() - began_us);
  if (!body) return std::unexpected(std::move(body).error());
  snapshot_ = {begin(),
               end,
               std::max(storage.log().term(), storage.log().epochs().last_term()),
               storage.raft().committed_membership().encode(),
               storage::terms_to_store(storage),
               *std::move(body),
               std::ssize(storage.state().tier().segments())};
  return find_snapshot(end);
}

Result<const BackupSource::Snapshot*> BackupSource::find_snapshot(LogPosition end) {
  if (!snapshot_ || snapshot_->end != end) {
    return make_error(
        ErrorCode::kNotFound,
        fmt::format("the snapshot at {} no longer exists; is another backup running?", end.v));
  }
  forget_timer_ = context_.loop.after(kSnapshotKept, [this] { snapshot_.reset(); });
  return &*snapshot_;
}

}  // namespace gantry::broker

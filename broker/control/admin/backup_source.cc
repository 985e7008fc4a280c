// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/backup_source.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "protocol/backup_headers.h"
#include "replog/log_files.h"

namespace gantry::broker {
namespace {

constexpr int kReadsMax = 4;
constexpr std::chrono::seconds kSnapshotKept{60};
// The shard serves nobody while it encodes the state, so that gets a tenth of its time at most.
constexpr std::int64_t kPauseFactor = 10;

Result<std::string> read_file_part(io::FileSystem& files, const std::string& path,
                                   std::int64_t offset, std::int64_t size) {
  const auto file = files.open(path, io::OpenMode::kRead);
  if (!file) return std::unexpected(file.error());
  std::string bytes(static_cast<std::size_t>(size), '\0');
  const auto got = (*file)->read_at(offset, bytes);
  if (!got) return std::unexpected(got.error());
  if (*got < bytes.size()) return make_error(ErrorCode::kCorrupt, path + " is too short");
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

void BackupSource::read_log(LogPosition position, std::int64_t bytes,
                            std::move_only_function<void(Result<std::string>)> done) {
  if (const auto valid = check_range(position, bytes); !valid)
    return done(std::unexpected(valid.error()));
  if (reads_ == kReadsMax)
    return done(make_error(ErrorCode::kBusy, "other backups are reading the log"));
  ++reads_;
  const std::int64_t offset = position.v % context_.storage.log().file_bytes();
  std::string path =
      context_.config.store_path_commit_log + '/' + replog::position_file_name(position.v - offset);
  // The file may have been given up while it was read.
  auto finish = lifetime_.guard(
      [this, position, bytes, done = std::move(done)](Result<std::string> read) mutable {
        --reads_;
        const auto valid = check_range(position, bytes);
        done(valid ? std::move(read) : std::unexpected(valid.error()));
      });
  if (!reader_) reader_ = context_.loop.make_worker("backup");
  reader_->post([&files = context_.files, &loop = context_.loop, path = std::move(path), offset,
                 bytes, finish = std::move(finish)]() mutable {
    loop.post([read = read_file_part(files, path, offset, bytes),
               finish = std::move(finish)]() mutable { finish(std::move(read)); });
  });
}

Result<const BackupSource::Snapshot*> BackupSource::take_snapshot() {
  storage::Storage& storage = context_.storage;
  const LogPosition end = storage.log().committed();
  if (snapshot_ && snapshot_->end == end) return find_snapshot(end);
  if (end.v == 0 || storage.state().applied() > end || storage.state().import_open()) {
    return make_error(ErrorCode::kBusy, "this member does not have the complete log yet");
  }
  const std::int64_t began_us = context_.clock.steady_us();
  if (began_us < next_snapshot_us_)
    return make_error(ErrorCode::kBusy, "a snapshot has just been taken");
  storage.state().advance(end);
  snapshot_.reset();  // there may be no room for two
  auto body = storage.spool_state();
  next_snapshot_us_ = began_us + kPauseFactor * (context_.clock.steady_us() - began_us);
  if (!body) return std::unexpected(std::move(body).error());
  snapshot_ = {begin(), end, storage.log().term(), storage.replica().core().membership().encode(),
               *std::move(body)};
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

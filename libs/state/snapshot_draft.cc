// SPDX-License-Identifier: Apache-2.0
#include "state/snapshot_draft.h"

#include <zlib.h>

#include <utility>

#include "base/bytes.h"
#include "base/crc32.h"
#include "state/snapshot_format.h"

namespace gantry::state {
namespace {

constexpr std::size_t kKeptBytesMax = 8U << 20;

Result<std::unique_ptr<io::File>> create_empty(io::FileSystem& fs, const std::string& path) {
  GANTRY_TRY(io::create_directories_durably(fs, io::parent_directory(path)));
  auto file = fs.open(path, io::OpenMode::kCreate);
  if (file) GANTRY_TRY((*file)->truncate(0));
  return file;
}

}  // namespace

SnapshotDraft::SnapshotDraft(io::FileSystem& fs, std::string path, LogPosition position)
    : fs_(&fs),
      path_(std::move(path)),
      temporary_(path_ + std::string(io::kTemporarySuffix)),
      position_(position),
      body_([&fs, name = temporary_] { return create_empty(fs, name); },
            snapshot_format::kHeaderBytes, kKeptBytesMax) {}

std::string SnapshotDraft::header(LogPosition position, std::int64_t body_bytes,
                                  std::uint32_t body_crc) {
  namespace format = snapshot_format;
  std::string out(format::kMagic);
  out.resize(format::kHeaderBytes);
  store_be(out.data() + format::kVersionAt, format::kVersion);
  store_be(out.data() + format::kPositionAt, position.v);
  store_be(out.data() + format::kLengthAt, body_bytes);
  const auto crc =
      crc32_combine(crc32(std::string_view(out).substr(0, format::kCrcAt)), body_crc, body_bytes);
  store_be(out.data() + format::kCrcAt, static_cast<std::uint32_t>(crc));
  return out;
}

Result<void> SnapshotDraft::write_and_sync() {
  const auto file = GANTRY_TRY(body_.finish());
  GANTRY_TRY(file->write_at(0, header(position_, body_.size(), body_.checksum())));
  return file->sync();
}

Result<void> SnapshotDraft::commit() {
  if (auto written = write_and_sync(); !written) {
    ignore_result(fs_->remove(temporary_), "it only frees the space; the first error matters");
    return written;
  }
  GANTRY_TRY(fs_->rename(temporary_, path_));
  return fs_->sync_directory(io::parent_directory(path_));
}

}  // namespace gantry::state

// SPDX-License-Identifier: Apache-2.0
#include "io/spool.h"

#include <algorithm>
#include <cassert>
#include <limits>
#include <utility>

#include "base/crc32.h"

namespace gantry::io {
namespace {

constexpr std::int64_t kPieceBytes = 1 << 20;
constexpr std::size_t kUnlimited = std::numeric_limits<std::size_t>::max();

}  // namespace

Spool::Spool(std::string bytes)
    : kept_bytes_max_(kUnlimited), kept_(std::move(bytes)), checksum_(crc32(kept_)) {}

Spool::Spool(Open open, std::int64_t offset, std::size_t kept_bytes_max)
    : open_(std::move(open)), offset_(offset), kept_bytes_max_(kept_bytes_max) {}

Spool Spool::temporary(FileSystem& fs, std::string path, std::size_t kept_bytes_max) {
  auto open = [&fs, path = std::move(path)]() -> Result<std::unique_ptr<File>> {
    auto file = fs.open(path, OpenMode::kCreate);
    if (file) GANTRY_TRY(fs.remove(path));
    return file;
  };
  Spool spool(std::move(open), 0, kept_bytes_max);
  spool.needs_file_ = false;
  return spool;
}

Result<Spool> Spool::of_file(std::unique_ptr<File> file, std::int64_t offset) {
  const auto size = GANTRY_TRY(file->size());
  Spool spool(Open(), offset);
  spool.file_ = std::move(file);
  spool.written_ = std::max<std::int64_t>(size - offset, 0);
  spool.checksum_ = GANTRY_TRY(spool.read_all([](std::string_view) {}));
  return spool;
}

void Spool::append(std::string_view bytes) {
  checksum_ = crc32(bytes, checksum_);
  kept_.append(bytes);
  if (kept_.size() > kept_bytes_max_) write_out();
}

void Spool::write_out() {
  if (status_) status_ = write_kept();
  if (!status_ && status_.error().code == ErrorCode::kDiskFull && !needs_file_) {
    status_ = {};
    kept_bytes_max_ = kUnlimited;
    return;
  }
  written_ += std::ssize(kept_);
  kept_.clear();
}

Result<void> Spool::write_kept() {
  if (!file_) file_ = GANTRY_TRY(open_());
  return kept_.empty() ? Result<void>() : file_->write_at(offset_ + written_, kept_);
}

Result<std::unique_ptr<File>> Spool::finish() {
  needs_file_ = true;
  write_out();
  auto file = std::move(file_);
  GANTRY_TRY(status_);
  return file;
}

Result<std::string> Spool::read(std::int64_t offset, std::int64_t bytes_max) const {
  assert(offset >= 0 && offset <= size() && bytes_max >= 0);
  GANTRY_TRY(status_);
  const std::int64_t bytes = std::min(bytes_max, size() - offset);
  const std::int64_t in_file = std::clamp<std::int64_t>(written_ - offset, 0, bytes);
  std::string out(static_cast<std::size_t>(in_file), '\0');
  if (in_file > 0) {
    const auto got = GANTRY_TRY(file_->read_at(offset_ + offset, out));
    if (got < out.size()) return make_error(ErrorCode::kCorrupt, file_->path() + " is too short");
  }
  if (in_file < bytes) {
    out.append(kept_, static_cast<std::size_t>(offset + in_file - written_),
               static_cast<std::size_t>(bytes - in_file));
  }
  return out;
}

Result<void> Spool::for_each_piece(const std::function<void(std::string_view)>& take) const {
  const auto checksum = GANTRY_TRY(read_all(take));
  if (checksum == checksum_) return {};
  return make_error(ErrorCode::kCorrupt, file_->path() + " does not hold what was written to it");
}

// Returns the checksum of what it has read.
Result<std::uint32_t> Spool::read_all(const std::function<void(std::string_view)>& take) const {
  std::uint32_t checksum = 0;
  for (std::int64_t offset = 0; offset < size(); offset += kPieceBytes) {
    const auto piece = GANTRY_TRY(read(offset, kPieceBytes));
    checksum = crc32(piece, checksum);
    take(piece);
  }
  return checksum;
}

}  // namespace gantry::io

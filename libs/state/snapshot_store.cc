// SPDX-License-Identifier: Apache-2.0
#include "state/snapshot_store.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "base/bytes.h"
#include "base/crc32.h"
#include "base/decimal.h"
#include "state/snapshot_format.h"

namespace gantry::state {
namespace {

using snapshot_format::kHeaderBytes;

constexpr std::string_view kPrefix = "state-";
constexpr std::size_t kDigits = 20;
constexpr std::size_t kKept = 2;

std::optional<LogPosition> position_of(std::string_view name) {
  if (!name.starts_with(kPrefix) || name.size() != kPrefix.size() + kDigits) return std::nullopt;
  name.remove_prefix(kPrefix.size());
  std::int64_t position = 0;
  if (!read_decimal(name, position) || position < 0) return std::nullopt;
  return LogPosition(position);
}

// Returns the position in `header`, if the header matches a body of this length and checksum.
Result<LogPosition> check_header(std::string_view header, std::int64_t body_bytes,
                                 std::uint32_t body_crc) {
  if (header.size() < kHeaderBytes) {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("{} bytes are too short for a header", header.size()));
  }
  if (!header.starts_with(snapshot_format::kMagic))
    return make_error(ErrorCode::kCorrupt, "wrong magic number");
  const auto version = load_be<std::uint32_t>(header.data() + snapshot_format::kVersionAt);
  if (version != snapshot_format::kVersion) {
    return make_error(ErrorCode::kCorrupt, fmt::format("file format version {}, expected {}",
                                                       version, snapshot_format::kVersion));
  }
  const LogPosition position(load_be<std::int64_t>(header.data() + snapshot_format::kPositionAt));
  const auto length = load_be<std::int64_t>(header.data() + snapshot_format::kLengthAt);
  if (length != body_bytes) {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("header says {} bytes, the file has {}", length, body_bytes));
  }
  if (header != SnapshotDraft::header(position, body_bytes, body_crc))
    return make_error(ErrorCode::kCorrupt, "checksum does not match");
  return position;
}

}  // namespace

SnapshotStore::SnapshotStore(io::FileSystem& fs, std::string directory)
    : fs_(fs), directory_(std::move(directory)) {}

std::string SnapshotStore::file_name(LogPosition position) {
  return fmt::format("{}{:020}", kPrefix, position.v);
}

Result<std::pair<LogPosition, std::string_view>> SnapshotStore::decode(std::string_view file) {
  const std::string_view header = file.substr(0, kHeaderBytes), body = file.substr(header.size());
  const auto position = GANTRY_TRY(check_header(header, std::ssize(body), crc32(body)));
  return std::pair(position, body);
}

Result<std::vector<SnapshotStore::File>> SnapshotStore::list(bool remove_temporary) const {
  std::vector<File> files;
  const auto entries = fs_.list(directory_);
  if (!entries) {
    if (entries.error().code == ErrorCode::kNotFound) return files;
    return std::unexpected(entries.error());
  }
  for (const io::DirectoryEntry& entry : *entries) {
    std::string path = directory_ + "/" + entry.name;
    if (const auto position = position_of(entry.name)) {
      files.push_back(File{*position, std::move(path)});
    } else if (remove_temporary && entry.name.starts_with(kPrefix) &&
               entry.name.ends_with(io::kTemporarySuffix)) {
      ignore_result(fs_.remove(path), "it is met again next time");
    }
  }
  std::ranges::sort(files, std::greater{}, &File::position);
  return files;
}

Result<io::Spool> SnapshotStore::open_valid(const File& file) const {
  auto opened = GANTRY_TRY(fs_.open(file.path, io::OpenMode::kRead));
  std::string header(kHeaderBytes, '\0');
  const auto got = GANTRY_TRY(opened->read_at(0, header));
  header.resize(got);
  auto body = io::Spool::of_file(std::move(opened), kHeaderBytes);
  if (!body) return body;
  const auto position = GANTRY_TRY(check_header(header, body->size(), body->checksum()));
  if (position != file.position) {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("holds the snapshot of position {}", position.v));
  }
  return body;
}

Result<void> SnapshotStore::save(LogPosition position, const io::Spool& body) {
  SnapshotDraft copy = draft(position);
  GANTRY_TRY(copy.append(body));
  return save(std::move(copy));
}

SnapshotDraft SnapshotStore::draft(LogPosition position) const {
  return {fs_, directory_ + "/" + file_name(position), position};
}

Result<void> SnapshotStore::save(SnapshotDraft draft) {
  GANTRY_TRY(draft.commit());
  const LogPosition position = draft.position();
  durable_ = std::max(durable_.value_or(position), position);
  remove_old();
  return {};
}

Result<void> SnapshotStore::restart_at(LogPosition position, const io::Spool& body) {
  SnapshotDraft copy = draft(position);
  GANTRY_TRY(copy.append(body));
  GANTRY_TRY(copy.commit());
  const auto files = GANTRY_TRY(list(false));
  for (const File& file : files) {
    if (file.position > position) GANTRY_TRY(fs_.remove(file.path));
  }
  GANTRY_TRY(fs_.sync_directory(directory_));
  durable_ = position;
  remove_old();
  return {};
}

void SnapshotStore::remove_old() const {
  const auto files = list(false);
  if (!files) return;  // the next save cleans up
  std::size_t valid = 0;
  for (const File& file : *files) {
    if (valid == kKept) {
      ignore_result(fs_.remove(file.path), "it is met again at the next save");
    } else if (open_valid(file)) {
      ++valid;
    }
  }
}

Result<SnapshotStore::LoadResult> SnapshotStore::load() {
  GANTRY_TRY(list(true));
  auto out = read();
  if (out && out->newest) {
    durable_ = std::max(durable_.value_or(out->newest->position), out->newest->position);
  }
  return out;
}

Result<SnapshotStore::LoadResult> SnapshotStore::read() const {
  auto files = GANTRY_TRY(list(false));
  LoadResult out;
  for (const File& file : files) {
    auto body = open_valid(file);
    if (body) {
      out.newest = Loaded{file.position, *std::move(body), file.path};
      break;
    }
    out.damaged.push_back(Damaged{file.path, body.error().message});
  }
  return out;
}

}  // namespace gantry::state

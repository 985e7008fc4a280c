// SPDX-License-Identifier: Apache-2.0
#include "cli/store/dledger_log.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/decimal.h"
#include "cli/store/rocketmq_files.h"

namespace gantry::cli {
namespace {

// An entry: magic and size (4 bytes each), index, term and position (8 each), a channel and two
// checksums that RocketMQ leaves empty (4 each), the body's size (4), and the body: one record.
constexpr std::int64_t kEntryHeaderBytes = 48;
constexpr std::size_t kIndexAt = 8, kTermAt = 16, kPositionAt = 24;
constexpr std::uint32_t kMessageEntry = 1, kEmptyEntry = 2, kPaddingEntry = 0xFFFFFFFF;
constexpr std::int64_t kFrameBytes = 8;  // the size and the magic of an entry or record

// Reads a file in large pieces.
class FileWindow {
 public:
  explicit FileWindow(std::unique_ptr<io::File> file) : file_(std::move(file)) {}

  // Valid until the next call.
  Result<std::string_view> view(std::int64_t offset, std::int64_t bytes) {
    constexpr std::int64_t kPieceBytes = 4 << 20;
    if (offset < begin_ || offset + bytes > begin_ + std::ssize(piece_)) {
      begin_ = offset;
      piece_.resize(static_cast<std::size_t>(std::max(bytes, kPieceBytes)));
      const auto read = GANTRY_TRY(file_->read_at(offset, piece_));
      piece_.resize(read);
      if (std::ssize(piece_) < bytes)
        return make_error(ErrorCode::kIo, file_->path() + " has shrunk");
    }
    return std::string_view(piece_).substr(static_cast<std::size_t>(offset - begin_),
                                           static_cast<std::size_t>(bytes));
  }

 private:
  std::unique_ptr<io::File> file_;
  std::int64_t begin_ = 0;
  std::string piece_;
};

}  // namespace

class DledgerLog::Scan {
 public:
  Scan(const DledgerLog& log, const Visit& visit) : log_(log), visit_(visit) {}

  Result<End> run() {
    for (const File& file : log_.files_) {
      auto opened = GANTRY_TRY(log_.file_system_->open(file.path, io::OpenMode::kRead));
      FileWindow window(std::move(opened));
      GANTRY_TRY(stop_ ? expect_unused(file, window) : read_file(file, window));
    }
    // Only a crash leaves a partial entry, and that entry is never a committed one.
    if (end_.index < log_.committed_index_ || (end_.is_torn && !log_.has_crashed_)) {
      return damage(fmt::format("the log ends with entry {}, and {} is committed", end_.index,
                                log_.committed_index_));
    }
    return end_;
  }

 private:
  std::unexpected<Error> damage(std::string_view evidence) const {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("{}; {}", stop_.value_or("a log file is missing"), evidence));
  }

  Result<void> expect_unused(const File& file, FileWindow& window) const {
    const auto head = GANTRY_TRY(window.view(0, std::min(kFrameBytes, file.bytes)));
    if (head.find_first_not_of('\0') == std::string_view::npos) return {};
    return damage(fmt::format("the log continues in {}", file.path));
  }

  Result<void> read_file(const File& file, FileWindow& window) {
    for (std::int64_t at = 0; at + kFrameBytes <= file.bytes;) {
      const auto frame = GANTRY_TRY(window.view(at, kFrameBytes));
      const auto magic = load_be<std::uint32_t>(frame.data() + (file.has_entries ? 0 : 4));
      const std::int64_t size = load_be<std::int32_t>(frame.data() + (file.has_entries ? 4 : 0));
      if (!file.has_entries && (magic == protocol::kBlankMagic || (magic == 0 && size == 0)))
        return {};
      if (size < kFrameBytes || size > file.bytes - at) return stop(file, at, "there is no entry");
      if (!file.has_entries || magic != kPaddingEntry) {
        const auto bytes = GANTRY_TRY(window.view(at, size));
        GANTRY_TRY(file.has_entries ? read_entry(file, at, bytes) : read_records(file, at, bytes));
        if (stop_) return {};
        end_.position = file.begin + at + size;
      }
      at += size;
    }
    return {};
  }

  Result<void> read_entry(const File& file, std::int64_t at, std::string_view entry) {
    const auto magic = load_be<std::uint32_t>(entry.data());
    if (std::ssize(entry) < kEntryHeaderBytes || (magic != kMessageEntry && magic != kEmptyEntry)) {
      return stop(file, at, "there is no entry");
    }
    const auto index = load_be<std::int64_t>(entry.data() + kIndexAt);
    const auto term = load_be<std::int64_t>(entry.data() + kTermAt);
    // DLedger does not erase the entries that it truncates.
    if (load_be<std::int64_t>(entry.data() + kPositionAt) != (file.begin + at).v ||
        term < end_.term || (end_.index >= 0 && index != end_.index + 1)) {
      return stop(file, at, "the entry does not follow the previous one");
    }
    GANTRY_TRY(read_records(file, at + kEntryHeaderBytes, entry.substr(kEntryHeaderBytes)));
    if (stop_) return {};
    end_.index = index;
    end_.term = term;
    return {};
  }

  Result<void> read_records(const File& file, std::int64_t at, std::string_view bytes) {
    while (!bytes.empty()) {
      auto record = protocol::decode_record(bytes);
      const Result<void> intact =
          record ? protocol::verify_checksum(*record, protocol::ChecksumPolicy::kBodyCrc)
                 : std::unexpected(record.error());
      if (!intact) {
        end_.is_torn = true;
        return stop(file, at, intact.error().message);
      }
      record->position = file.begin + at;
      GANTRY_TRY(visit_(*record));
      bytes.remove_prefix(record->total_size);
      at += record->total_size;
    }
    return {};
  }

  Result<void> stop(const File& file, std::int64_t at, std::string_view why) {
    stop_ = fmt::format("{} is corrupt at byte {}: {}", file.path, at, why);
    return {};
  }

  const DledgerLog& log_;
  const Visit& visit_;
  End end_;
  std::optional<std::string> stop_;  // why reading ended, in case it ended too early
};

Result<DledgerLog> DledgerLog::open(io::FileSystem& files, const std::string& root,
                                    const std::string& directory, const std::string& data) {
  DledgerLog log(files);
  GANTRY_TRY(log.add_files(root + "/commitlog", false));
  GANTRY_TRY(log.add_files(data, true));
  if (log.files_.empty() || !log.files_.back().has_entries) {
    return make_error(ErrorCode::kNotFound, data +
                                                " holds no log files; if storePathDLedgerCommitLog "
                                                "was set, name that directory with --log");
  }
  const std::string committed =
      property_in_file(files, directory + "/checkpoint", "committedIndex");
  log.committed_index_ = leading_number(committed, log.committed_index_);
  log.has_crashed_ = files.exists(root + "/abort").value_or(true);
  const std::string vote = property_in_file(files, directory + "/currterm", "voteLeader");
  if (!directory.ends_with("dledger-" + vote)) log.other_leader_ = vote;
  return log;
}

Result<void> DledgerLog::add_files(const std::string& directory, bool has_entries) {
  const auto found = GANTRY_TRY(numbered_files(*file_system_, directory));
  for (const auto& [path, begin, bytes] : found) {
    const bool continues = !files_.empty() && files_.back().has_entries == has_entries;
    if (continues && (LogPosition(begin) != files_end() || bytes != file_bytes())) {
      return make_error(ErrorCode::kCorrupt,
                        fmt::format("{} does not follow {}: a file is missing or incomplete", path,
                                    files_.back().path));
    }
    files_.push_back({path, LogPosition(begin), bytes, has_entries});
  }
  return {};
}

Result<DledgerLog::End> DledgerLog::read(const Visit& visit) const {
  return Scan(*this, visit).run();
}

}  // namespace gantry::cli

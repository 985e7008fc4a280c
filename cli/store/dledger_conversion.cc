// SPDX-License-Identifier: Apache-2.0
#include "cli/store/dledger_conversion.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "cli/store/rocketmq_files.h"
#include "cli/store/source_queues.h"
#include "index/queue_entry.h"
#include "protocol/light_queue.h"
#include "protocol/message_id.h"
#include "protocol/properties.h"
#include "storage/other_engines.h"

namespace gantry::cli {
namespace {

using protocol::RecordView;

// Writes records into CommitLog files. The log begins with the second file's position, so that
// position 0 can stand for any message that is gone.
class LogWriter {
 public:
  LogWriter(io::FileSystem& files, std::string directory, std::int64_t file_bytes)
      : files_(files),
        directory_(std::move(directory)),
        file_bytes_(file_bytes),
        file_begin_(file_bytes) {}

  // Returns the copy's position and address. The caller may modify the copy until the next call.
  Result<std::pair<LogPosition, char*>> append(std::string_view record) {
    constexpr std::size_t kBufferBytes = 4 << 20;
    if (used() + std::ssize(record) + std::int64_t{protocol::kBlankHeaderBytes} > file_bytes_)
      GANTRY_TRY(end_file());
    if (buffer_.size() > kBufferBytes) GANTRY_TRY(flush());
    const LogPosition position(file_begin_ + used());
    buffer_.append(record);
    return std::pair(position, buffer_.data() + buffer_.size() - record.size());
  }

  Result<void> finish() {
    GANTRY_TRY(flush());
    GANTRY_TRY(file_->sync());
    return files_.sync_directory(directory_);
  }

 private:
  std::int64_t used() const { return written_ + std::ssize(buffer_); }

  Result<void> flush() {
    if (!file_) {
      file_ =
          GANTRY_TRY(files_.open(numbered_path(directory_, file_begin_), io::OpenMode::kCreate));
      GANTRY_TRY(file_->allocate(file_bytes_));
    }
    GANTRY_TRY(file_->write_at(written_, buffer_));
    written_ = used();
    buffer_.clear();
    return {};
  }

  Result<void> end_file() {
    std::string blank(protocol::kBlankHeaderBytes, '\0');
    store_be<std::int32_t>(blank.data(), static_cast<std::int32_t>(file_bytes_ - used()));
    store_be<std::uint32_t>(blank.data() + 4, protocol::kBlankMagic);
    buffer_ += blank;
    GANTRY_TRY(finish());
    file_.reset();
    file_begin_ += file_bytes_;
    written_ = 0;
    return {};
  }

  io::FileSystem& files_;
  const std::string directory_;
  const std::int64_t file_bytes_;
  std::int64_t file_begin_;
  std::int64_t written_ = 0;
  std::unique_ptr<io::File> file_;
  std::string buffer_;
};

// A retry or dead letter names its original by an offset message id.
struct OriginId {
  std::string_view text;  // in the record
  protocol::DecodedMessageId id;
};

std::optional<OriginId> origin_of(const RecordView& record) {
  const auto text =
      protocol::find_property(record.properties, protocol::property::kOriginMessageId);
  if (!text) return std::nullopt;
  const auto id = protocol::decode_message_id(*text);
  return id ? std::optional(OriginId{*text, *id}) : std::nullopt;
}

class Converter {
 public:
  Converter(io::FileSystem& files, const std::string& source, const DledgerLog& log,
            const std::string& target, const OnProgress& on_progress, SourceQueues queues)
      : files_(files),
        source_(source),
        log_(log),
        target_(target),
        on_progress_(on_progress),
        queues_(std::move(queues)) {}

  Result<Conversion> run() {
    const auto leftovers = GANTRY_TRY(leftovers_in_target());
    GANTRY_TRY(verify());
    GANTRY_TRY(io::create_directories_durably(files_, target_));
    GANTRY_TRY(io::write_file_atomically(files_, marker(), source_ + '\n'));
    for (const std::string& path : leftovers) GANTRY_TRY(files_.remove_recursively(path));
    GANTRY_TRY(write_log());
    GANTRY_TRY(write_ends_of_empty_queues());
    GANTRY_TRY(copy_config());
    // With this mark and no checkpoint, the broker builds queues and indexes from the whole log.
    GANTRY_TRY(io::write_file_atomically(files_, target_ + "/abort", ""));
    GANTRY_TRY(files_.remove(marker()));
    GANTRY_TRY(files_.sync_directory(target_));
    return result_;
  }

 private:
  std::string marker() const { return fmt::format("{}/{}", target_, storage::kConversionMarker); }

  Result<std::vector<std::string>> leftovers_in_target() const {
    const auto entries = GANTRY_TRY(list_if_present(files_, target_));
    std::vector<std::string> paths;
    for (const io::DirectoryEntry& entry : entries) {
      if (entry.name == "lost+found" || entry.name == "lock" ||
          entry.name.starts_with(storage::kConversionMarker))
        continue;
      paths.push_back(target_ + '/' + entry.name);
    }
    if (paths.empty() || files_.exists(marker()).value_or(false)) return paths;
    return make_error(ErrorCode::kConflict,
                      fmt::format("{} is not empty: it contains {}", target_, paths.front()));
  }

  Result<DledgerLog::End> read(std::string_view phase, const DledgerLog::Visit& visit) const {
    const auto total = static_cast<double>(
        std::max(queues_.dispatched_end(), log_.files_end() - log_.file_bytes() + 1) -
        log_.begin());
    return log_.read([&](const RecordView& record) -> Result<void> {
      GANTRY_TRY(on_progress_(
          phase, std::min(1.0, static_cast<double>(record.position - log_.begin()) / total)));
      return visit(record);
    });
  }

  // Also notes the positions to which records refer.
  Result<void> verify() {
    const auto end = read("verifying", [this](const RecordView& record) -> Result<void> {
      if (const auto origin = origin_of(record)) moved_.try_emplace(origin->id.position);
      if (record.transaction_type() != 0)
        moved_.try_emplace(LogPosition(record.prepared_transaction_offset));
      return {};
    });
    if (!end) return std::unexpected(end.error());
    if (end->position < queues_.dispatched_end()) {
      return make_error(
          ErrorCode::kCorrupt,
          fmt::format("the log of {} is corrupt at position {}: its consume queues reach to {}",
                      source_, end->position.v, queues_.dispatched_end().v));
    }
    result_.end = *end;
    return {};
  }

  Result<void> write_log() {
    GANTRY_TRY(io::create_directories_durably(files_, target_ + "/commitlog"));
    LogWriter writer(files_, target_ + "/commitlog", log_.file_bytes());
    const auto end = read("writing", [&](const RecordView& record) -> Result<void> {
      if (queues_.is_of_deleted_topic(record)) {
        ++result_.of_deleted_topics;
        return {};
      }
      const auto copy = GANTRY_TRY(writer.append(record.bytes));
      rewrite_positions(record, copy.first, copy.second);
      with_messages_.emplace(record.topic, record.queue_id);
      ++result_.messages;
      return {};
    });
    if (!end) return std::unexpected(end.error());
    if (end->position != result_.end.position) {
      return make_error(ErrorCode::kConflict, source_ + " changed during the conversion");
    }
    return writer.finish();
  }

  void rewrite_positions(const RecordView& record, LogPosition position, char* copy) {
    constexpr std::ptrdiff_t kHalfPositionBeforeBody = 12;
    const auto in_copy = [&](std::string_view part) {
      return copy + (part.data() - record.bytes.data());
    };
    store_be<std::int64_t>(copy + protocol::kPhysicalOffsetAt, position.v);
    if (const auto referred = moved_.find(record.position); referred != moved_.end())
      referred->second = position;
    if (record.transaction_type() != 0) {
      store_be<std::int64_t>(in_copy(record.body) - kHalfPositionBeforeBody,
                             moved_[LogPosition(record.prepared_transaction_offset)].v);
    }
    // An id that points outside the old log may be a unique key, which looks alike.
    const auto origin = origin_of(record);
    if (origin && origin->id.position.v >= 0 && origin->id.position < record.position) {
      std::ranges::copy(protocol::message_id(origin->id.host, moved_[origin->id.position]),
                        in_copy(origin->text));
    }
  }

  // An empty queue must continue at its old end offset, or its consumers would skip messages.
  Result<void> write_ends_of_empty_queues() const {
    constexpr auto kEntryBytes = std::int64_t{index::QueueEntry::kBytes};
    for (const auto& [key, queue] : queues_.all()) {
      if (with_messages_.contains(key) || key.first.starts_with(protocol::kLightPrefix)) continue;
      const std::int64_t end = queue.end.v * kEntryBytes;
      const std::int64_t begin = (end - kEntryBytes) / queue.file_bytes * queue.file_bytes;
      std::string entries(static_cast<std::size_t>(end - begin), '\0');
      for (std::size_t at = 0; at < entries.size(); at += index::QueueEntry::kBytes) {
        index::QueueEntry{LogPosition(0), protocol::kRecordBytesMin, 0}.encode(entries.data() + at);
      }
      const std::string directory =
          fmt::format("{}/consumequeue/{}/{}", target_, key.first, key.second);
      GANTRY_TRY(io::create_directories_durably(files_, directory));
      const auto file =
          GANTRY_TRY(files_.open(numbered_path(directory, begin), io::OpenMode::kCreate));
      GANTRY_TRY(file->write_at(0, entries));
      GANTRY_TRY(file->truncate(queue.file_bytes));
      GANTRY_TRY(file->sync());
      GANTRY_TRY(files_.sync_directory(directory));
    }
    return {};
  }

  // These files refer only to queue offsets, which stay the same.
  Result<void> copy_config() const {
    const auto entries = GANTRY_TRY(files_.list(source_ + "/config"));
    GANTRY_TRY(io::create_directories_durably(files_, target_ + "/config"));
    for (const io::DirectoryEntry& entry : entries) {
      if (entry.is_directory) continue;
      const auto bytes = GANTRY_TRY(io::read_file(files_, source_ + "/config/" + entry.name));
      GANTRY_TRY(io::write_file_atomically(files_, target_ + "/config/" + entry.name, bytes));
    }
    return {};
  }

  io::FileSystem& files_;
  const std::string& source_;
  const DledgerLog& log_;
  const std::string& target_;
  const OnProgress& on_progress_;
  const SourceQueues queues_;
  std::map<LogPosition, LogPosition> moved_;  // new positions of referenced records; 0 if gone
  std::set<SourceQueues::Key> with_messages_;
  Conversion result_;
};

}  // namespace

Result<Conversion> convert_dledger_store(io::FileSystem& files, const std::string& source,
                                         const DledgerLog& log, const std::string& target,
                                         const OnProgress& on_progress) {
  auto queues = GANTRY_TRY(SourceQueues::read(files, source));
  return Converter(files, source, log, target, on_progress, std::move(queues)).run();
}

}  // namespace gantry::cli

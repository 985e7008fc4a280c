// SPDX-License-Identifier: Apache-2.0
#include "replog/committed_log.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/bytes.h"
#include "replog/log.h"

namespace gantry::replog {

CommittedLog::CommittedLog(const Log& log, LogPosition from, LogPosition to)
    : files_(log.files().share(from, to)),
      epochs_(log.epochs()),
      end_(std::min(log.committed(), files_->end())) {}

LogPosition CommittedLog::file_end(LogPosition position) const {
  return std::min(end_, files_->file_start(position) + files_->file_bytes());
}

LogPosition CommittedLog::scan(LogPosition from,
                               const std::function<bool(const protocol::RecordView&)>& on_record,
                               const std::function<void(const DamagedRange&)>& on_damage) const {
  ScanOptions options;
  options.from = from;
  options.to = options.durable = file_end(from);
  options.record_bytes_max = files_->file_bytes();
  options.skips_read_errors = true;
  options.on_damage = on_damage;
  EpochTable epochs = epochs_;
  LogPosition valid_end = from;
  bool has_stopped = false;
  const auto result =
      scan_log(*files_, options, epochs, [&](const protocol::RecordView& record) -> Result<void> {
        has_stopped = !on_record(record);
        valid_end = has_stopped ? record.position : record.position + record.total_size;
        if (has_stopped) return make_error(ErrorCode::kBusy, "stopped");
        return {};
      });
  if (has_stopped) return valid_end;
  if (result) valid_end = result->end;
  if (valid_end < options.to) on_damage({valid_end, options.to, "no valid record follows"});
  return options.to;
}

Result<protocol::RecordView> CommittedLog::read(LogPosition position, std::int32_t size,
                                                std::string& buffer) const {
  std::array<char, sizeof size> head{};
  if (position < begin() || size <= 0 || size > end_ - position || !files_->read(position, head) ||
      load_be<std::int32_t>(head.data()) != size) {
    return make_error(ErrorCode::kNotFound, "no such record");
  }
  buffer.resize(static_cast<std::size_t>(size));
  buffer.resize(files_->read(position, buffer).value_or(0));
  return verify_record(buffer, position, epochs_);
}

std::vector<DamagedRange> CommittedLog::find_damage(LogPosition from, LogPosition to) const {
  // Clients can ask for any position, so a short scan must suffice to show that it is intact.
  constexpr std::int64_t kLookBackBytes = 5 << 20;
  const LogPosition start = files_->file_start(from);
  bool overlaps = false;
  scan(
      std::max(start, from - kLookBackBytes),
      [&](const protocol::RecordView& record) { return record.position < to; },
      [&](const DamagedRange& range) { overlaps |= range.from < to && from < range.to; });
  std::vector<DamagedRange> found;
  if (!overlaps) return found;
  scan(
      start, [](const protocol::RecordView&) { return true; },
      [&](const DamagedRange& range) { found.push_back(range); });
  return found;
}

std::string CommittedLog::blank_at(LogPosition position) const {
  std::string blank(protocol::kBlankHeaderBytes, '\0');
  const LogPosition end = files_->file_start(position) + files_->file_bytes();
  store_be(blank.data(), static_cast<std::uint32_t>(end - position));
  store_be<std::uint32_t>(blank.data() + 4, protocol::kBlankMagic);
  return blank;
}

CommittedLog::Records CommittedLog::first_records(LogPosition from, LogPosition to) const {
  constexpr std::size_t kBytesWanted = 1 << 20;
  Records found{from, from, {}};
  bool has_ended = false;
  const LogPosition stop = scan(
      from,
      [&](const protocol::RecordView& record) {
        if (has_ended || record.position >= to || found.bytes.size() >= kBytesWanted) return false;
        found.bytes += record.bytes;
        found.to += record.total_size;
        return true;
      },
      [&](const DamagedRange& range) {
        has_ended = !found.bytes.empty();
        if (!has_ended) found.from = found.to = range.to;
      });
  if (!has_ended && found.to < std::min(stop, to)) {
    found.bytes += blank_at(found.to);
    found.to = stop;
  }
  return found;
}

bool CommittedLog::is_valid(const Records& records) const {
  if (records.from < begin() || records.to > file_end(records.from)) return false;
  LogPosition position = records.from;
  for (std::string_view rest = records.bytes; !rest.empty();) {
    if (rest == blank_at(position)) {
      return records.to.v % files_->file_bytes() == 0 && records.to - position >= std::ssize(rest);
    }
    const auto record = verify_record(rest, position, epochs_);
    if (!record) return false;
    rest.remove_prefix(record->total_size);
    position += record->total_size;
  }
  return position == records.to;
}

Result<void> CommittedLog::overwrite(const Records& records) const {
  if (!is_valid(records)) return make_error(ErrorCode::kCorrupt, "the copy is not valid");
  // A sync through the log's own handle could hide a failed write from the log.
  const auto opened = GANTRY_TRY(files_->file_at(records.from)->reopen());
  io::File& file = *opened;
  if (file.size().value_or(0) < files_->file_bytes())
    GANTRY_TRY(file.truncate(files_->file_bytes()));
  // One write includes a blank's padding: the kernel must read a page to change a part of it.
  std::string bytes = records.bytes;
  bytes.resize(static_cast<std::size_t>(
      std::min(records.to - records.from, std::ssize(bytes) + LogReader::kBlockBytes)));
  const std::int64_t at = records.from - files_->file_start(records.from);
  GANTRY_TRY(file.write_at(at, bytes));
  GANTRY_TRY(file.sync());
  std::string stored(bytes.size(), '\0');
  GANTRY_TRY(file.read_at(at, stored));
  if (stored == bytes) return {};
  return make_error(ErrorCode::kIo, file.path() + " does not keep what is written to it");
}

}  // namespace gantry::replog

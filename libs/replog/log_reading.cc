// SPDX-License-Identifier: Apache-2.0
// The part of Log that reads committed records.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "logging/log.h"
#include "replog/log.h"
#include "replog/log_repair.h"

namespace gantry::replog {
namespace {
constexpr Logger kLog("replog");
}  // namespace

void Log::open_readers() {
  reader_ = std::make_unique<LogReader>(loop_, *files_, options_.block_cache_bytes);
  runs_ = std::make_unique<RunReader>(*files_, *reader_);
  reader_->on_unreadable = [this](LogPosition from, LogPosition to) {
    if (repair_ != nullptr) repair_->report_damage(from, to);
  };
}

void Log::forget_cached(LogPosition from, LogPosition to) const {
  reader_->forget(from, to);
  runs_->forget();
}

bool Log::awaits_repair(LogPosition position, std::size_t size) const {
  if (repair_ == nullptr || in_memory(position)) return false;
  const LogPosition end = position + static_cast<std::int64_t>(size);
  repair_->report_damage(position, end);
  if (!repair_->blocks_readers(position, end)) return false;
  forget_cached(position, end);
  return true;
}

// Readers fetch again at once, which would spin until the repair is done.
LogReader::Retry Log::paused_by_repair(Run range, LogReader::Retry retry) const {
  if (repair_ == nullptr || !repair_->blocks_readers(range.position, range.end())) return retry;
  return [this, retry = std::move(retry)]() mutable { reader_->retry_later(std::move(retry)); };
}

bool Log::in_memory(LogPosition position) const {
  return !cache_.empty() && position >= cache_.begin();
}

Result<protocol::RecordView> Log::read_record(LogPosition position, std::size_t size,
                                              bool* would_block) const {
  *would_block = false;
  if (position < files_->begin() || position + static_cast<std::int64_t>(size) > applied_) {
    return make_error(ErrorCode::kNotFound,
                      fmt::format("no record of {} bytes at position {}; the log holds [{}, {})",
                                  size, position.v, files_->begin().v, applied_.v));
  }
  if (const std::string_view cached = cache_.at(position); cached.size() >= size) {
    return protocol::decode_record(cached.substr(0, size));
  }
  LogReader::Status status{};
  const auto bytes = reader_->read(position, size, written_, &status);
  if (!bytes && !awaits_repair(position, size)) return std::unexpected(bytes.error());
  if (!bytes || status == LogReader::Status::kWouldBlock) {
    *would_block = true;
    return make_error(ErrorCode::kBusy, "not in memory");
  }
  return verify_stored(*bytes, position, would_block);
}

Result<protocol::RecordView> Log::read_in_run(Run record, LogPosition run_end,
                                              bool* would_block) const {
  // Corrupt queue entries can yield any range.
  const bool is_run = record.size <= RunReader::kRunBytesMax && record.end() <= run_end &&
                      std::cmp_less_equal(run_end - record.position, RunReader::kRunBytesMax);
  if (!is_run || record.position < files_->begin() || run_end > applied_) {
    return read_record(record.position, record.size, would_block);
  }
  *would_block = false;
  if (const auto bytes = runs_->read(record, run_end))
    return verify_stored(*bytes, record.position, would_block);
  if (reader_->has(record.position, record.size)) {
    return read_record(record.position, record.size, would_block);
  }
  *would_block = true;
  return make_error(ErrorCode::kBusy, "not in memory");
}

bool Log::locate(Run record, bool is_in_run, RecordRanges& ranges) const {
  // Bounds the memory that the list can keep from being evicted.
  constexpr std::size_t kOwnersMax = 64;
  if (record.size < protocol::kRecordBytesMin ||
      std::cmp_greater(record.size, options_.stored_bytes_max()) ||
      record.position < files_->begin() || record.end() > applied_ ||
      ranges.owners_.size() >= kOwnersMax) {
    return false;
  }
  const bool is_from_disk = !in_memory(record.position);
  if (!is_from_disk) {
    const auto [bytes, owner] = cache_.shared_at(record.position);
    if (bytes.size() < record.size) return false;
    ranges.add_piece({bytes.substr(0, record.size), owner});
  } else if (ranges.records_.empty() && epochs_.apache_at(record.position)) {
    return false;  // it has no record checksum, so copy() would fail
  } else if (!is_in_run) {
    for (LogPosition at = record.position; at < record.end();) {
      const CachedBytes part =
          reader_->read_shared(at, static_cast<std::size_t>(record.end() - at), written_);
      if (part.bytes.empty()) return false;
      ranges.add_piece(part);
      at += std::ssize(part.bytes);
    }
  } else if (!ranges.extend_file_piece(record)) {
    const RunReader::Handle* const handle = runs_->handle_for(record.position);
    if (handle == nullptr) return false;
    if (ranges.owners_.empty() || ranges.owners_.back() != handle->file)
      ranges.owners_.push_back(handle->file);
    ranges.pieces_.push_back(
        {record.size, nullptr, handle->file.get(), record.position - handle->start});
  }
  ranges.records_.push_back({record, is_from_disk});
  ranges.bytes_ += record.size;
  return true;
}

Result<protocol::RecordView> Log::verify_stored(std::string_view bytes, LogPosition position,
                                                bool* would_block) const {
  auto record = verify_record(bytes, position, epochs_);
  if (!record) {
    ++stats_.corrupt_reads;
    static RateLimit limit(10000);
    kLog.warn(limit, "a stored record is corrupt and is not served position={} size={} reason={}",
              position.v, bytes.size(), record.error().message);
    *would_block = awaits_repair(position, bytes.size());
    if (*would_block) record = make_error(ErrorCode::kBusy, "the record is being repaired");
  }
  return record;
}

void Log::prefetch(LogPosition position, std::size_t size) const {
  constexpr std::size_t kLineBytes = 64, kBytesMax = 512;  // the CPU prefetches the rest itself
  const std::string_view cached = cache_.at(position).substr(0, std::min(size, kBytesMax));
  for (std::size_t at = 0; at < cached.size(); at += kLineBytes) __builtin_prefetch(&cached[at]);
}

Result<std::string> Log::read_record_blocking(LogPosition position) const {
  if (position < files_->begin() || position >= applied_) {
    return make_error(ErrorCode::kNotFound, fmt::format("no record at position {}", position.v));
  }
  if (const std::string_view cached = cache_.at(position); !cached.empty()) {
    auto record = GANTRY_TRY(protocol::decode_record(cached));
    return std::string(record.bytes);
  }
  std::string bytes(protocol::kRecordBytesMin, '\0');
  auto n = files_->read(position, bytes);
  if (!n) return std::unexpected(n.error());
  const auto size = *n >= 8 ? load_be<std::uint32_t>(bytes.data()) : 0;
  if (size < protocol::kRecordBytesMin || size > options_.stored_bytes_max() ||
      position + size > applied_) {
    return make_error(ErrorCode::kNotFound, fmt::format("no record at position {}", position.v));
  }
  bytes.resize(size);
  n = files_->read(position, bytes);
  if (!n) return std::unexpected(n.error());
  GANTRY_TRY(verify_record(std::string_view(bytes).substr(0, *n), position, epochs_));
  return bytes;
}

Result<protocol::RecordView> Log::find_record(LogPosition position,
                                              std::optional<Missing>* missing) const {
  const auto head = GANTRY_TRY(find_head(position, sizeof(std::uint32_t), missing));
  const auto size = load_be<std::uint32_t>(head.data());
  const LogPosition file_end = files_->file_start(position) + files_->file_bytes();
  if (size < protocol::kRecordBytesMin || size > options_.stored_bytes_max() ||
      position + size > std::min(applied_, file_end)) {
    if (awaits_repair(position, sizeof size)) {
      *missing = Missing{position, sizeof size};
      return make_error(ErrorCode::kBusy, "the record is being repaired");
    }
    return make_error(ErrorCode::kNotFound, fmt::format("no record at position {}", position.v));
  }
  bool would_block = false;
  auto record = read_record(position, size, &would_block);
  if (would_block) *missing = Missing{position, size};
  return record;
}

namespace {

constexpr std::size_t kHeadBytes = 76;  // through the store time, with an IPv6 born host

std::int64_t store_time_in(std::string_view head) {
  const auto sys_flag = load_be<std::int32_t>(head.data() + protocol::kSysFlagAt);
  const std::size_t at = 48 + ((sys_flag & protocol::sys_flag::kBornHostV6) != 0 ? 20 : 8);
  return load_be<std::int64_t>(head.data() + at);
}

}  // namespace

// Returns the store time of the last record, whether committed or not.
std::int64_t Log::store_time_at_end() const {
  std::int64_t time_ms = last_store_time_ms_;
  for (LogPosition at = applied_; at < end_;) {
    const auto next = unit_end(at);
    if (!next) break;
    std::string_view head = cache_.at(at);
    if (load_be<std::uint32_t>(head.data() + 4) == protocol::kBlankMagic) {
      head = cache_.at(files_->file_start(at) + files_->file_bytes());
    }
    if (head.size() >= kHeadBytes) time_ms = store_time_in(head);
    at = *next;
  }
  return time_ms;
}

std::optional<std::int64_t> Log::find_store_time_ms(LogPosition position,
                                                    std::optional<Missing>* missing) const {
  const auto head = find_head(position, kHeadBytes, missing);
  if (!head) return std::nullopt;
  const std::int64_t time_ms = store_time_in(*head);
  const auto stored_at = load_be<std::int64_t>(head->data() + protocol::kPhysicalOffsetAt);
  if (stored_at == position.v || !awaits_repair(position, kHeadBytes)) return time_ms;
  *missing = Missing{position, kHeadBytes};
  return std::nullopt;
}

// Reads the first `size` bytes at `position`, which may or may not be the start of a record.
Result<std::string_view> Log::find_head(LogPosition position, std::size_t size,
                                        std::optional<Missing>* missing) const {
  missing->reset();
  const auto bytes = static_cast<std::int64_t>(size);
  if (position < files_->begin() || position + bytes > applied_ ||
      position + bytes > files_->file_start(position) + files_->file_bytes()) {
    return make_error(ErrorCode::kNotFound, fmt::format("no record at position {}", position.v));
  }
  if (const std::string_view cached = cache_.at(position); cached.size() >= size) {
    return cached.substr(0, size);
  }
  LogReader::Status status{};
  const auto read = reader_->read(position, size, written_, &status);
  if (!read && !awaits_repair(position, size)) return read;
  if (!read || status == LogReader::Status::kWouldBlock) {
    *missing = Missing{position, size};
    return make_error(ErrorCode::kBusy, "not in memory");
  }
  return read;
}

void Log::fetch(LogPosition position, std::size_t size, LogReader::Retry retry) const {
  reader_->fetch(position, size, written_, paused_by_repair({position, size}, std::move(retry)));
}

void Log::fetch(RunsToFetch runs, LogReader::Retry retry) const {
  // A corrupt queue entry may point at bytes that can still change.
  std::erase_if(runs.needed, [&](const Run& run) { return run.end() > applied_; });
  if (!runs.needed.empty()) retry = paused_by_repair(runs.needed.front(), std::move(retry));
  runs_->fetch(runs, written_, std::move(retry));
}

Result<std::size_t> Log::peek(LogPosition position, std::span<char> out) const {
  return files_->read(position, out);
}

Result<ScanResult> Log::scan(
    const ScanOptions& options, EpochTable& epochs,
    const std::function<Result<void>(const protocol::RecordView&)>& on_record) const {
  return scan_log(*files_, options, epochs, on_record);
}

}  // namespace gantry::replog

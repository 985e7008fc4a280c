// SPDX-License-Identifier: Apache-2.0
#include "index/consume_queue.h"

#include <fmt/core.h>

#include <algorithm>

#include "replog/log_files.h"

namespace gantry::index {
namespace {

constexpr std::size_t kWriteBackEntries = 4096;
constexpr std::size_t kKeepEntries = 256;
constexpr std::int64_t kScanEntries = 3000;  // a part of a file's 300,000
constexpr std::int64_t kPrefetchEntries = 4096;
constexpr std::size_t kEntry = ConsumeQueue::kEntryBytes;

// Returns the first offset in [from, to) for which `pred` is false, like std::partition_point.
template <class Pred>
Result<QueueOffset> partition_point(QueueOffset from, QueueOffset to, Pred&& pred) {
  while (from < to) {
    const QueueOffset middle = from + (to - from) / 2;
    const auto before = GANTRY_TRY(pred(middle));
    if (before) {
      from = middle + 1;
    } else {
      to = middle;
    }
  }
  return from;
}

}  // namespace

ConsumeQueue::ConsumeQueue(io::FileSystem& fs, std::string directory, std::int64_t file_bytes,
                           OpenFiles* open_files, const DamageWatch* watch)
    : fs_(fs),
      directory_(std::move(directory)),
      file_bytes_(file_bytes),
      open_(open_files),
      watch_(watch) {}

Result<void> ConsumeQueue::load(LogPosition log_begin, LogPosition log_applied, bool writes_lost) {
  const auto exists = GANTRY_TRY(fs_.exists(directory_));
  if (!exists) return {};
  directory_inherited_ = true;
  const auto entries = GANTRY_TRY(fs_.list(directory_));
  for (const io::DirectoryEntry& entry : entries) {
    const auto start = replog::parse_position_file_name(entry.name);
    if (!start || *start % file_bytes_ != 0) continue;
    files_.push_back(*start);
  }
  if (files_.empty()) return {};
  GANTRY_TRY(keep_one_run(log_applied));
  const auto end =
      GANTRY_TRY(writes_lost ? end_among_pieces(log_applied) : end_of_whole(log_applied));
  min_ = QueueOffset(files_.front() / kEntryBytes);
  max_ = next_ = written_ = tail_start_ = end;
  GANTRY_TRY(erase_behind_max(writes_lost));
  return trim(log_begin);
}

void ConsumeQueue::restore(const SavedQueue& saved) {
  directory_inherited_ = true;
  for (std::int32_t i = 0; i < saved.file_count; ++i) {
    files_.push_back(saved.first_file + i * file_bytes_);
  }
  min_ = saved.min;
  max_ = next_ = written_ = tail_start_ = saved.max;
}

std::optional<SavedQueue> ConsumeQueue::save() const {
  const auto count = static_cast<std::int32_t>(files_.size());
  if (count == 0 || file_failed_ || !damage_.empty() || dirty() || unsynced() ||
      files_.back() - files_.front() != (count - 1) * file_bytes_) {
    return std::nullopt;
  }
  return SavedQueue{.file_count = count, .first_file = files_.front(), .min = min_, .max = max_};
}

// Handles missing files. If the part after a gap predates the replay, the queue begins there.
// Otherwise it ends at the gap, and the replay rebuilds the missing file and all later ones.
Result<void> ConsumeQueue::keep_one_run(LogPosition log_applied) {
  for (std::size_t i = files_.size() - 1; i > 0; --i) {
    if (files_[i - 1] + file_bytes_ == files_[i]) continue;
    const auto older = GANTRY_TRY(begins_below(files_[i], log_applied));
    const auto hole = files_.begin() + static_cast<std::ptrdiff_t>(i);
    const std::vector<std::int64_t> gone =
        older ? std::vector(files_.begin(), hole) : std::vector(hole, files_.end());
    directory_unsynced_ = true;
    for (const std::int64_t start : gone) {
      GANTRY_TRY(remove_file(start));
      std::erase(files_, start);
    }
    if (older) return {};
  }
  return {};
}

// Whether the file's first non-blank entry points below `log_applied`.
Result<bool> ConsumeQueue::begins_below(std::int64_t file, LogPosition log_applied) {
  QueueOffset real(file / kEntryBytes);
  for (auto entry = read_disk(real); entry && entry->blank(); entry = read_disk(real)) ++real;
  return lies_below(real, log_applied);
}

Result<bool> ConsumeQueue::lies_below(QueueOffset offset, LogPosition log_applied) {
  const auto entry = GANTRY_TRY(read_disk(offset));
  return entry.size > 0 && entry.position < log_applied;
}

// Finds the queue's end if no write was lost. The entries are then sorted by position.
Result<QueueOffset> ConsumeQueue::end_of_whole(LogPosition log_applied) {
  const QueueOffset first(files_.front() / kEntryBytes);
  const QueueOffset limit((files_.back() + file_bytes_) / kEntryBytes);
  // Search exponentially from the last file's start: each page read beyond the end takes memory.
  const auto is_below = [&](QueueOffset i) { return lies_below(i, log_applied); };
  const QueueOffset last_file(files_.back() / kEntryBytes);
  QueueOffset from = first;
  for (std::int64_t step = 1; last_file + (step - 1) < limit; step *= 2) {
    const QueueOffset probe = last_file + (step - 1);
    const auto below = GANTRY_TRY(is_below(probe));
    if (!below) return partition_point(from, probe, is_below);
    from = probe + 1;
  }
  return partition_point(from, limit, is_below);
}

// Finds the queue's end after lost writes. The unsynced part can hold zeros, whole entries, and
// torn entries whose position looks too low. A file's first entry is whole or zero, as it spans no
// disk blocks. From there, the first entry that is out of order marks the end. Blanks belong to the
// next entry.
Result<QueueOffset> ConsumeQueue::end_among_pieces(LogPosition log_applied) {
  std::size_t file = files_.size() - 1;
  while (file > 0) {
    const auto below = GANTRY_TRY(begins_below(files_[file], log_applied));
    if (below) break;
    --file;
  }
  const QueueOffset first(files_[file] / kEntryBytes);
  QueueOffset end = first;
  LogPosition before(-1);
  std::string bytes(kScanEntries * kEntry, '\0');
  for (QueueOffset at = first; at - first < entries_per_file(); at = at + kScanEntries) {
    auto opened = GANTRY_TRY(file_for(at.v * kEntryBytes));
    const auto n = GANTRY_TRY(opened->read_at(at.v * kEntryBytes - open_start_, bytes));
    for (std::size_t i = 0; i < n / kEntry; ++i) {
      const QueueEntry entry = QueueEntry::decode(bytes.data() + i * kEntry);
      if (entry.blank()) continue;
      if (entry.size <= 0 || entry.position >= log_applied || entry.position <= before) return end;
      before = entry.position;
      end = at + static_cast<std::int64_t>(i) + 1;
    }
    if (n < bytes.size()) break;
  }
  return end;
}

Result<void> ConsumeQueue::erase_behind_max(bool writes_lost) {
  const std::int64_t from = max_.v * kEntryBytes;
  while (files_.size() > 1 && files_.back() >= from) {
    GANTRY_TRY(remove_file(files_.back()));
    files_.pop_back();
    directory_unsynced_ = true;
  }
  if (from >= files_.back() + file_bytes_) return {};
  auto file = GANTRY_TRY(file_for(from));
  return zero_written(*file, from - files_.back(), writes_lost);
}

// Overwrites only nonzero bytes, because the rest has no blocks yet and the disk may be full. After
// a power cut, unsynced entries may be scattered; otherwise they have no gap.
Result<void> ConsumeQueue::zero_written(io::File& file, std::int64_t at, bool writes_lost) {
  std::string bytes(writes_lost ? 64 << 10 : 4 << 10, '\0');
  while (at < file_bytes_) {
    const auto want = static_cast<std::size_t>(
        std::min<std::int64_t>(file_bytes_ - at, static_cast<std::int64_t>(bytes.size())));
    const auto n = GANTRY_TRY(file.read_at(at, {bytes.data(), want}));
    const std::string_view read(bytes.data(), n);
    const std::size_t first = read.find_first_not_of('\0');
    if (first != std::string_view::npos) {
      const std::size_t last = read.find_last_not_of('\0');
      GANTRY_TRY(file.zero(at + static_cast<std::int64_t>(first),
                           static_cast<std::int64_t>(last - first + 1)));
      mark_unsynced(open_start_);
    }
    if (n < want) {  // the file's size was not synced
      mark_unsynced(open_start_);
      return file.truncate(file_bytes_);
    }
    if (first == std::string_view::npos && !writes_lost) return {};
    at += static_cast<std::int64_t>(want);
    // Skip the hole, but read the last byte to check the file's size.
    if (at < file_bytes_ && file.is_hole_from(at)) at = file_bytes_ - 1;
  }
  return {};
}

void ConsumeQueue::append(QueueOffset offset, const QueueEntry& entry) {
  if (offset < max_) return;
  const bool was_empty = min_ >= max_;
  if (offset > max_) first_gap_ = std::min(first_gap_, max_);
  if (files_.empty() && tail_.empty() && offset.v > 0) {
    // This is the first message of a queue whose start was trimmed, here or on another member.
    const std::int64_t file_start = offset.v - offset.v % entries_per_file();
    max_ = written_ = tail_start_ = QueueOffset(file_start);
  }
  // Do this even if a power cut left a file of blanks, so that readers look below it in the bucket.
  if (was_empty) min_ = offset;
  if (tail_.empty()) tail_start_ = max_;
  while (max_ < offset) {
    tail_.resize(tail_.size() + kEntry);
    kBlankEntry.encode(tail_.data() + tail_.size() - kEntry);
    ++max_;
  }
  tail_.resize(tail_.size() + kEntry);
  entry.encode(tail_.data() + tail_.size() - kEntry);
  ++max_;
  next_ = std::max(next_, max_);
  if (static_cast<std::size_t>(max_ - written_) >= kWriteBackEntries) {
    ignore_result(write_back(), "entries stay in memory; the owner's next write_back reports it");
  }
}

Result<std::size_t> ConsumeQueue::read(QueueOffset from, std::span<QueueEntry> out) const {
  return read(from, out, true);
}

Result<std::size_t> ConsumeQueue::try_read(QueueOffset from, std::span<QueueEntry> out) const {
  const auto [warm_from, warm_to] = prefetched_;
  if (from < warm_from || from >= warm_to || from >= tail_start_) return read(from, out, false);
  return read(from, out.first(std::min(out.size(), static_cast<std::size_t>(warm_to - from))),
              true);
}

ConsumeQueue::Prefetch ConsumeQueue::prefetch(QueueOffset from) const {
  const std::int64_t in_file = from.v % entries_per_file();
  return {.path = path_of((from.v - in_file) * kEntryBytes),
          .at = in_file * kEntryBytes,
          .from = from,
          .to = from + std::min(kPrefetchEntries, entries_per_file() - in_file)};
}

void ConsumeQueue::Prefetch::run(io::FileSystem& fs) const {
  const auto file = fs.open(path, io::OpenMode::kRead);
  if (!file) return;
  std::string bytes(static_cast<std::size_t>(to - from) * kEntry, '\0');
  ignore_result((*file)->read_at(at, bytes), "the read that follows reports it");
}

Result<void> ConsumeQueue::read_file(QueueOffset from, std::span<char> out, bool may_wait) const {
  const std::int64_t at = from.v * kEntryBytes;
  const auto busy = [] { return make_error(ErrorCode::kBusy, "not in memory"); };
  // Opening a file may also wait for the disk.
  if (!may_wait && (open_start_ != at - at % file_bytes_ || open_.use() == nullptr)) return busy();
  const auto file = file_for(at);
  const OffsetRange range{from, from + std::ssize(out) / kEntryBytes};
  if (!file && file.error().code == ErrorCode::kNotFound) report_damage(range);
  if (!file) return std::unexpected(file.error());
  if (!may_wait) {
    const auto bytes = (*file)->try_read_at(at - open_start_, out);
    if (!bytes || *bytes != out.size()) return busy();
    return {};
  }
  const auto bytes = (*file)->read_at(at - open_start_, out);
  if (bytes && *bytes == out.size()) return {};
  report_damage(range);
  file_failed_ = true;
  if (!bytes) return std::unexpected(bytes.error());
  return make_error(ErrorCode::kCorrupt,
                    fmt::format("{} is shorter than {} bytes", (*file)->path(), file_bytes_));
}

Result<std::size_t> ConsumeQueue::read(QueueOffset from, std::span<QueueEntry> out,
                                       bool may_wait) const {
  if (from < damage_.to && !damage_.empty()) {
    if (from >= damage_.from)
      return make_error(ErrorCode::kCorrupt, directory_ + " is being rebuilt");
    out = out.first(std::min(out.size(), static_cast<std::size_t>(damage_.from - from)));
  }
  if (from < min_ || from >= max_) return std::size_t{0};
  std::size_t count = 0;
  if (from < tail_start_) {
    const std::int64_t in_file = entries_per_file() - from.v % entries_per_file();
    const std::int64_t want =
        std::min({static_cast<std::int64_t>(out.size()), tail_start_ - from, in_file});
    constexpr std::int64_t kEntriesAtOnce = 256;
    char buffer[kEntriesAtOnce * kEntry];
    while (static_cast<std::int64_t>(count) < want) {
      const QueueOffset at = from + static_cast<std::int64_t>(count);
      const auto n = static_cast<std::size_t>(
          std::min<std::int64_t>(want - static_cast<std::int64_t>(count), kEntriesAtOnce));
      GANTRY_TRY(read_file(at, {buffer, n * kEntry}, may_wait));
      for (std::size_t i = 0; i < n; ++i) out[count++] = QueueEntry::decode(buffer + i * kEntry);
    }
    GANTRY_TRY(check_entries(from, out.first(count)));
    if (count < out.size() && from + static_cast<std::int64_t>(count) == tail_start_) {
      from = tail_start_;
    } else {
      return count;
    }
  }
  const auto skip = static_cast<std::size_t>(from - tail_start_);
  const std::size_t available = tail_.size() / kEntry;
  for (std::size_t i = skip; i < available && count < out.size(); ++i) {
    out[count++] = QueueEntry::decode(tail_.data() + i * kEntry);
  }
  return count;
}

Result<QueueEntry> ConsumeQueue::at(QueueOffset offset) const {
  QueueEntry entry;
  const auto n = GANTRY_TRY(read(offset, {&entry, 1}));
  if (n == 0) {
    return make_error(ErrorCode::kNotFound, fmt::format("{}: no entry {}", directory_, offset.v));
  }
  return entry;
}

Result<std::optional<QueueEntry>> ConsumeQueue::first() const {
  QueueEntry entries[64];
  for (QueueOffset from = min_; from < max_;) {
    const auto n = GANTRY_TRY(read(from, entries));
    if (n == 0) break;
    for (std::size_t i = 0; i < n; ++i) {
      if (!entries[i].blank()) return entries[i];
    }
    from += static_cast<std::int64_t>(n);
  }
  return std::nullopt;
}

Result<std::optional<QueueEntry>> ConsumeQueue::last() const {
  for (QueueOffset i = max_; i > min_;) {
    i = i - 1;
    const auto entry = GANTRY_TRY(at(i));
    if (!entry.blank()) return entry;
  }
  return std::nullopt;
}

QueueView ConsumeQueue::view() const {
  const std::size_t skip =
      written_ < max_ ? static_cast<std::size_t>(written_ - tail_start_) * kEntry : tail_.size();
  return {fs_,
          {.directory = directory_,
           .file_bytes = file_bytes_,
           .min = min_,
           .max = max_,
           .written = written_,
           .in_memory = {tail_.begin() + static_cast<std::ptrdiff_t>(skip), tail_.end()}}};
}

Result<QueueEntry> ConsumeQueue::read_disk(QueueOffset offset) {
  auto file = GANTRY_TRY(file_for(offset.v * kEntryBytes));
  char bytes[kEntry] = {};
  const auto n = GANTRY_TRY(file->read_at(offset.v * kEntryBytes - open_start_, bytes));
  return n == kEntry ? QueueEntry::decode(bytes) : QueueEntry{};
}

Result<io::File*> ConsumeQueue::file_for(std::int64_t byte_offset) const {
  const std::int64_t start = byte_offset - byte_offset % file_bytes_;
  if (open_start_ == start) {
    if (io::File* const file = open_.use()) return file;
  }
  if (!std::ranges::binary_search(files_, start)) {
    return make_error(ErrorCode::kNotFound, fmt::format("{}: file {} is missing", directory_,
                                                        replog::position_file_name(start)));
  }
  auto file = fs_.open(path_of(start), io::OpenMode::kReadWrite);
  if (!file) {
    file_failed_ = true;
    return std::unexpected(file.error());
  }
  open_.open(std::move(*file));
  open_start_ = start;
  return open_.use();
}

Result<io::File*> ConsumeQueue::ensure_file_for(std::int64_t byte_offset) {
  const std::int64_t start = byte_offset - byte_offset % file_bytes_;
  if (std::ranges::binary_search(files_, start)) return file_for(start);
  GANTRY_TRY(fs_.create_directories(directory_));
  directory_unsynced_ = true;
  auto file = fs_.open(path_of(start), io::OpenMode::kCreate);
  if (!file) {
    file_failed_ = true;
    return std::unexpected(file.error());
  }
  GANTRY_TRY((*file)->truncate(file_bytes_));
  files_.insert(std::ranges::upper_bound(files_, start), start);
  open_.open(std::move(*file));
  open_start_ = start;
  return open_.use();
}

std::string ConsumeQueue::path_of(std::int64_t start) const {
  return directory_ + "/" + replog::position_file_name(start);
}

void ConsumeQueue::mark_unsynced(std::int64_t start) {
  if (std::ranges::find(unsynced_, start) == unsynced_.end()) unsynced_.push_back(start);
}

Result<void> ConsumeQueue::remove_file(std::int64_t start) {
  if (open_start_ == start) {
    open_.close();
    open_start_ = -1;
  }
  std::erase(unsynced_, start);
  auto removed = fs_.remove(path_of(start));
  if (!removed && removed.error().code == ErrorCode::kNotFound) return {};
  if (!removed) file_failed_ = true;
  return removed;
}

Result<void> ConsumeQueue::write_back() {
  while (written_ < max_) {
    const std::int64_t in_file = entries_per_file() - written_.v % entries_per_file();
    const std::int64_t n = std::min(max_ - written_, in_file);
    auto file = ensure_file_for(written_.v * kEntryBytes);
    if (!file && file.error().code == ErrorCode::kNotFound) report_damage({written_, max_});
    if (!file) return std::unexpected(file.error());
    const auto skip = static_cast<std::size_t>(written_ - tail_start_) * kEntry;
    const std::string_view bytes(tail_.data() + skip, static_cast<std::size_t>(n) * kEntry);
    mark_unsynced(open_start_);
    GANTRY_TRY((*file)->write_at(written_.v * kEntryBytes - open_start_, bytes));
    written_ += n;
  }
  if (tail_.size() > kWriteBackEntries * kEntry) drop_memory(kKeepEntries);
  return {};
}

void ConsumeQueue::take_unsynced(std::vector<std::string>& files,
                                 std::vector<std::string>& directories) {
  for (const std::int64_t start : unsynced_) files.push_back(path_of(start));
  unsynced_.clear();
  if (directory_unsynced_ || directory_inherited_) {
    const std::string topic = io::parent_directory(directory_);
    directories.insert(directories.end(), {directory_, topic, io::parent_directory(topic)});
    directory_unsynced_ = directory_inherited_ = false;
  }
}

void ConsumeQueue::drop_memory(std::size_t keep_entries) {
  const auto written_in_tail = static_cast<std::size_t>(written_ - tail_start_);
  const std::size_t total = tail_.size() / kEntry;
  const std::size_t drop =
      std::min(written_in_tail, total > keep_entries ? total - keep_entries : 0);
  tail_.erase(tail_.begin(), tail_.begin() + static_cast<std::ptrdiff_t>(drop * kEntry));
  tail_start_ += static_cast<std::int64_t>(drop);
}

void ConsumeQueue::free_written() {
  drop_memory(0);
  tail_.shrink_to_fit();
}

void ConsumeQueue::relax() {
  prefetched_ = {};
  if (dirty() || !unsynced_.empty()) return;
  free_written();
  open_.close();
  open_start_ = -1;
}

// The offset of the first message at or after `log_begin`.
Result<QueueOffset> ConsumeQueue::first_from(LogPosition log_begin) {
  QueueOffset kept = max_;
  const auto is_gone = [&](QueueOffset offset) -> Result<bool> {
    // A blank counts like the next message.
    for (; offset < kept; ++offset) {
      const auto entry = GANTRY_TRY(at(offset));
      if (entry.blank()) continue;
      if (entry.position < log_begin) return true;
      kept = offset;
    }
    return false;
  };
  const auto any_is_gone = is_gone(min_);
  if (any_is_gone && !*any_is_gone) return kept;
  auto searched =
      any_is_gone ? partition_point(min_, max_, is_gone) : std::unexpected(any_is_gone.error());
  if (searched) return kept;
  report_damage({min_, kept});  // readers would skip the entries of deleted records
  return searched;
}

Result<void> ConsumeQueue::trim(LogPosition log_begin) {
  if (min_ >= max_) return {};
  GANTRY_TRY(advance_min(log_begin));
  GANTRY_TRY(remove_trimmed_files());
  return {};
}

Result<void> ConsumeQueue::advance_min(LogPosition log_begin) {
  if (min_ >= max_) return {};
  min_ = GANTRY_TRY(first_from(log_begin));
  return {};
}

Result<std::size_t> ConsumeQueue::remove_trimmed_files() {
  std::size_t removed = 0;
  for (; files_.size() > 1 && files_.front() + file_bytes_ <= min_.v * kEntryBytes; ++removed) {
    GANTRY_TRY(remove_file(files_.front()));
    files_.erase(files_.begin());
  }
  return removed;
}

Result<void> ConsumeQueue::destroy() {
  open_.close();
  open_start_ = -1;
  unsynced_.clear();
  tail_.clear();
  files_.clear();
  const auto exists = GANTRY_TRY(fs_.exists(directory_));
  if (exists) GANTRY_TRY(fs_.remove_recursively(directory_));
  return {};
}

}  // namespace gantry::index

// SPDX-License-Identifier: Apache-2.0
// The part of ConsumeQueue that detects corrupt entries and replaces them.
#include <fmt/core.h>

#include <algorithm>

#include "index/consume_queue.h"

namespace gantry::index {

void ConsumeQueue::report_damage(const OffsetRange& range) const {
  if (!is_watched() || range.empty()) return;
  damage_.add(range);
  watch_->on_damage();
}

// Entries have no checksum, so check that they point to ascending, disjoint ranges of the log.
Result<void> ConsumeQueue::check_entries(QueueOffset from,
                                         std::span<const QueueEntry> entries) const {
  if (!is_watched()) return {};
  LogPosition lowest(from.v == 0 ? 0 : 1);
  for (const QueueEntry& entry : entries) {
    if (entry.blank()) continue;
    if (entry.position < lowest || entry.size <= 0 ||
        entry.size > *watch_->log_end - entry.position) {
      report_damage({from, from + std::ssize(entries)});
      return make_error(ErrorCode::kCorrupt,
                        fmt::format("{} is corrupt near offset {}", directory_, from.v));
    }
    lowest = entry.position + entry.size;
  }
  return {};
}

void ConsumeQueue::expect_bounds(const OffsetRange& bounds, bool is_min_current) {
  // After a trim, load() has searched for the first entry, and takes zeros for trimmed entries.
  const auto follows_valid_entry = [this] {
    if (files_.empty() || min_.v * kEntryBytes <= files_.front() || min_ > written_) return true;
    const auto before = read_disk(min_ - 1);
    return before && (before->blank() || (before->size > 0 && before->position.v > 0));
  };
  const bool is_min_right = min_ == bounds.from || (!is_min_current && follows_valid_entry());
  if (std::min(max_, first_gap_) >= bounds.to && is_min_right) return;
  append(bounds.to - 1, kBlankEntry);
  min_ = bounds.from;
  report_damage({min_, max_});
}

Result<bool> ConsumeQueue::overwrite_in_file(QueueOffset first,
                                             std::span<const QueueEntry> entries) {
  const std::int64_t at = first.v * kEntryBytes % file_bytes_, start = first.v * kEntryBytes - at;
  open_.close();  // it may have been deleted
  open_start_ = -1;
  GANTRY_TRY(fs_.create_directories(directory_));
  const auto file = GANTRY_TRY(fs_.open(path_of(start), io::OpenMode::kCreate));
  if (!std::ranges::binary_search(files_, start)) {
    files_.insert(std::ranges::upper_bound(files_, start), start);
  }
  mark_unsynced(start);
  if (const std::int64_t size = file->size().value_or(0); size < file_bytes_) {
    directory_unsynced_ = true;
    GANTRY_TRY(file->truncate(file_bytes_));
    report_damage({std::max(min_, QueueOffset((start + size) / kEntryBytes)),
                   std::min(written_, QueueOffset((start + file_bytes_) / kEntryBytes))});
  }
  std::string bytes(entries.size() * QueueEntry::kBytes, '\0'), stored = bytes;
  bool differs = !file->read_at(at, stored);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const QueueOffset offset = first + static_cast<std::int64_t>(i);
    entries[i].encode(&bytes[i * QueueEntry::kBytes]);
    differs |=
        offset < written_ && QueueEntry::decode(&stored[i * QueueEntry::kBytes]) != entries[i];
    if (offset < tail_start_) continue;
    char* const cached = tail_.data() + (offset - tail_start_) * kEntryBytes;
    differs |= QueueEntry::decode(cached) != entries[i];
    entries[i].encode(cached);
  }
  GANTRY_TRY(file->write_at(at, bytes));
  GANTRY_TRY(file->read_at(at, stored));
  if (stored == bytes) return differs;
  return make_error(ErrorCode::kIo, path_of(start) + " does not keep what is written to it");
}

Result<bool> ConsumeQueue::overwrite(QueueOffset first, std::span<const QueueEntry> entries) {
  const QueueOffset end = first + std::ssize(entries), min = min_;
  if (!entries.empty()) append(end - 1, kBlankEntry);
  min_ = min;
  bool differs = false;
  for (QueueOffset at = first; at < end;) {
    const std::int64_t count = std::min(end - at, entries_per_file() - at.v % entries_per_file());
    const auto changed =
        GANTRY_TRY(overwrite_in_file(at, entries.subspan(static_cast<std::size_t>(at - first),
                                                         static_cast<std::size_t>(count))));
    differs |= changed;
    at += count;
  }
  if (first <= damage_.from) damage_.from = std::max(damage_.from, end);
  return differs;
}

Result<void> ConsumeQueue::correct_min(QueueOffset min) {
  // load() reads a file from its start, and finds the end of an empty queue in its last file.
  const std::int64_t before = min.v == 0 ? 0 : (min.v - 1) % entries_per_file() + 1;
  GANTRY_TRY(overwrite(min - before, std::vector(static_cast<std::size_t>(before), kBlankEntry)));
  report_damage({min, min_});
  min_ = min;
  damage_.from = std::max(damage_.from, min);
  while (!files_.empty() && files_.front() < (min.v - before) * kEntryBytes) {
    GANTRY_TRY(remove_file(files_.front()));
    files_.erase(files_.begin());
  }
  return {};
}

}  // namespace gantry::index

// SPDX-License-Identifier: Apache-2.0
#include "cli/store/source_queues.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <vector>

#include "base/decimal.h"
#include "cli/store/rocketmq_files.h"
#include "index/queue_entry.h"

namespace gantry::cli {
namespace {

using index::QueueEntry;

// Reads the entries up to the first unused one.
Result<std::vector<QueueEntry>> entries_in(io::FileSystem& files, const NumberedFile& file) {
  constexpr std::size_t kPieceBytes = QueueEntry::kBytes * 4096;
  const auto opened = GANTRY_TRY(files.open(file.path, io::OpenMode::kRead));
  std::vector<QueueEntry> entries;
  std::string piece(kPieceBytes, '\0');
  for (std::int64_t offset = 0; offset < file.bytes; offset += std::ssize(piece)) {
    const auto read = GANTRY_TRY(opened->read_at(offset, piece));
    for (std::size_t at = 0; at + QueueEntry::kBytes <= read; at += QueueEntry::kBytes) {
      const QueueEntry entry = QueueEntry::decode(piece.data() + at);
      if (entry.size <= 0) return entries;
      entries.push_back(entry);
    }
  }
  return entries;
}

}  // namespace

Result<SourceQueues> SourceQueues::read(io::FileSystem& files, const std::string& root) {
  SourceQueues queues;
  const std::string directory = root + "/consumequeue";
  const auto topics = GANTRY_TRY(list_if_present(files, directory));
  for (const io::DirectoryEntry& topic : topics) {
    if (!topic.is_directory) continue;
    const auto ids = GANTRY_TRY(files.list(directory + '/' + topic.name));
    for (const io::DirectoryEntry& entry : ids) {
      const auto id = leading_number<std::int32_t>(entry.name, -1);
      if (!entry.is_directory || id < 0) continue;
      GANTRY_TRY(
          queues.add(files, directory + '/' + topic.name + '/' + entry.name, {topic.name, id}));
    }
  }
  return queues;
}

Result<void> SourceQueues::add(io::FileSystem& files, const std::string& directory, Key key) {
  const auto found = GANTRY_TRY(numbered_files(files, directory));
  if (found.empty()) return {};
  const auto oldest = entries_in(files, found.front());
  if (!oldest) return std::unexpected(oldest.error());
  const auto first = std::ranges::find(*oldest, false, &QueueEntry::blank);
  if (first == oldest->end()) return {};
  for (const NumberedFile& file : std::views::reverse(found)) {
    const auto newest = GANTRY_TRY(&file == found.data() ? oldest : entries_in(files, file));
    if (newest.empty()) continue;
    const QueueOffset end(file.begin / std::int64_t{QueueEntry::kBytes} + std::ssize(newest));
    queues_.emplace(std::move(key), Queue{first->position, end, file.bytes});
    const QueueEntry& last = newest.back();
    if (!last.blank()) dispatched_end_ = std::max(dispatched_end_, last.position + last.size);
    break;
  }
  return {};
}

bool SourceQueues::is_of_deleted_topic(const protocol::RecordView& record) const {
  if (record.position >= dispatched_end_) return false;
  const auto queue = queues_.find({std::string(record.topic), record.queue_id});
  return queue == queues_.end() || record.position < queue->second.first_position;
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
#include "tier/log_upload.h"

#include <unordered_map>

#include "logging/log.h"
#include "tier/segment_builder.h"

namespace gantry::tier {
namespace {

constexpr Logger kLog("tier");
// The first queues that are met keep their file open, and read more entries at a time.
constexpr std::size_t kOpenQueuesMax = 16, kEntriesIfOpen = 2048, kEntriesIfClosed = 32;

class LogUploader {
 public:
  LogUploader(bucket::Bucket& bucket, LogUpload& job)
      : job_(job), builder_(bucket, job.upload, job.memory_bytes) {}

  Result<state::Segment> run(const std::stop_token& stop) {
    replog::ScanOptions options;
    options.from = job_.from;
    options.to = options.durable = job_.to;
    options.record_bytes_max = job_.files->file_bytes();
    std::optional<LogPosition> full_at;
    const auto scan = replog::scan_log(
        *job_.files, options, job_.epochs, [&](const protocol::RecordView& record) -> Result<void> {
          if (builder_.is_full()) full_at = record.position;
          if (!full_at && !stop.stop_requested()) return add(record);
          return make_error(ErrorCode::kUnavailable, "the upload was cancelled");
        });
    if (!scan && !full_at) return std::unexpected(scan.error());
    if (scan && (!scan->damaged.empty() || scan->end < job_.to)) {
      kLog.error("corrupt records between {} and {} are not offloaded; see `gantry log verify`",
                 job_.from.v, job_.to.v);
    }
    const LogPosition to = full_at.value_or(job_.to);
    GANTRY_TRY(add_queue_ends(to));
    return builder_.finish(job_.from, to);
  }

 private:
  struct Cursor {
    SegmentBuilder::Queue* target = nullptr;
    bool stays_open = false;
    QueueOffset first;  // of `positions`
    std::vector<LogPosition> positions;
  };

  // The log also has records that no consumer ever saw, such as a repeated delivery of a timer.
  Result<bool> is_in_queue(index::QueueView& view, Cursor& cursor,
                           const protocol::RecordView& record) {
    const QueueOffset offset = record.queue_offset;
    if (offset < view.min() || offset >= view.max()) return false;
    if (offset < cursor.first || offset - cursor.first >= std::ssize(cursor.positions)) {
      entries_.resize(cursor.stays_open ? kEntriesIfOpen : kEntriesIfClosed);
      const auto read = view.read_from(offset, entries_);
      if (!read) return std::unexpected(read.error());
      cursor.first = offset;
      cursor.positions.clear();
      for (const index::QueueEntry& entry : *read) {
        cursor.positions.push_back(entry.blank() ? LogPosition(-1) : entry.position);
      }
      if (!cursor.stays_open) view.close();
    }
    return cursor.positions[static_cast<std::size_t>(offset - cursor.first)] == record.position;
  }

  Result<void> add(const protocol::RecordView& record) {
    const auto topic = job_.topics.find(record.topic);
    if (topic == job_.topics.end() || record.position < topic->second.retained_from) return {};
    const auto queue = topic->second.queues.find(record.queue_id);
    if (queue == topic->second.queues.end()) return {};
    const auto [at, is_new] = cursors_.try_emplace(&queue->second);
    Cursor& cursor = at->second;
    if (is_new) cursor.stays_open = cursors_.size() <= kOpenQueuesMax;
    const auto is_message = is_in_queue(queue->second, cursor, record);
    if (!is_message) return std::unexpected(is_message.error());
    if (!*is_message) return {};
    if (cursor.target == nullptr) cursor.target = &builder_.queue(record.topic, record.queue_id);
    return builder_.add(*cursor.target, record);
  }

  // Of the queues without a message here, so that a binary search over segments finds an offset.
  Result<void> add_queue_ends(LogPosition to) {
    for (auto& [name, topic] : job_.topics) {
      if (topic.retained_from >= to) continue;
      for (auto& [queue_id, view] : topic.queues) {
        const auto cursor = cursors_.find(&view);
        if (cursor != cursors_.end() && cursor->second.target != nullptr) continue;
        const auto end = view.find(to);
        view.close();
        if (!end) return std::unexpected(end.error());
        if (end->v > 0) builder_.queue(name, queue_id).stored.end = *end;
      }
    }
    return {};
  }

  LogUpload& job_;
  SegmentBuilder builder_;
  std::unordered_map<const index::QueueView*, Cursor> cursors_;
  std::vector<index::QueueEntry> entries_;
};

}  // namespace

Result<state::Segment> upload_log(bucket::Bucket& bucket, LogUpload job,
                                  const std::stop_token& stop) {
  return LogUploader(bucket, job).run(stop);
}

}  // namespace gantry::tier

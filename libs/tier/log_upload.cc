// SPDX-License-Identifier: Apache-2.0
#include "tier/log_upload.h"

#include <fmt/core.h>

#include <algorithm>
#include <unordered_map>

#include "errors/cause.h"
#include "index/queue_check.h"
#include "tier/segment_builder.h"

namespace gantry::tier {
namespace {

// The first queues encountered keep their file open, and read more entries at a time.
constexpr std::size_t kOpenQueuesMax = 16, kEntriesIfOpen = 2048, kEntriesIfClosed = 32;

class LogUploader {
 public:
  LogUploader(bucket::Bucket& bucket, LogUpload& job, FoundDamage& damage)
      : job_(job), damage_(damage), builder_(bucket, job.upload, job.memory_bytes) {}

  Result<state::Segment> run(const std::stop_token& stop) {
    Result<void> outcome;
    const auto on_record = [&](const protocol::RecordView& record) {
      if (stop.stop_requested())
        outcome = make_error(ErrorCode::kUnavailable, "the upload was cancelled");
      if (!outcome || (job_.to ? record.position >= *job_.to : builder_.is_full())) return false;
      outcome = add(record);
      return outcome.has_value();
    };
    const LogPosition to =
        job_.log.scan(job_.from, on_record, [&](const replog::DamagedRange& range) {
          const auto covers = [&](const auto& lost) {
            return lost.from <= range.from && range.to <= lost.to;
          };
          if (std::ranges::any_of(job_.accepted_losses, covers)) return;
          damage_.log.push_back(range);
          outcome =
              make_error(ErrorCode::kCorrupt, Cause::kDamagedLog,
                         fmt::format("the log is corrupt from {} to {}", range.from.v, range.to.v));
        });
    if (outcome) outcome = add_queue_ends(to);
    if (!outcome) return std::unexpected(outcome.error());
    return builder_.finish(job_.from, to);
  }

 private:
  struct Cursor {
    SegmentBuilder::Queue* target = nullptr;
    bool stays_open = false;
    QueueOffset first;                                          // the offset of entries[0]
    std::vector<std::pair<LogPosition, std::int32_t>> entries;  // with their sizes
  };

  bool is_in_queue(index::QueueView& view, Cursor& cursor, const protocol::RecordView& record) {
    const QueueOffset offset = record.queue_offset;
    if (offset < view.min() || offset >= view.max()) return false;
    if (offset < cursor.first || offset - cursor.first >= std::ssize(cursor.entries)) {
      entries_.resize(cursor.stays_open ? kEntriesIfOpen : kEntriesIfClosed);
      const auto read = view.read_from(offset, entries_);
      if (!read) std::ranges::fill(entries_, index::QueueEntry{});
      cursor.first = offset;
      cursor.entries.clear();
      for (const index::QueueEntry& entry : read.value_or(entries_)) {
        cursor.entries.emplace_back(entry.position, entry.size);
      }
      if (!cursor.stays_open) view.close();
    }
    return cursor.entries[static_cast<std::size_t>(offset - cursor.first)] ==
           std::pair(record.position, static_cast<std::int32_t>(record.total_size));
  }

  // Decides for a record that its queue lacks: either consumers never saw it, or the queue is
  // corrupt.
  bool is_message(index::QueueView& view, const Cursor& cursor,
                  const protocol::RecordView& record) const {
    const QueueOffset offset = record.queue_offset;
    if (job_.repeated.contains(record.position)) return false;
    // RocketMQ's checksum does not cover the offset.
    if (offset >= view.max() && job_.log.is_from_apache(record.position)) return false;
    const bool is_offset_taken =
        (cursor.target != nullptr && offset < cursor.target->stored.end) ||
        index::QueueCheck{job_.log, record.topic, record.queue_id, view}.verified(offset).value_or(
            record.position) != record.position;
    if (!cursor.stays_open) view.close();
    return !is_offset_taken;
  }

  Result<void> add(const protocol::RecordView& record) {
    const auto topic = job_.topics.find(record.topic);
    if (topic == job_.topics.end() || record.position < topic->second.retained_from ||
        !index::is_queued_kind(record)) {
      return {};
    }
    index::QueueView& view = topic->second.queues[record.queue_id];
    const auto [at, is_new] = cursors_.try_emplace(&view);
    Cursor& cursor = at->second;
    if (is_new) cursor.stays_open = cursors_.size() <= kOpenQueuesMax;
    if (!is_in_queue(view, cursor, record)) {
      if (!is_message(view, cursor, record)) return {};
      damage_.queues[{topic->first, record.queue_id}].add(
          {record.queue_offset, record.queue_offset + 1});
    }
    if (cursor.target == nullptr) cursor.target = &builder_.queue(record.topic, record.queue_id);
    return builder_.add(*cursor.target, record);
  }

  // Records the ends of the queues that have no message in this segment, so that a binary search
  // over segments finds an offset. A wrong end would hide messages in other segments.
  Result<void> add_queue_ends(LogPosition to) {
    Result<void> outcome;
    for (auto& [name, topic] : job_.topics) {
      if (topic.retained_from >= to) continue;
      for (auto& [queue_id, view] : topic.queues) {
        const auto cursor = cursors_.find(&view);
        if (cursor != cursors_.end() && cursor->second.target != nullptr) continue;
        const auto end = index::QueueCheck{job_.log, name, queue_id, view}.find(to);
        view.close();
        if (!end) {
          damage_.queues[{name, queue_id}].add({view.min(), view.max()});
          outcome =
              make_error(ErrorCode::kCorrupt, Cause::kDamagedLog,
                         fmt::format("queue {} of {} does not match the log", queue_id, name));
        } else if (end->v > 0) {
          builder_.queue(name, queue_id).stored.end = *end;
        }
      }
    }
    return outcome;
  }

  LogUpload& job_;
  FoundDamage& damage_;
  SegmentBuilder builder_;
  std::unordered_map<const index::QueueView*, Cursor> cursors_;
  std::vector<index::QueueEntry> entries_;
};

}  // namespace

Result<state::Segment> upload_log(bucket::Bucket& bucket, LogUpload job, FoundDamage& damage,
                                  const std::stop_token& stop) {
  return LogUploader(bucket, job, damage).run(stop);
}

}  // namespace gantry::tier

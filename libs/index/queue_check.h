// SPDX-License-Identifier: Apache-2.0
// Checks consume queues against the log, from which they are derived. Blocks; for worker threads.
#pragma once

#include <optional>
#include <string_view>

#include "index/queue_view.h"
#include "replog/committed_log.h"

namespace gantry::index {

// Whether a record of this kind gets an entry in its queue.
bool is_queued_kind(const protocol::RecordView& record);

struct QueueCheck {
  const replog::CommittedLog& log;
  std::string_view topic;
  std::int32_t queue_id = 0;
  QueueView& view;

  // Returns nullopt if the entry is outside the queue, or unreadable.
  std::optional<QueueEntry> entry(QueueOffset offset) const;
  // The position of the message, if the entry points to a valid record with this offset.
  std::optional<LogPosition> verified(QueueOffset offset) const;
  // Like QueueView::find(), but verifies both neighbours. Returns nullopt if the queue is corrupt.
  std::optional<QueueOffset> find(LogPosition position) const;
};

}  // namespace gantry::index

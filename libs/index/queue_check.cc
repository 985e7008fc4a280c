// SPDX-License-Identifier: Apache-2.0
#include "index/queue_check.h"

#include "index/queue_bounds_file.h"
#include "replog/internal_topic.h"

namespace gantry::index {

bool is_queued_kind(const protocol::RecordView& record) {
  const std::int32_t type = record.transaction_type();
  return (type == 0 || type == protocol::sys_flag::kTransactionCommit) && record.queue_id >= 0 &&
         record.queue_id <= kQueueIdMax && record.queue_offset.v >= 0 &&
         !replog::internal_kind(record);
}

std::optional<QueueEntry> QueueCheck::entry(QueueOffset offset) const {
  QueueEntry found;
  if (offset < view.min() || offset >= view.max() || !view.read_from(offset, {&found, 1})) {
    return std::nullopt;
  }
  return found;
}

std::optional<LogPosition> QueueCheck::verified(QueueOffset offset) const {
  const QueueEntry found = entry(offset).value_or(QueueEntry{});
  std::string buffer;
  const auto record = log.read(found.position, found.size, buffer);
  if (!record || record->topic != topic || record->queue_id != queue_id ||
      record->queue_offset != offset) {
    return std::nullopt;
  }
  return found.position;
}

std::optional<QueueOffset> QueueCheck::find(LogPosition position) const {
  const auto found = view.find(position);
  if (!found) return std::nullopt;
  QueueOffset next = *found;
  while (entry(next) == kBlankEntry) ++next;
  if ((*found > view.min() && !verified(*found - 1)) || (next < view.max() && !verified(next))) {
    return std::nullopt;
  }
  return *found;
}

}  // namespace gantry::index

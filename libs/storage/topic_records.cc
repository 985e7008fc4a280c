// SPDX-License-Identifier: Apache-2.0
#include "storage/topic_records.h"

#include <algorithm>
#include <string>

#include "logging/log.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");

}  // namespace

void for_each_record(Parts& parts, std::string_view topic, std::int32_t queue_id,
                     std::optional<QueueOffset> from,
                     const std::function<void(const protocol::RecordView&)>& visit) {
  index::ConsumeQueue* queue = parts.queues.find(topic, queue_id);
  if (queue == nullptr) return;
  std::string bytes;
  for (QueueOffset at = std::max(queue->min(), from.value_or(queue->min())); at < queue->max();
       ++at) {
    const auto entry = queue->at(at);
    if (entry && entry->blank()) continue;
    if (entry) bytes.resize(static_cast<std::size_t>(entry->size));
    const auto read = entry ? parts.log->peek(entry->position, bytes)
                            : Result<std::size_t>(std::unexpected(entry.error()));
    const auto record = read ? protocol::decode_record(std::string_view(bytes).substr(0, *read))
                             : std::unexpected(read.error());
    if (record) {
      visit(*record);
    } else {
      kLog.warn("record {} of {} cannot be read and is skipped: {}", at.v, topic,
                record.error().message);
    }
  }
}

}  // namespace gantry::storage

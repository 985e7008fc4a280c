// SPDX-License-Identifier: Apache-2.0
// The part of Node that corrupts the disk under a running process.
#include <fmt/core.h>

#include <algorithm>

#include "tests/sim/cluster.h"

namespace gantry::simtest {

void Node::corrupt_log(LogPosition at, std::size_t size, char filler) {
  const LogPosition file = storage().log().files().file_start(at);
  bad_sectors_.push_back(
      {at, std::string(cluster_.committed_log().substr(static_cast<std::size_t>(at.v), size)),
       filler});
  disk_->overwrite("/store/commitlog/" + replog::position_file_name(file.v),
                   static_cast<std::size_t>(at - file), std::string(size, filler));
}

bool Node::corrupt_queue(std::string_view topic, std::int32_t queue_id, char filler) {
  constexpr std::int64_t kEntry = index::ConsumeQueue::kEntryBytes;
  index::ConsumeQueue* const queue = storage().queues().find(topic, queue_id);
  if (queue == nullptr || queue->min() == queue->max()) return false;
  const QueueOffset first = queue->min() + cluster_.world.random(queue->max() - queue->min());
  const std::int64_t at = first.v * kEntry % config_.mapped_file_size_consume_queue;
  const std::string path = fmt::format("/store/consumequeue/{}/{}/{}", topic, queue_id,
                                       replog::position_file_name(first.v * kEntry - at));
  const std::int64_t size = std::min({25 * kEntry, (queue->max() - first) * kEntry,
                                      std::ssize(disk_->bytes(path).value_or("")) - at});
  if (size <= 0) return false;
  disk_->overwrite(path, static_cast<std::size_t>(at),
                   std::string(static_cast<std::size_t>(size), filler));
  queue->free_written();
  return true;
}

bool Node::has_corrupt_log() const {
  const replog::Log& log = process_->storage->log();
  return std::ranges::any_of(bad_sectors_, [&](const BadSector& sector) {
    std::string bytes(sector.original.size(), '\0');
    return log.peek(sector.at, bytes) && bytes != sector.original;
  });
}

void Node::hide_corruption(LogPosition from, std::span<char> bytes) const {
  for (const BadSector& sector : bad_sectors_) {
    const LogPosition end =
        std::min(from + std::ssize(bytes), sector.at + std::ssize(sector.original));
    for (LogPosition at = std::max(from, sector.at); at < end; at += 1) {
      char& byte = bytes[static_cast<std::size_t>(at - from)];
      if (byte == sector.filler) byte = sector.original[static_cast<std::size_t>(at - sector.at)];
    }
  }
}

}  // namespace gantry::simtest

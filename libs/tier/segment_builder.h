// SPDX-License-Identifier: Apache-2.0
// Regroups messages by queue, and writes them to the bucket as one segment. Blocks; one thread.
#pragma once

#include <deque>
#include <map>

#include "bucket/bucket.h"
#include "protocol/record.h"
#include "tier/parallel_puts.h"
#include "tier/segment_format.h"

namespace gantry::tier {

class SegmentBuilder {
 public:
  struct Queue {
    QueueBlocks stored;
    std::string buffer;  // the records of `open`
    Block open;
    std::size_t ordinal = 0;  // in the order of their creation
  };

  // `memory_bytes`: half for the indexes, and about half for buffered records and parts.
  SegmentBuilder(bucket::Bucket& bucket, std::string upload, std::size_t memory_bytes);

  // Creates the queue if needed. Each queue with offloaded messages must have `stored.end` set.
  Queue& queue(std::string_view topic, std::int64_t queue_id);
  // The offsets and positions of each queue must ascend.
  Result<void> add(Queue& queue, const protocol::RecordView& record);
  // Whether the indexes have used up their memory, so that the segment should end.
  bool is_full() const;
  // If there is no message, writes nothing and returns a segment without parts.
  Result<state::Segment> finish(LogPosition from, LogPosition to);

 private:
  // After a block that compressed poorly, its topic's next `bytes` get a cheaper compression.
  struct Shortcut {
    Compression compression = Compression::kNormal;
    std::int64_t bytes = 0;
  };

  std::size_t part_bytes() const;
  std::size_t buffered_bytes_max() const { return memory_bytes_ / 8 * 3; }
  Extent append_block(const Queue& queue);
  Result<void> seal(Queue& queue);  // its buffer keeps its memory
  Result<void> seal_largest();
  Result<void> put_part();
  std::vector<Fence> write_directory(std::string& index);

  ParallelPuts puts_;
  const std::size_t memory_bytes_;
  state::Segment segment_;
  std::map<std::pair<std::string, std::int64_t>, Queue> queues_;
  std::size_t buffered_bytes_ = 0;
  std::map<std::string, Shortcut> shortcuts_;  // by topic
  std::string part_;
  std::deque<Pair> positions_, keys_;
};

}  // namespace gantry::tier

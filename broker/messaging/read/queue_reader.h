// SPDX-License-Identifier: Apache-2.0
// Reads messages of one queue for a pull: walks the consume queue, filters by tag hash, and gathers
// records up to the limits. Out-of-range offsets are handled as in RocketMQ. Log shard only; never
// waits for the disk.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "broker/messaging/context.h"
#include "broker/messaging/queue/named_queue.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "broker/messaging/read/lite_reader.h"
#include "broker/messaging/read/message_filter.h"
#include "broker/messaging/read/pull_result.h"
#include "broker/messaging/read/read_plan.h"

namespace gantry::broker {

// Appends the records to `out` in the form that clients get. Returns false if they must be read
// with Copying::kOneByOne instead. Any thread.
bool copy_served(const replog::RecordRanges& ranges, std::string& out);

enum class Copying : std::uint8_t {
  kAtOnce,
  kByCaller,  // the reader can leave the copying of a large result to the caller
  kOneByOne,  // slower, but it handles records that are corrupt or not in memory
};

class QueueReader {
 public:
  explicit QueueReader(MessagingContext& context);

  // A resolved queue. It is valid as long as its QueueLocation and the text of `topic`.
  struct Source {
    std::string_view topic;
    std::int32_t queue_id = 0;
    QueueKind kind = QueueKind::kTopic;
    std::size_t width = 0;  // the number of the topic's consume queues
    QueueLocation location{};
  };
  Source resolve(std::string_view topic, std::int32_t queue_id) const;
  std::optional<QueueBounds> bounds_of(const Source& source) const {
    return queue_bounds(context_, source.topic, source.queue_id, source.location);
  }
  // Stops early when filtering has used up `budget`, but tests at least one message against
  // `filter`. Lite topics are not filtered.
  PullResult read(const Source& source, QueueOffset offset, std::int32_t max_messages,
                  std::int64_t max_bytes, const MessageFilter& filter, FilterBudget& budget,
                  Copying copying = Copying::kAtOnce);
  PullResult read(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
                  std::int32_t max_messages, std::int64_t max_bytes, const MessageFilter& filter,
                  FilterBudget& budget) {
    return read(resolve(topic, queue_id), offset, max_messages, max_bytes, filter, budget);
  }
  replog::RecordRanges take_ranges() { return std::exchange(ranges_, {}); }
  // Moves the records of the last read into `result.block`, so that they can be sent without a
  // copy. Does nothing for small results, which are cheaper to copy.
  void share(PullResult& result);
  // Returns the memory that `result` holds until it is sent. A large result takes over the read
  // buffer, so the whole buffer counts.
  std::size_t memory_of(const PullResult& result) const;

 private:
  bool is_worth_sharing(const PullResult& result) const;
  struct Walk;
  // Like gather(), but first locates all records and then copies them together. Returns false if
  // that fails, and then leaves the result and the budget unchanged.
  bool gather_ranges(Walk walk, FilterBudget& budget, Copying copying);
  void gather(Walk& walk, FilterBudget& budget);
  // Adds the matching records to the response. Returns false if reading must stop, because a limit
  // is reached or a record is not in memory.
  bool gather_from(ReadPlan::Entries entries, Walk& walk, FilterBudget& budget);
  // Whether the first entry's record is read from its file with its neighbours, up to walk.run_end.
  // Otherwise it comes from one of the log's caches.
  bool is_in_run(ReadPlan::Entries entries, Walk& walk) const;
  Result<protocol::RecordView> record_of(ReadPlan::Entries entries, Walk& walk, bool* would_block);
  Missing to_fetch(ReadPlan::Entries entries, const Walk& walk) const;
  // Reads the messages at the offsets [result.next_begin, end) from the bucket.
  void gather_offloaded(std::string_view topic, std::int32_t queue_id, QueueOffset end,
                        ReadLimits most, const MessageFilter& filter, FilterBudget& budget,
                        PullResult& result);
  PullResult read_stored(const Source& source, QueueOffset offset, std::uint32_t max_messages,
                         std::int64_t max_bytes, const MessageFilter& filter, FilterBudget& budget,
                         Copying copying);
  PullResult read_light(std::string_view queue, QueueOffset offset, ReadLimits most,
                        const MessageFilter& filter, FilterBudget& budget);
  bool lagging(LogPosition position) const;
  ReadLimits limits(bool lagging, std::uint32_t max_messages, std::int64_t max_bytes) const;

  MessagingContext& context_;
  std::int64_t memory_bytes_;
  std::string records_;
  replog::RecordRanges ranges_;
  std::vector<index::QueueEntry> entries_;
  LiteReader lites_;
};

}  // namespace gantry::broker

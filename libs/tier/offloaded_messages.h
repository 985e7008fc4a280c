// SPDX-License-Identifier: Apache-2.0
// Finds offloaded messages. Each call returns either a result from the cache, or the piece that
// must be fetched before a retry. The caller checks whether a message has expired. Log shard only.
#pragma once

#include <expected>
#include <functional>
#include <optional>

#include "state/state_machine.h"
#include "tier/fetch_cache.h"

namespace gantry::tier {

template <class T>
using Found = std::expected<T, Piece>;

// A message and the block that holds it.
struct StoredRecord {
  std::shared_ptr<const Records> block;  // null if there is no such message
  std::size_t index = 0;

  const Records::Entry& entry() const { return block->entries[index]; }
  std::string_view bytes() const { return block->record(entry()); }
};

class OffloadedMessages {
 public:
  // False for the oldest messages of a queue, and true from some message on.
  using IsPast = std::function<bool(LogPosition position, std::int64_t store_ms)>;

  OffloadedMessages(const state::StateMachine& state, FetchCache& cache)
      : state_(state), cache_(cache) {}

  FetchCache& cache() { return cache_; }
  const state::StateMachine& state() const { return state_; }

  // Where a consumer continues from `offset`. Blocks that cannot have one of the tags are skipped.
  struct Next {
    QueueOffset offset;   // no earlier message matches; INT64_MAX if no offloaded one does
    StoredRecord record;  // the record at `offset`; if it is empty, call again from there
    Piece piece{};        // of its block
  };
  Found<Next> next(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
                   std::int64_t tag_bits);
  // Fetches the blocks that next() will need from `offset` on, and the index pages that lead to
  // them. Returns the size of these blocks, or 0 if an index page must arrive first or the cache is
  // full.
  std::size_t read_ahead(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
                         std::int64_t tag_bits, ReadWindow window);

  // Finds the first message at or after `offset`.
  Found<std::optional<MessagePlace>> message_from(std::string_view topic, std::int32_t queue_id,
                                                  QueueOffset offset);
  // Returns a lower bound of the store time of the message at `offset`, using only data in memory.
  std::optional<std::int64_t> estimate_store_ms(std::string_view topic, std::int32_t queue_id,
                                                QueueOffset offset);
  Found<std::optional<MessagePlace>> first_past(std::string_view topic, std::int32_t queue_id,
                                                const IsPast& is_past);
  Found<StoredRecord> record_at(LogPosition position);
  // Finds the newest record in [from, below) that the segment's key pages list under `hash`.
  Found<StoredRecord> last_with_key(const state::Segment& segment, std::int64_t hash,
                                    LogPosition from, LogPosition below);

  // The parts of one segment.
  template <class T>
  Found<std::shared_ptr<const T>> get(Piece piece) {
    auto content = cache_.find(piece);
    if (!content) return std::unexpected(std::move(piece));
    return std::shared_ptr<const T>(content, &std::get<T>(*content));
  }
  using QueuePointer = std::shared_ptr<const QueueBlocks>;
  Found<std::vector<QueuePointer>> queues_of(const state::Segment& segment, std::string_view topic);

 private:
  struct Located {
    const state::Segment* segment = nullptr;  // null if the offset is not offloaded
    QueuePointer queue{};
    std::span<const Block> blocks{};  // the queue's blocks, from the first that reaches the offset
  };
  std::span<const state::Segment> segments_of(std::string_view topic) const;
  Found<QueuePointer> queue_in(const state::Segment& segment, std::string_view topic,
                               std::int32_t queue_id);
  Found<QueuePointer> queue_numbered(const state::Segment& segment, const Root& root,
                                     std::int64_t number);
  Found<Located> locate(std::string_view topic, std::int32_t queue_id, QueueOffset offset);
  Found<std::optional<MessagePlace>> first_in(const state::Segment& segment, const Block& block,
                                              const std::function<bool(const MessagePlace&)>& fits);

  const state::StateMachine& state_;
  FetchCache& cache_;
  // By a hash of the queue: the start of the segment that locate() last found.
  std::vector<LogPosition> hints_;
};

}  // namespace gantry::tier

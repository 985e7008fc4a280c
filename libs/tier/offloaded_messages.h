// SPDX-License-Identifier: Apache-2.0
// Finds offloaded messages. Each call answers from the cache, or says which piece has to be fetched
// before it is repeated. Whether a message has expired is for the caller to check. Log shard only.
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
  std::shared_ptr<const Records> block;  // null: there is no such message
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

  // For a consumer: where to go on from `offset`, in blocks that may have one of the tags.
  struct Next {
    QueueOffset offset;   // nothing is wanted before it; INT64_MAX: nor in the rest of the history
    StoredRecord record;  // at that offset; none: ask again from there
    Piece piece{};        // of its block
  };
  Found<Next> next(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
                   std::int64_t tag_bits);
  // Fetches the blocks that next() will need from `offset` on, and the index pages that lead to
  // them. Returns the size of these blocks: 0 if an index page has to arrive first, or the cache is
  // full.
  std::size_t read_ahead(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
                         std::int64_t tag_bits, ReadWindow window);

  // The first message at or behind `offset`.
  Found<std::optional<MessagePlace>> message_from(std::string_view topic, std::int32_t queue_id,
                                                  QueueOffset offset);
  // A store time at or before that of the message at `offset`, from what is in memory.
  std::optional<std::int64_t> estimate_store_ms(std::string_view topic, std::int32_t queue_id,
                                                QueueOffset offset);
  Found<std::optional<MessagePlace>> first_past(std::string_view topic, std::int32_t queue_id,
                                                const IsPast& is_past);
  Found<StoredRecord> record_at(LogPosition position);
  // The newest one in [from, below) that the key pages of the segment list under `hash`.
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
    const state::Segment* segment = nullptr;  // null: the history ends before the offset
    QueuePointer queue{};
    std::span<const Block> blocks{};  // of the queue, from the first that reaches the offset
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
  // By a hash of the queue, where the segment begins in which locate() has last ended.
  std::vector<LogPosition> hints_;
};

}  // namespace gantry::tier

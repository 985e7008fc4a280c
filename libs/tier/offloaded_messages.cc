// SPDX-License-Identifier: Apache-2.0
#include "tier/offloaded_messages.h"

#include <algorithm>
#include <ranges>

#include "base/crc32.h"

namespace gantry::tier {
namespace {

constexpr std::size_t kBlocksAheadMax = 64, kSegmentsAheadMax = 32, kHints = 4096;

using QueueKey = std::pair<std::string_view, std::int64_t>;
QueueKey key_of_fence(const Fence& fence) { return {fence.topic, fence.key}; }
QueueKey key_of_queue(const QueueBlocks& queue) { return {queue.topic, queue.queue_id}; }

// Returns the last page that begins at or before `key`, or null if there is none.
const Fence* page_for(const std::vector<Fence>& fences, const auto& key, auto projection) {
  const auto behind = std::ranges::upper_bound(fences, key, {}, projection);
  return behind == fences.begin() ? nullptr : &*std::prev(behind);
}

}  // namespace

std::span<const state::Segment> OffloadedMessages::segments_of(std::string_view topic) const {
  // Earlier segments may list a deleted topic of the same name.
  return state_.tier().segments_from(state_.topics().retained_from(topic));
}

Found<OffloadedMessages::QueuePointer> OffloadedMessages::queue_in(const state::Segment& segment,
                                                                   std::string_view topic,
                                                                   std::int32_t queue_id) {
  const auto root = GANTRY_TRY(get<Root>(root_piece(segment)));
  const QueueKey key{topic, queue_id};
  const Fence* const fence = page_for(root->directory, key, key_of_fence);
  if (fence == nullptr) return nullptr;
  const auto page =
      GANTRY_TRY(get<DirectoryPage>(page_piece(segment, *fence, Piece::Kind::kDirectory)));
  const auto queue = std::ranges::lower_bound(page->queues, key, {}, key_of_queue);
  if (queue == page->queues.end() || key_of_queue(*queue) != key) return nullptr;
  return QueuePointer(page, &*queue);
}

Found<OffloadedMessages::QueuePointer> OffloadedMessages::queue_numbered(
    const state::Segment& segment, const Root& root, std::int64_t number) {
  const Fence* const fence = page_for(root.directory, number, &Fence::number);
  if (fence == nullptr) return nullptr;
  const auto page =
      GANTRY_TRY(get<DirectoryPage>(page_piece(segment, *fence, Piece::Kind::kDirectory)));
  const auto index = static_cast<std::size_t>(number - fence->number);
  return index < page->queues.size() ? QueuePointer(page, &page->queues[index]) : nullptr;
}

Found<std::vector<OffloadedMessages::QueuePointer>> OffloadedMessages::queues_of(
    const state::Segment& segment, std::string_view topic) {
  const auto root = GANTRY_TRY(get<Root>(root_piece(segment)));
  const std::vector<Fence>& fences = root->directory;
  const Fence* const first = page_for(fences, QueueKey{topic, 0}, key_of_fence);
  std::vector<QueuePointer> queues;
  for (const Fence& fence : std::span(fences).subspan(
           first == nullptr ? 0 : static_cast<std::size_t>(first - fences.data()))) {
    if (fence.topic > topic) break;
    const auto page =
        GANTRY_TRY(get<DirectoryPage>(page_piece(segment, fence, Piece::Kind::kDirectory)));
    for (const QueueBlocks& queue : page->queues) {
      if (queue.topic == topic) queues.emplace_back(page, &queue);
    }
  }
  return queues;
}

// An offset is in the first segment in which its queue ends after it.
Found<OffloadedMessages::Located> OffloadedMessages::locate(std::string_view topic,
                                                            std::int32_t queue_id,
                                                            QueueOffset offset) {
  Located found;
  hints_.resize(kHints);
  LogPosition& hint = hints_[(crc32(topic) + static_cast<std::uint32_t>(queue_id)) % kHints];
  // A replay continues in the same segment or the next. Trying these first avoids fetching the
  // index pages of distant segments.
  int guesses = 2;
  for (std::span<const state::Segment> rest = segments_of(topic); !rest.empty();) {
    const auto guess = static_cast<std::size_t>(
        std::ranges::lower_bound(rest, hint, {}, &state::Segment::from) - rest.begin());
    const bool is_guess = guesses-- > 0 && guess < rest.size();
    const std::size_t middle = is_guess ? guess : rest.size() / 2;
    auto queue = queue_in(rest[middle], topic, queue_id);
    if (!queue && is_guess) continue;
    if (!queue) return std::unexpected(std::move(queue).error());
    if (*queue == nullptr || (*queue)->end <= offset) {
      rest = rest.subspan(middle + 1);
      continue;
    }
    const std::vector<Block>& blocks = (*queue)->blocks;
    const auto block = std::ranges::partition_point(
        blocks, [&](const Block& b) { return b.last.offset < offset; });
    found = {&rest[middle], *queue, {block, blocks.end()}};
    if (!blocks.empty() && blocks.front().first.offset <= offset) break;
    rest = rest.first(middle);
  }
  if (found.segment != nullptr) hint = found.segment->from;
  return found;
}

Found<OffloadedMessages::Next> OffloadedMessages::next(std::string_view topic,
                                                       std::int32_t queue_id, QueueOffset offset,
                                                       std::int64_t tag_bits) {
  const auto at = GANTRY_TRY(locate(topic, queue_id, offset));
  if (at.segment == nullptr) return Next{QueueOffset(INT64_MAX), {}};
  auto wanted =
      at.blocks | std::views::filter([&](const Block& b) { return (b.tag_bits & tag_bits) != 0; });
  if (wanted.empty()) return Next{at.queue->end, {}};
  const Block& block = wanted.front();
  if (block.first.offset > offset) return Next{block.first.offset, {}};

  Piece piece = block_piece(*at.segment, block);
  const auto records = GANTRY_TRY(get<Records>(piece));
  const auto& entries = records->entries;
  const auto entry = std::ranges::partition_point(
      entries, [&](const Records::Entry& e) { return e.place.offset < offset; });
  if (entry == entries.end()) return Next{block.last.offset + 1, {}};
  return Next{entry->place.offset,
              {records, static_cast<std::size_t>(entry - entries.begin())},
              std::move(piece)};
}

std::size_t OffloadedMessages::read_ahead(std::string_view topic, std::int32_t queue_id,
                                          QueueOffset offset, std::int64_t tag_bits,
                                          ReadWindow window) {
  const auto at = locate(topic, queue_id, offset);
  if (!at) cache_.read_ahead(at.error());
  if (!at || at->segment == nullptr) return 0;
  window.blocks = std::min(window.blocks, kBlocksAheadMax);
  ReadWindow covered;
  QueuePointer queue = at->queue;
  for (const state::Segment& segment : state_.tier().segments_from(at->segment->from) |
                                           std::views::take(static_cast<std::ptrdiff_t>(
                                               std::min(2 * window.blocks, kSegmentsAheadMax)))) {
    // Until its directory arrives, a segment is assumed to be like the one before.
    const auto listed = queue_in(segment, topic, queue_id);
    if (!listed && !cache_.read_ahead(listed.error())) break;
    if (listed) queue = *listed;
    if (queue == nullptr) continue;
    for (const Block& block : &segment == at->segment ? at->blocks : std::span(queue->blocks)) {
      if ((block.tag_bits & tag_bits) == 0) continue;
      const Piece piece = block_piece(segment, block);
      if (covered.blocks == window.blocks || covered.bytes + piece.record_bytes > window.bytes ||
          (listed && !cache_.read_ahead(piece))) {
        return covered.bytes;
      }
      ++covered.blocks;
      covered.bytes += piece.record_bytes;
    }
  }
  return covered.bytes;
}

// Requires that the block's last message satisfies `fits`.
Found<std::optional<MessagePlace>> OffloadedMessages::first_in(
    const state::Segment& segment, const Block& block,
    const std::function<bool(const MessagePlace&)>& fits) {
  if (fits(block.first)) return block.first;
  const auto records = GANTRY_TRY(get<Records>(block_piece(segment, block)));
  const auto entry = std::ranges::find_if(records->entries, fits, &Records::Entry::place);
  return entry == records->entries.end() ? block.last : entry->place;
}

Found<std::optional<MessagePlace>> OffloadedMessages::message_from(std::string_view topic,
                                                                   std::int32_t queue_id,
                                                                   QueueOffset offset) {
  while (true) {
    const auto at = GANTRY_TRY(locate(topic, queue_id, offset));
    if (at.segment == nullptr) return std::nullopt;
    if (at.blocks.empty()) {
      offset = at.queue->end;
      continue;
    }
    const Block& block = at.blocks.front();
    if (block.last.offset == offset) return block.last;
    return first_in(*at.segment, block, [&](const MessagePlace& m) { return m.offset >= offset; });
  }
}

std::optional<std::int64_t> OffloadedMessages::estimate_store_ms(std::string_view topic,
                                                                 std::int32_t queue_id,
                                                                 QueueOffset offset) {
  if (const auto exact = message_from(topic, queue_id, offset); exact && *exact) {
    return (*exact)->store_ms;
  }
  if (const auto at = locate(topic, queue_id, offset); at && !at->blocks.empty()) {
    return at->blocks.front().first.store_ms;
  }
  const std::span<const state::Segment> segments = segments_of(topic);
  return segments.empty() ? std::nullopt : std::optional(segments.front().first_ms);
}

Found<std::optional<MessagePlace>> OffloadedMessages::first_past(std::string_view topic,
                                                                 std::int32_t queue_id,
                                                                 const IsPast& is_past) {
  const std::span<const state::Segment> segments = segments_of(topic);
  const auto segment = std::ranges::partition_point(
      segments, [&](const state::Segment& s) { return !is_past(s.to - 1, s.last_ms); });
  if (segment == segments.end()) return std::nullopt;
  const auto queue = GANTRY_TRY(queue_in(*segment, topic, queue_id));
  if (queue == nullptr) {  // the queue has no retained message up to this segment
    const state::TopicStart* const start = state_.topics().start(topic);
    return message_from(topic, queue_id,
                        start == nullptr ? QueueOffset(0) : start->offset(queue_id));
  }
  const auto fits = [&](const MessagePlace& m) { return is_past(m.position, m.store_ms); };
  const auto block = std::ranges::find_if(queue->blocks, fits, &Block::last);
  if (block == queue->blocks.end()) return message_from(topic, queue_id, queue->end);
  return first_in(*segment, *block, fits);
}

Found<StoredRecord> OffloadedMessages::record_at(LogPosition position) {
  const state::Segment* const segment = state_.tier().segment_at(position);
  if (segment == nullptr) return StoredRecord{};
  const auto root = GANTRY_TRY(get<Root>(root_piece(*segment)));
  const Fence* const fence = page_for(root->positions, position.v, &Fence::key);
  if (fence == nullptr) return StoredRecord{};
  const auto page = GANTRY_TRY(get<PairPage>(page_piece(*segment, *fence, Piece::Kind::kPairs)));
  const auto pair = std::ranges::lower_bound(page->pairs, position.v, {}, &Pair::key);
  if (pair == page->pairs.end() || pair->key != position.v) return StoredRecord{};

  const auto queue = GANTRY_TRY(queue_numbered(*segment, *root, pair->value));
  if (queue == nullptr) return StoredRecord{};
  const auto block = std::ranges::partition_point(
      queue->blocks, [&](const Block& b) { return b.last.position < position; });
  if (block == queue->blocks.end()) return StoredRecord{};
  const auto records = GANTRY_TRY(get<Records>(block_piece(*segment, *block)));
  const auto& entries = records->entries;
  const auto entry = std::ranges::partition_point(
      entries, [&](const Records::Entry& e) { return e.place.position < position; });
  if (entry == entries.end() || entry->place.position != position) return StoredRecord{};
  return StoredRecord{records, static_cast<std::size_t>(entry - entries.begin())};
}

Found<StoredRecord> OffloadedMessages::last_with_key(const state::Segment& segment,
                                                     std::int64_t hash, LogPosition from,
                                                     LogPosition below) {
  const auto root = GANTRY_TRY(get<Root>(root_piece(segment)));
  const std::vector<Fence>& fences = root->keys;
  for (auto fence = std::ranges::upper_bound(fences, hash, {}, &Fence::key);
       fence != fences.begin();) {
    const auto page = GANTRY_TRY(get<PairPage>(page_piece(segment, *--fence, Piece::Kind::kPairs)));
    const auto behind = std::ranges::lower_bound(page->pairs, Pair{hash, below.v});
    if (behind == page->pairs.begin()) {
      if (fence->key == hash) continue;
      break;
    }
    const Pair& last = *std::prev(behind);
    if (last.key != hash || last.value < from.v) break;
    return record_at(LogPosition(last.value));
  }
  return StoredRecord{};
}

}  // namespace gantry::tier

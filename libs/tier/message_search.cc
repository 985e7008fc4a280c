// SPDX-License-Identifier: Apache-2.0
#include "tier/message_search.h"

#include <algorithm>
#include <ranges>

#include "index/key_index_hash.h"
#include "protocol/properties.h"
#include "protocol/record.h"
#include "protocol/tags.h"

namespace gantry::tier {

bool MessageSearch::is_wanted(const MessagePlace& message, LogPosition retained_from) const {
  return message.position < query_.below && message.position >= retained_from &&
         message.store_ms >= query_.begin_ms && message.store_ms <= query_.end_ms;
}

Found<void> MessageSearch::advance(OffloadedMessages& offloaded) {
  const state::StateMachine& state = offloaded.state();
  if (state.topics().find(query_.topic) == nullptr) return {};
  for (const state::Segment& segment :
       state.tier().segments_from(state.topics().retained_from(query_.topic)) |
           std::views::reverse) {
    if (segment.from >= query_.below || segment.first_ms > query_.end_ms ||
        segment.last_ms < query_.begin_ms) {
      continue;
    }
    if (positions_.size() >= query_.max) break;
    is_cut_short_ = is_cut_short_ || segments_ == kSegmentsMax;
    if (is_cut_short_) break;
    GANTRY_TRY(query_.is_tag ? search_tags(offloaded, segment) : search_keys(offloaded, segment));
    ++segments_;
    query_.below = segment.from;
  }
  return {};
}

Found<void> MessageSearch::search_keys(OffloadedMessages& offloaded,
                                       const state::Segment& segment) {
  const std::int64_t hash = index::key_hash(query_.topic, query_.word);
  const LogPosition retained_from = offloaded.state().topics().retained_from(query_.topic);
  while (positions_.size() < query_.max) {
    const auto record =
        GANTRY_TRY(offloaded.last_with_key(segment, hash, retained_from, query_.below));
    if (!record.block) break;
    const MessagePlace& place = record.entry().place;
    if (is_wanted(place, retained_from) &&
        protocol::decode_record(record.bytes())->topic == query_.topic) {
      positions_.push_back(place.position);
    }
    query_.below = place.position;
  }
  return {};
}

Found<void> MessageSearch::search_tags(OffloadedMessages& offloaded,
                                       const state::Segment& segment) {
  const auto queues = GANTRY_TRY(offloaded.queues_of(segment, query_.topic));
  const LogPosition retained_from = offloaded.state().topics().retained_from(query_.topic);
  const std::int64_t bit = tag_bit(protocol::tags_code(query_.word));
  std::vector<const Block*> blocks;
  for (const OffloadedMessages::QueuePointer& queue : queues) {
    for (const Block& block : queue->blocks) {
      if ((block.tag_bits & bit) != 0 && block.last.position < blocks_below_ &&
          block.first.position < query_.below && block.last.position >= retained_from &&
          block.first.store_ms <= query_.end_ms && block.last.store_ms >= query_.begin_ms) {
        blocks.push_back(&block);
      }
    }
  }
  std::ranges::sort(blocks, std::greater(), [](const Block* b) { return b->last.position; });
  const std::size_t wanted = query_.max - positions_.size();
  for (const Block* const block : blocks) {
    if (candidates_.size() == wanted && block->last.position < candidates_.back()) break;
    is_cut_short_ = blocks_ == kBlocksMax;
    if (is_cut_short_) break;
    const auto records = GANTRY_TRY(offloaded.get<Records>(block_piece(segment, *block)));
    for (const Records::Entry& entry : records->entries) {
      const auto record = protocol::decode_record(records->record(entry));
      if (is_wanted(entry.place, retained_from) &&
          protocol::find_property(record->properties, protocol::property::kTags) == query_.word) {
        candidates_.push_back(entry.place.position);
      }
    }
    std::ranges::sort(candidates_, std::greater());
    candidates_.resize(std::min(candidates_.size(), wanted));
    blocks_below_ = block->last.position;
    ++blocks_;
  }
  positions_.insert(positions_.end(), candidates_.begin(), candidates_.end());
  candidates_.clear();
  return {};
}

}  // namespace gantry::tier

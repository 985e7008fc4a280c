// SPDX-License-Identifier: Apache-2.0
#include "tier/light_queue_search.h"

#include <algorithm>
#include <ranges>
#include <string>

#include "index/key_index_hash.h"
#include "protocol/light_queue.h"
#include "protocol/record.h"

namespace gantry::tier {

std::int64_t light_queue_key(std::string_view queue, QueueOffset offset) {
  return index::key_hash(queue, std::to_string(offset.v / 64));
}

Found<std::optional<state::LiteTopic::Place>> find_light_message(OffloadedMessages& offloaded,
                                                                 std::string_view queue,
                                                                 QueueOffset offset,
                                                                 LogPosition from,
                                                                 LogPosition& below) {
  const std::int64_t key = light_queue_key(queue, offset);
  for (const state::Segment& segment :
       offloaded.state().tier().segments_from(from) | std::views::reverse) {
    while (below > std::max(from, segment.from)) {
      const auto record = GANTRY_TRY(offloaded.last_with_key(segment, key, from, below));
      below = record.block ? record.entry().place.position : segment.from;
      if (!record.block) break;
      const auto entry =
          protocol::light_queue_entry(protocol::decode_record(record.bytes())->properties, queue);
      if (entry && entry->offset <= offset) return state::LiteTopic::Place{entry->offset, below};
    }
  }
  return std::nullopt;
}

}  // namespace gantry::tier

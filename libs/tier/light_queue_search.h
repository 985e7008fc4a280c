// SPDX-License-Identifier: Apache-2.0
// Finds offloaded messages of a light message queue when the record that links to them has been
// erased. Segments list these messages in their key pages. Log shard only.
#pragma once

#include <optional>
#include <string_view>

#include "tier/offloaded_messages.h"

namespace gantry::tier {

// Returns the search key, which the 64 offsets between two places of state::LiteTopic share.
std::int64_t light_queue_key(std::string_view queue, QueueOffset offset);

// Finds the newest message in [from, below) that has the key of `offset`. Lowers `below` past the
// searched range, so that a repeated call makes progress even if the cache has evicted those pages.
Found<std::optional<state::LiteTopic::Place>> find_light_message(OffloadedMessages& offloaded,
                                                                 std::string_view queue,
                                                                 QueueOffset offset,
                                                                 LogPosition from,
                                                                 LogPosition& below);

}  // namespace gantry::tier

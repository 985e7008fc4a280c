// SPDX-License-Identifier: Apache-2.0
// Finds offloaded messages of a light message queue when the record that links to them has been
// erased. Segments list these messages in their key pages. Log shard only.
#pragma once

#include <optional>
#include <string_view>

#include "tier/offloaded_messages.h"

namespace gantry::tier {

// The same for the 64 offsets between two places of state::LiteTopic.
std::int64_t light_queue_key(std::string_view queue, QueueOffset offset);

// The newest message in [from, below) that has the key of `offset`. It lowers `below` past what it
// has searched, so that a repeated call gets further although the cache has evicted those pages.
Found<std::optional<state::LiteTopic::Place>> find_light_message(OffloadedMessages& offloaded,
                                                                 std::string_view queue,
                                                                 QueueOffset offset,
                                                                 LogPosition from,
                                                                 LogPosition& below);

}  // namespace gantry::tier

// SPDX-License-Identifier: Apache-2.0
// Finds messages by key or position, in the format that consumers receive. Log shard only.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "index/key_index.h"
#include "tier/message_search.h"

namespace gantry::broker {

struct FoundMessages {
  std::string records;  // newest first, as many as fit into a response
  index::KeyIndexLast last{};
  bool is_cut_short = false;       // older offloaded messages were not searched
  std::optional<Error> failure{};  // a bucket error, which invalidates the other fields
};

// `done` runs later, unless the query is rejected. An empty `may_read` allows every message.
Verdict find_by_key(MessagingContext& context, const index::KeyQuery& query,
                    std::function<bool(const protocol::RecordView&)> may_read,
                    std::move_only_function<void(const FoundMessages&)> done);

// Passes the message at `position` to `done`. The result is empty if there is no such message.
void find_at(MessagingContext& context, LogPosition position,
             std::move_only_function<void(const FoundMessages&)> done);

// Reads the local matches at `positions`, followed by the matches of `query` in the bucket. `done`
// gets the records that `wanted` accepts, in order, as many as fit into a response.
void read_matches(MessagingContext& context, tier::MessageQuery query,
                  std::vector<LogPosition> positions,
                  std::function<bool(const protocol::RecordView&)> wanted,
                  std::move_only_function<void(FoundMessages)> done);

}  // namespace gantry::broker

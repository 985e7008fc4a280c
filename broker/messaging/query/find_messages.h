// SPDX-License-Identifier: Apache-2.0
// Messages by key and by position, as consumers would get them. Log shard only.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "index/key_index.h"

namespace gantry::broker {

struct FoundMessages {
  std::string records;  // newest first, as many as an answer may hold; empty: none
  index::KeyIndexLast last;
};

// `done` runs later, unless this returns why not.
std::optional<Refusal> find_by_key(MessagingContext& context, const index::KeyQuery& query,
                                   std::move_only_function<void(const FoundMessages&)> done);

// `done` gets the record, or nothing if there is none.
void find_at(MessagingContext& context, LogPosition position,
             std::move_only_function<void(const std::optional<std::string>&)> done);

// `done` gets the records at these positions that are `wanted`, in their order and as many as an
// answer may hold.
void read_messages(MessagingContext& context, std::vector<LogPosition> positions,
                   std::function<bool(const protocol::RecordView&)> wanted,
                   std::move_only_function<void(std::string records)> done);

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Serves the offset queries and commits of consumers. Log shard only.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string_view>

#include "broker/common/log_lookup.h"
#include "broker/common/refusal.h"
#include "broker/common/session_id.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/client/group_resolver.h"
#include "broker/messaging/context.h"
#include "broker/messaging/offset/stale_offsets.h"

namespace gantry::broker {

// Whether the first message of the queue is still near the end of the log: then a new group starts
// at 0 instead of where its consumeFromWhere says.
bool first_message_in_memory(MessagingContext& context, std::string_view topic,
                             std::int32_t queue_id);

enum class Committed : std::uint8_t {
  kStored,
  // The commit was ignored, because its offset predates an offset reset, a fork or the recreation
  // of the topic.
  kResetMeanwhile,
};

class ConsumerOffsets {
 public:
  ConsumerOffsets(MessagingContext& context, GroupResolver& groups, const ClientManager& clients,
                  StaleOffsets& stale_offsets)
      : context_(context), groups_(groups), clients_(clients), stale_offsets_(stale_offsets) {}

  // The offset at which the group continues. On kQueryNotFound, the client applies its
  // consumeFromWhere. `may_begin` allows choosing a start offset for a group that has stored none.
  // If the call leaves `lookup` waiting for data, discard the result and call again when the data
  // is ready.
  std::expected<QueueOffset, Refusal> find(LogLookup& lookup, const GroupQueue& queue,
                                           bool may_begin);
  // The first message stored after the group's first heartbeat for the topic. A group without an
  // offset begins there, so it misses nothing while its consumers start. Returns nullopt if the
  // group has sent no heartbeat, or does not begin with the latest messages.
  tier::Found<std::optional<QueueOffset>> begin_of_new_group(std::string_view group,
                                                             std::string_view topic,
                                                             std::int32_t queue_id) const;
  // Stores the group's offset. `one_way` means that the request gets no response. `is_reset` means
  // that an admin tool has just chosen the offset, so it is not checked for staleness.
  std::expected<Committed, Refusal> commit(const GroupQueue& queue, QueueOffset offset,
                                           std::string_view user, bool one_way,
                                           SessionId session = 0, bool is_reset = false);

 private:
  MessagingContext& context_;
  GroupResolver& groups_;
  const ClientManager& clients_;
  StaleOffsets& stale_offsets_;
};

}  // namespace gantry::broker

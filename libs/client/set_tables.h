// SPDX-License-Identifier: Apache-2.0
// The tables of one broker set, as read from its leader. The steps of joining and leaving base
// their decisions on them, and record their changes in them. The set may run Apache RocketMQ.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "client/broker.h"
#include "protocol/query_assignment.h"

namespace gantry::client {

using Names = std::set<std::string, std::less<>>;

struct SetTables {
  std::string name{};
  std::string leader{};  // its address
  // Without the system's topics. `group_topics` hold retries and dead letters.
  std::map<std::string, protocol::TopicConfig, std::less<>> topics{}, group_topics{};
  protocol::SubscriptionGroupTable groups{};
  protocol::MessageRequestModeTable modes{};
  // The offsets that are in the log. A subscription without a commit may have an empty entry.
  Broker::ConsumerOffsets offsets{};

  const protocol::TopicConfig* find_topic(std::string_view topic) const;
  // Whether the group consumes the topic's lite topics. It has no offsets in the topic's own
  // queues.
  bool is_bound(std::string_view group, std::string_view topic) const;
  // -1 if the group has none.
  std::int64_t offset_of(std::string_view topic, std::string_view group, std::int32_t queue) const;
};
using Sets = std::span<const SetTables* const>;

// Reads `topics` and `group_topics`.
Result<void> read_topics(Connections& connections, SetTables& set);
// Reads `groups` and `offsets`.
Result<void> read_groups(Connections& connections, SetTables& set);
Result<void> read_modes(Connections& connections, SetTables& set);

// The groups that have an entry in `offsets` for the topic on any of the sets. The offsets of a
// deleted group do not count, and neither does a group that is bound to the topic.
Names groups_of(Sets sets, const std::string& topic);

// The first and the next offset of each of the topic's queues, by queue id.
using QueueEnds = std::map<std::int32_t, protocol::TopicOffset>;
Result<QueueEnds> read_queue_ends(Connections& connections, const SetTables& set,
                                  const std::string& topic);

// Returns the attribute changes in the protocol's form: "+key=value,-key". Some attributes can be
// set only once, so unchanged ones are omitted. `known` is null for a new topic.
std::string attribute_changes(const protocol::TopicConfig* known,
                              const protocol::TopicConfig& wanted);

}  // namespace gantry::client

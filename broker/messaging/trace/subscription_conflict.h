// SPDX-License-Identifier: Apache-2.0
// Compares how the members of a group subscribe to one topic, and decides what a disagreement means
// for a message. Pure functions; a Faction refers to its ConsumerGroup.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/messaging/client/client_manager.h"

namespace gantry::broker {

// The members that have the same filter for the topic.
struct Faction {
  const protocol::TopicFilter* filter = nullptr;  // null: they do not subscribe to the topic
  std::set<std::string_view> client_ids{};        // never empty
  bool accepts = false;  // the caller sets whether the filter matches a message
};

// Returns one faction if the members agree. `with_former` adds the last member of the former
// variant.
std::vector<Faction> factions_of(const ConsumerGroup& group, std::string_view topic,
                                 bool with_former);
// Such as "a@1 and 2 more subscribes to 'paid'; b@1 does not subscribe".
std::string factions_text(std::span<const Faction> factions);

// How a group has dealt with a message.
struct Handling {
  enum class Step : std::uint8_t { kPending, kUnrecorded, kSkipped, kDelivered };

  Step step = Step::kPending;
  std::int64_t time_ms = 0;      // of a recorded step, or else the message's store time
  std::string_view client_id{};  // for kDelivered; empty if unknown
};

enum class Loss : std::uint8_t { kNone, kThreatened, kPossible, kCertain };
// `owns_queues`: each queue is assigned to one member, even if that member does not read the topic.
Loss loss_of(std::span<const Faction> factions, const Handling& handling, bool owns_queues);

}  // namespace gantry::broker

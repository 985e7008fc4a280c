// SPDX-License-Identifier: Apache-2.0
// What the entries of the replicated tables take in a member's memory, together with what the
// broker keeps for each of them elsewhere. The leader refuses changes that would exceed a table's
// share. Applying a command never looks at these numbers, so members may differ in their memory.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "access/policy.h"
#include "memory/memory_budget.h"
#include "protocol/query_assignment.h"
#include "protocol/subscription_group_config.h"
#include "protocol/topic_config.h"
#include "state/subscription_table.h"

namespace gantry::state {

// A consume queue. It is counted from the start, because a message for it cannot be refused.
inline constexpr std::size_t kQueueBytes = 512;
// A request mode with the longest names.
inline constexpr std::size_t kRequestModeBytes = 1280;

std::size_t footprint(const protocol::TopicConfig& topic);
std::size_t footprint(const protocol::SubscriptionGroupConfig& group);
std::size_t footprint(const protocol::SubscriptionData& subscription);
std::size_t footprint(const GroupSubscriptions& subscriptions);
std::size_t footprint(const access::Rule& rule);
std::size_t footprint(const access::User& user);
std::size_t footprint_of_ban(std::string_view group, std::string_view topic);

// What the tables may take, in bytes.
struct TableBudgets {
  std::size_t topics = memory::kUnlimited;
  std::size_t groups = memory::kUnlimited;
  std::size_t subscriptions = memory::kUnlimited;
  // For each of these: users with their rules, read bans, and request modes.
  std::size_t settings = memory::kUnlimited;
  // How many queues the store has a place for. They stay when their topic gets fewer.
  std::function<std::size_t()> stored_queues = [] { return std::size_t{0}; };
};

}  // namespace gantry::state

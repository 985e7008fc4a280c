// SPDX-License-Identifier: Apache-2.0
// Estimates the memory that each entry of the replicated tables uses, including the broker's data
// for it elsewhere. The leader rejects changes that would exceed a table's memory budget. Applying
// a command never uses these numbers, so members may have different amounts of memory.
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

// A consume queue. It counts from its creation, because a message for it cannot be rejected.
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

// The memory budgets of the tables, in bytes.
struct TableBudgets {
  std::size_t topics = memory::kUnlimited;
  std::size_t groups = memory::kUnlimited;
  std::size_t subscriptions = memory::kUnlimited;
  // Applies separately to users with their rules, to read bans, and to request modes.
  std::size_t settings = memory::kUnlimited;
  // The number of queues in the store. They remain when their topic's queue count is lowered.
  std::function<std::size_t()> stored_queues = [] { return std::size_t{0}; };
};

}  // namespace gantry::state

// SPDX-License-Identifier: Apache-2.0
// Collects information about consumer groups from all brokers.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/context.h"
#include "protocol/client_connection.h"
#include "protocol/consume_stats.h"
#include "protocol/message_queue.h"
#include "protocol/subscription_group_config.h"

namespace gantry::cli {

struct GroupInfo {
  protocol::SubscriptionGroupConfig config;  // from the first broker that knows the group
  std::vector<BrokerNode> brokers;           // masters that know it
};
using GroupMap = std::map<std::string, GroupInfo, std::less<>>;

std::expected<GroupMap, Failure> collect_groups(Context& context,
                                                const std::vector<BrokerNode>& masters);
std::expected<GroupInfo, Failure> find_group(Context& context, std::string_view group);
// Whether `group` is one of every broker's built-in groups.
bool is_system_group(std::string_view group);

struct GroupMembers {
  std::vector<protocol::ClientConnection> members;  // each client once
  std::map<std::string, protocol::SubscriptionData, std::less<>> subscriptions;
  std::optional<protocol::ConsumeType> type;
  std::optional<protocol::MessageModel> model;
};
std::expected<GroupMembers, Failure> collect_members(Context& context, const std::string& group,
                                                     const std::vector<BrokerNode>& masters);

std::string_view type_text(const GroupMembers& members);
std::string_view model_text(const GroupMembers& members);

// The member that owns a queue, and the time of its last pull (0 if it has not pulled yet).
struct QueueOwner {
  std::string client_id;
  std::int64_t last_pull_ms = 0;
};
// The owners as the members report them. `silent` counts the members that do not respond; together
// they delay the command by at most one request timeout.
struct QueueOwners {
  protocol::MessageQueueMap<QueueOwner> queues;
  std::size_t silent = 0;
};
QueueOwners collect_owners(Context& context, const std::string& group, const GroupMembers& members,
                           const std::vector<BrokerNode>& masters);

// Offsets of all queues of the group, or of one topic when it is not empty.
std::expected<protocol::ConsumeStats, Failure> collect_stats(
    Context& context, const std::string& group, const std::string& topic,
    const std::vector<BrokerNode>& masters);
std::int64_t total_lag(const protocol::ConsumeStats& stats);
std::int64_t total_offset_difference(const protocol::ConsumeStats& stats);
bool is_lag_estimated(const protocol::ConsumeStats& stats);

// Converts the attributes to the form of a request, which lists them as changes.
protocol::SubscriptionGroupConfig as_request(protocol::SubscriptionGroupConfig config);

// Returns the subject of a quota that has recently throttled the group on one of these brokers.
// Empty if there is none, or if no broker reports it.
std::string throttling_quota(Context& context, const std::string& group,
                             const std::vector<BrokerNode>& brokers);

}  // namespace gantry::cli

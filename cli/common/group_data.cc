// SPDX-License-Identifier: Apache-2.0
#include "cli/common/group_data.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>

#include "protocol/consumer_running_info.h"
#include "protocol/request_fields.h"
#include "protocol/request_headers.h"

namespace gantry::cli {

bool is_system_group(std::string_view group) {
  static constexpr std::array<std::string_view, 7> kNames = {
      "TOOLS_CONSUMER",  "FILTERSRV_CONSUMER",    "SELF_TEST_C_GROUP", "CID_ONS-HTTP-PROXY",
      "CID_ONSAPI_PULL", "CID_ONSAPI_PERMISSION", "CID_ONSAPI_OWNER"};
  return group.starts_with("CID_RMQ_SYS_") || std::ranges::find(kNames, group) != kNames.end();
}

std::expected<GroupMap, Failure> collect_groups(Context& context,
                                                const std::vector<BrokerNode>& masters) {
  GroupMap groups;
  for (const BrokerNode& node : masters) {
    auto configs = GANTRY_TRY(context.broker(node.address).groups());
    for (auto& [name, config] : configs) {
      GroupInfo& group = groups[name];
      if (group.brokers.empty()) group.config = std::move(config);
      group.brokers.push_back(node);
    }
  }
  return groups;
}

std::expected<GroupInfo, Failure> find_group(Context& context, std::string_view group) {
  const auto masters = GANTRY_TRY(context.masters());
  GroupInfo found;
  for (const BrokerNode& node : masters) {
    auto config = GANTRY_TRY(context.broker(node.address).find_group(group));
    if (!config) continue;
    if (found.brokers.empty()) found.config = std::move(*config);
    found.brokers.push_back(node);
  }
  if (found.brokers.empty()) return group_not_found(group);
  return found;
}

std::expected<GroupMembers, Failure> collect_members(Context& context, const std::string& group,
                                                     const std::vector<BrokerNode>& masters) {
  GroupMembers all;
  for (const BrokerNode& node : masters) {
    auto consumers = context.broker(node.address).consumers(group);
    if (!consumers) {
      if (consumers.error().code == ErrorCode::kNotFound) continue;  // no member is online there
      return fail(consumers.error());
    }
    all.type = consumers->consume_type;
    all.model = consumers->message_model;
    all.subscriptions.merge(consumers->subscription_table);
    // Each broker lists the same members. Within one list, an id at another address is another
    // member.
    std::map<std::string, std::set<std::string>> addresses;  // by id
    for (protocol::ClientConnection& member : consumers->connection_set) {
      std::set<std::string>& own = addresses[member.client_id];
      own.insert(member.client_addr);
      if (std::ranges::count(all.members, member.client_id,
                             &protocol::ClientConnection::client_id) < std::ssize(own))
        all.members.push_back(std::move(member));
    }
  }
  std::ranges::sort(all.members, {}, &protocol::ClientConnection::client_id);
  return all;
}

std::string_view type_text(const GroupMembers& members) {
  return members.type ? protocol::consume_type_name(*members.type) : std::string_view("-");
}

std::string_view model_text(const GroupMembers& members) {
  return members.model ? protocol::message_model_name(*members.model) : std::string_view("-");
}

QueueOwners collect_owners(Context& context, const std::string& group, const GroupMembers& members,
                           const std::vector<BrokerNode>& masters) {
  QueueOwners owners;
  if (members.model == protocol::MessageModel::kBroadcasting) return owners;  // no exclusive owners
  using Clock = std::chrono::steady_clock;
  auto patience = std::chrono::milliseconds(context.options.timeout_ms);
  for (const protocol::ClientConnection& member : members.members) {
    bool told = false;
    for (const BrokerNode& node : masters) {
      if (told || patience.count() <= 0) break;
      const auto asked = Clock::now();
      const auto info = context.broker(node.address).running_info(group, member.client_id);
      if (info) {
        told = true;
        for (const auto& [queue, held] : info->queues) {
          owners.queues[queue] = {member.client_id, held.last_pull_ms};
        }
      } else {
        patience -= std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - asked);
      }
    }
    if (!told) ++owners.silent;
  }
  return owners;
}

std::expected<protocol::ConsumeStats, Failure> collect_stats(
    Context& context, const std::string& group, const std::string& topic,
    const std::vector<BrokerNode>& masters) {
  protocol::ConsumeStats all;
  for (const BrokerNode& node : masters) {
    auto stats = context.broker(node.address).consume_stats(group, topic);
    if (!stats) {
      // The broker has no such group or topic.
      if (stats.error().code == ErrorCode::kNotFound) continue;
      return fail(stats.error());
    }
    all.offset_table.merge(stats->offset_table);
    all.consume_tps += stats->consume_tps;
    if (stats->broadcasts.value_or(false)) all.broadcasts = true;
  }
  return all;
}

std::int64_t total_lag(const protocol::ConsumeStats& stats) {
  std::int64_t total = 0;
  for (const auto& [queue, offsets] : stats.offset_table) total += offsets.lag();
  return total;
}

std::int64_t total_offset_difference(const protocol::ConsumeStats& stats) {
  std::int64_t total = 0;
  for (const auto& [queue, offsets] : stats.offset_table) total += offsets.offset_difference();
  return total;
}

bool is_lag_estimated(const protocol::ConsumeStats& stats) {
  return std::ranges::any_of(stats.offset_table, [](const auto& entry) {
    return entry.second.is_estimate.value_or(false);
  });
}

protocol::SubscriptionGroupConfig as_request(protocol::SubscriptionGroupConfig config) {
  for (const auto& [key, value] : std::exchange(config.attributes, {})) {
    config.attributes["+" + key] = value;
  }
  return config;
}

std::string throttling_quota(Context& context, const std::string& group,
                             const std::vector<BrokerNode>& brokers) {
  for (const BrokerNode& node : brokers) {
    std::string subject = context.broker(node.address).throttling_of(group).value_or("");
    if (!subject.empty()) return subject;
  }
  return {};
}

}  // namespace gantry::cli

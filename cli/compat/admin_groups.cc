// SPDX-License-Identifier: Apache-2.0
// The mqadmin commands that describe consumer groups.
#include <fmt/core.h>

#include <algorithm>

#include "cli/common/group_data.h"
#include "cli/compat/admin_commands.h"
#include "protocol/body_fields.h"
#include "protocol/version.h"

namespace gantry::cli {
namespace {

Outcome print_all_groups(Context& context, const std::vector<BrokerNode>& masters) {
  const auto groups = GANTRY_TRY(collect_groups(context, masters));
  constexpr const char* kColumns = "{:<64}  {:<6}  {:<24} {:<5}  {:<14}  {:<7}  {}";
  print_line(context, kColumns, "#Group", "#Count", "#Version", "#Type", "#Model", "#TPS",
             "#Diff Total");
  for (const auto& [name, group] : groups) {
    if (is_system_group(name)) continue;
    const auto stats = GANTRY_TRY(collect_stats(context, name, "", group.brokers));
    const auto online = GANTRY_TRY(collect_members(context, name, group.brokers));
    std::string version = "OFFLINE", type;
    if (!online.members.empty()) {
      version = protocol::version_name(
          std::ranges::min(online.members, {}, &protocol::ClientConnection::version).version);
      type = online.type == protocol::ConsumeType::kActively ? "PULL" : "PUSH";
    }
    print_line(context, kColumns, name, online.members.size(), version, type,
               online.type == protocol::ConsumeType::kPassively ? model_text(online) : "",
               static_cast<std::int64_t>(stats.consume_tps), total_offset_difference(stats));
  }
  return {};
}

void print_progress(Context& context, const protocol::ConsumeStats& stats) {
  constexpr const char* kColumns = "{:<64}  {:<32}  {:<4}  {:<20}  {:<20}  {:<20} {:<20} {}";
  print_line(context, kColumns, "#Topic", "#Broker Name", "#QID", "#Broker Offset",
             "#Consumer Offset", "#Diff", "#Inflight", "#LastTime");
  std::int64_t all_in_flight = 0;
  for (const auto& [queue, offsets] : stats.offset_table) {
    const std::int64_t in_flight = offsets.pull_offset - offsets.consumer_offset;
    all_in_flight += in_flight;
    const std::string time =
        offsets.last_timestamp_ms > 0 ? format_time(offsets.last_timestamp_ms) : "N/A";
    print_line(context, kColumns, queue.topic, queue.broker_name, queue.queue_id,
               offsets.broker_offset, offsets.consumer_offset, offsets.offset_difference(),
               in_flight, time.substr(0, time.find('.')));
  }
  print_line(context, "");
  print_line(context, "Consume TPS: {:.2f}", stats.consume_tps);
  print_line(context, "Consume Diff Total: {}", total_offset_difference(stats));
  print_line(context, "Consume Inflight Total: {}", all_in_flight);
}

}  // namespace

Outcome admin_consumer_progress(Context& context, AdminFlags& flags) {
  const auto group = flags.take("-g", "--groupName");
  const std::string topic = group ? flags.take("-t", "--topicName").value_or("") : "";
  const std::string cluster = flags.take("-c", "--cluster").value_or("");
  GANTRY_TRY(flags.check());
  const auto masters = GANTRY_TRY(context.masters({.cluster = cluster, .broker = {}}));
  if (!group) return print_all_groups(context, masters);
  GANTRY_TRY(find_group(context, *group));
  const auto stats = GANTRY_TRY(collect_stats(context, *group, topic, masters));
  print_progress(context, stats);
  return {};
}

Outcome admin_consumer_connection(Context& context, AdminFlags& flags) {
  const std::string group = flags.require("-g", "--consumerGroup");
  const auto address = flags.take("-b", "--brokerAddr");
  GANTRY_TRY(flags.check());
  const auto masters = GANTRY_TRY(address ? only_broker(*address) : context.masters());
  for (const BrokerNode& node : masters) {
    const auto online = context.broker(node.address).consumers(group);
    if (!online && online.error().code == ErrorCode::kNotFound) continue;
    if (!online) return fail(online.error());
    constexpr const char* kColumns = "{:<36} {:<22} {:<10} {}";
    print_line(context, kColumns, "#ClientId", "#ClientAddr", "#Language", "#Version");
    for (const protocol::ClientConnection& member : online->connection_set)
      print_line(context, kColumns, member.client_id, member.client_addr,
                 language_name(member.language), protocol::version_name(member.version));
    context.env.out << "\nBelow is subscription:\n";
    print_line(context, "{:<20} {}", "#Topic", "#SubExpression");
    for (const auto& [topic, subscription] : online->subscription_table)
      print_line(context, "{:<20} {}", topic, subscription.sub_string);
    print_line(context, "");
    print_line(context, "ConsumeType: {}", consume_type_name(online->consume_type));
    print_line(context, "MessageModel: {}", message_model_name(online->message_model));
    print_line(
        context, "ConsumeFromWhere: {}",
        protocol::kConsumeFromWhereNames[static_cast<std::size_t>(online->consume_from_where)]);
    return {};
  }
  return fail(ExitCode::kNotFound, Cause::kNotFound,
              "CODE: 206  DESC: the consumer group[" + group + "] not online");
}

Outcome admin_consumer_config(Context& context, AdminFlags& flags) {
  const std::string name = flags.require("-g", "--groupName");
  GANTRY_TRY(flags.check());
  const auto known = GANTRY_TRY(find_group(context, name));
  for (const BrokerNode& node : known.brokers) {
    const auto groups = GANTRY_TRY(context.broker(node.address).groups());
    if (!groups.contains(name)) continue;
    const protocol::SubscriptionGroupConfig& group = groups.at(name);
    print_line(context,
               "============================={}:{}=============================", node.cluster,
               node.name);
    const auto field = [&](const char* key, const auto& value) {
      print_line(context, "{:<40}=  {}", key, value);
    };
    field("groupName", group.group_name);
    field("consumeEnable", group.consume_enable);
    field("consumeFromMinEnable", group.consume_from_min_enable);
    field("consumeBroadcastEnable", group.consume_broadcast_enable);
    field("consumeMessageOrderly", group.consume_message_orderly);
    field("retryQueueNums", group.retry_queue_nums);
    field("retryMaxTimes", group.retry_max_times);
    field("brokerId", group.broker_id);
    field("whichBrokerWhenConsumeSlowly", group.which_broker_when_consume_slowly);
    field("notifyConsumerIdsChangedEnable", group.notify_consumer_ids_changed_enable);
    field("groupSysFlag", group.group_sys_flag);
    field("consumeTimeoutMinute", group.consume_timeout_minute);
    std::string attributes;
    for (const auto& [key, value] : group.attributes)
      attributes += fmt::format("{}{}={}", attributes.empty() ? "" : ", ", key, value);
    field("attributes", '{' + attributes + '}');
  }
  return {};
}

}  // namespace gantry::cli

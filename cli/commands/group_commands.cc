// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include "cli/commands/commands.h"
#include "cli/commands/group_description.h"
#include "cli/commands/reset_offset.h"
#include "cli/common/command_line.h"
#include "cli/common/confirm.h"
#include "cli/common/group_data.h"
#include "cli/common/json_output.h"
#include "cli/common/refusal.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "protocol/command.h"

namespace gantry::cli {
namespace {

// --- list ---

Outcome list_groups(Context& context, bool all, const BrokerFilter& filter) {
  const auto masters = GANTRY_TRY(context.masters(filter));
  auto groups = collect_groups(context, masters);
  if (!groups) return fail_for_cluster(groups.error());
  const std::size_t found = groups->size();
  if (!all) std::erase_if(*groups, [](const auto& entry) { return is_system_group(entry.first); });
  Json list = Json::array();
  Table table({{"GROUP"},
               {"MEMBERS", Align::kRight},
               {"LAG", Align::kRight},
               {"TPS", Align::kRight},
               {"MODEL"},
               {"BROKERS", Align::kRight}});
  for (const auto& [name, group] : *groups) {
    const auto members = GANTRY_TRY(collect_members(context, name, group.brokers));
    const auto stats = GANTRY_TRY(collect_stats(context, name, "", group.brokers));
    list.push_back({{"group", name},
                    {"members", members.members.size()},
                    {"lag", total_lag(stats)},
                    {"offsetDifference", total_offset_difference(stats)},
                    {"lagEstimated", is_lag_estimated(stats)},
                    {"tps", stats.consume_tps},
                    {"model", model_text(members)},
                    {"consumeType", type_text(members)},
                    {"system", is_system_group(name)},
                    {"brokers", group.brokers.size()}});
    table.add({name, std::to_string(members.members.size()), std::to_string(total_lag(stats)),
               fmt::format("{:.1f}", stats.consume_tps), std::string(model_text(members)),
               std::to_string(group.brokers.size())});
  }
  if (context.options.json) {
    print_json(context, {{"groups", list}});
    return {};
  }
  context.env.out << table.text();
  if (const std::size_t hidden = found - groups->size(); hidden > 0) {
    context.env.out << fmt::format("\n{} system group{} not shown (--all shows all).\n", hidden,
                                   hidden == 1 ? "" : "s");
  }
  return {};
}

// --- lag ---

Outcome show_lag(Context& context, const std::string& name, const std::string& topic) {
  const auto group = GANTRY_TRY(find_group(context, name));
  if (!topic.empty()) GANTRY_TRY(context.route(topic));
  const auto stats = GANTRY_TRY(collect_stats(context, name, topic, group.brokers));
  const std::string quota = throttling_quota(context, name, group.brokers);
  if (context.options.json) {
    Json queues = Json::array();
    for (const auto& [queue, offsets] : stats.offset_table) {
      queues.push_back({{"topic", queue.topic},
                        {"broker", queue.broker_name},
                        {"queue", queue.queue_id},
                        {"brokerOffset", offsets.broker_offset},
                        {"consumerOffset", offsets.consumer_offset},
                        {"pullOffset", offsets.pull_offset},
                        {"lag", offsets.lag()},
                        {"offsetDifference", offsets.offset_difference()},
                        {"lastConsumedMs", offsets.last_timestamp_ms}});
    }
    print_json(context, {{"group", name},
                         {"lag", total_lag(stats)},
                         {"offsetDifference", total_offset_difference(stats)},
                         {"lagEstimated", is_lag_estimated(stats)},
                         {"tps", stats.consume_tps},
                         {"throttledBy", quota.empty() ? Json() : Json(quota)},
                         {"queues", queues}});
    return {};
  }
  Table table({{"TOPIC"},
               {"BROKER"},
               {"QUEUE", Align::kRight},
               {"BROKER OFFSET", Align::kRight},
               {"CONSUMER OFFSET", Align::kRight},
               {"LAG", Align::kRight},
               {"OFFSET DIFF", Align::kRight},
               {"LAST CONSUMED"}});
  for (const auto& [queue, offsets] : stats.offset_table) {
    table.add({queue.topic, queue.broker_name, std::to_string(queue.queue_id),
               std::to_string(offsets.broker_offset), std::to_string(offsets.consumer_offset),
               std::to_string(offsets.lag()), std::to_string(offsets.offset_difference()),
               format_time(offsets.last_timestamp_ms)});
  }
  if (table.rows() == 0) {
    context.env.out << fmt::format("Group {} has no offsets{}{}.\n", name,
                                   topic.empty() ? "" : " for topic ", topic);
    return {};
  }
  context.env.out << table.text()
                  << fmt::format("\nLag {}{}, consumed per second {:.1f}, offset difference {}\n",
                                 format_count(total_lag(stats)),
                                 is_lag_estimated(stats) ? " (estimated)" : "", stats.consume_tps,
                                 format_count(total_offset_difference(stats)));
  if (stats.broadcasts.value_or(false)) {
    context.env.out << "The group broadcasts, so only its consumers know their progress.\n";
  }
  if (!quota.empty()) {
    context.env.out << fmt::format(
        "The group is limited by the quota of {}, so more consumers will not help.\n",
        printable(quota));
  }
  return {};
}

// --- delete ---

Outcome delete_group(Context& context, const std::string& name, bool yes) {
  const auto group = GANTRY_TRY(find_group(context, name));
  const auto members = GANTRY_TRY(collect_members(context, name, group.brokers));
  if (const std::size_t online = members.members.size(); online > 0) {
    return fail(
        ExitCode::kFailed, Cause::kGroupInUse,
        fmt::format("group {} has {} member{} online", name, online, online == 1 ? "" : "s"),
        "Stop its consumers first: an online consumer recreates the group.");
  }
  GANTRY_TRY(confirm(context, yes,
                     fmt::format("Delete group {} with its offsets and retry messages?", name)));
  for (const BrokerNode& node : group.brokers) {
    GANTRY_TRY(context.broker(node.address).delete_group(name));
  }
  if (context.options.json) {
    print_json(context, {{"group", name}, {"deleted", true}});
  } else {
    context.env.out << fmt::format("Group {} is deleted.\n", name);
  }
  return {};
}

void add_delete(Command family, Context& context) {
  auto group = std::make_shared<std::string>();
  auto yes = std::make_shared<bool>(false);
  Command command =
      add_command(family, context, "delete", "Delete a consumer group that has no consumers online",
                  "  gantry group delete billing\n"
                  "  gantry group delete billing --yes      without confirmation\n",
                  [&context, group, yes] { return delete_group(context, *group, *yes); });
  command.add_option("group", *group, "Name of the consumer group").required().type_name("GROUP");
  command.add_flag("-y,--yes", *yes, "Skip the confirmation prompt");
}

void add_reset(Command family, Context& context) {
  auto options = std::make_shared<ResetOptions>();
  Command command = add_command(
      family, context, "reset-offset", "Reset a consumer group's offsets",
      "  gantry group reset-offset billing --topic orders --to earliest\n"
      "  gantry group reset-offset billing --topic orders --to '15m ago' --dry-run\n"
      "  gantry group reset-offset billing --topic orders --to offset:1200 --queue broker-a:3\n",
      [&context, options] { return reset_offset(context, *options); });
  command.add_option("group", options->group, "Name of the consumer group")
      .required()
      .type_name("GROUP");
  command.add_option("-t,--topic", options->topic, "Name of the topic")
      .required()
      .type_name("TOPIC");
  command
      .add_option("--to", options->to,
                  "earliest, latest, a time ('2024-05-01 10:00:00', '15m ago'), or offset:N")
      .required()
      .type_name("PLACE");
  command.add_option("-q,--queue", options->queue, "Only this queue, BROKER:ID").type_name("QUEUE");
  command.add_flag("--dry-run", options->dry_run, "Show the changes without applying them");
  command.add_flag("-y,--yes", options->yes, "Skip the confirmation prompt");
}

}  // namespace

void add_group_commands(Command app, Context& context) {
  Command family = add_family(app, "group", "Manage consumer groups and their offsets");
  add_group_create_command(family, context);

  auto all = std::make_shared<bool>(false);
  auto filter = std::make_shared<BrokerFilter>();
  Command list =
      add_command(family, context, "list", "List consumer groups with their members and lag",
                  "  gantry group list\n"
                  "  gantry group list --json | jq '.groups[] | select(.lag > 1000)'\n",
                  [&context, all, filter] { return list_groups(context, *all, *filter); });
  list.add_flag("-a,--all", *all, "Include system groups");
  add_broker_filter(list, *filter);

  auto described = std::make_shared<std::string>();
  Command describe =
      add_command(family, context, "describe", "Show a group's members, subscriptions and settings",
                  "  gantry group describe billing\n",
                  [&context, described] { return describe_group(context, *described); });
  describe.add_option("group", *described, "Name of the consumer group")
      .required()
      .type_name("GROUP");

  auto group = std::make_shared<std::string>();
  auto topic = std::make_shared<std::string>();
  Command lag = add_command(family, context, "lag", "Show a group's consumer lag per queue",
                            "  gantry group lag billing\n"
                            "  gantry group lag billing --topic orders --json | jq .lag\n",
                            [&context, group, topic] { return show_lag(context, *group, *topic); });
  lag.add_option("group", *group, "Name of the consumer group").required().type_name("GROUP");
  lag.add_option("-t,--topic", *topic, "Only this topic").type_name("TOPIC");

  add_reset(family, context);
  add_group_pop_command(family, context);
  add_delete(family, context);
}

}  // namespace gantry::cli

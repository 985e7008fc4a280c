// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include "cli/commands/commands.h"
#include "cli/commands/topic_place_command.h"
#include "cli/common/command_line.h"
#include "cli/common/confirm.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "cli/common/topic_data.h"
#include "cli/common/wait.h"
#include "client/topic_queues.h"

namespace gantry::cli {
namespace {

using protocol::TopicConfig;

Json attributes_json(const TopicConfig& config) {
  Json json = Json::object();
  for (const auto& [name, value] : config.attributes) json[name] = value;
  return json;
}

// --- list ---

Json listed_json(const TopicMap& topics) {
  Json list = Json::array();
  for (const auto& [name, topic] : topics) {
    Json brokers = Json::array();
    for (const auto& [broker, config] : topic.brokers) {
      brokers.push_back({{"broker", broker},
                         {"readQueues", config.read_queue_nums},
                         {"writeQueues", config.write_queue_nums},
                         {"permission", format_permission(config.perm)}});
    }
    list.push_back({{"topic", name},
                    {"type", topic_attribute(topic.config, kMessageType, "NORMAL")},
                    {"attributes", attributes_json(topic.config)},
                    {"system", topic.system},
                    {"brokers", brokers}});
  }
  return list;
}

Outcome list_topics(Context& context, bool all, const BrokerFilter& filter) {
  const auto masters = GANTRY_TRY(context.masters(filter));
  auto topics = GANTRY_TRY(collect_topics(context, masters));
  const std::size_t found = topics.size();
  if (!all) keep_own_topics(topics);
  if (context.options.json) {
    print_json(context, {{"topics", listed_json(topics)}});
    return {};
  }
  Table table({{"TOPIC"},
               {"TYPE"},
               {"PERM"},
               {"WRITE QUEUES", Align::kRight},
               {"READ QUEUES", Align::kRight},
               {"BROKERS"}});
  for (const auto& [name, topic] : topics) {
    std::string brokers;
    int reads = 0;
    int writes = 0;
    for (const auto& [broker, config] : topic.brokers) {
      if (!brokers.empty()) brokers += ", ";
      const protocol::Placement state = placement_of(config);
      const bool is_open = state == protocol::Placement::kOpen;
      brokers += is_open ? broker : fmt::format("{} ({})", broker, to_string(state));
      if (state != protocol::Placement::kRetired) reads += config.read_queue_nums;
      if (is_open) writes += config.write_queue_nums;
    }
    table.add({name, topic_attribute(topic.config, kMessageType, "NORMAL"),
               format_permission(topic.config.perm), std::to_string(writes), std::to_string(reads),
               brokers});
  }
  context.env.out << table.text();
  if (const std::size_t hidden = found - topics.size(); hidden > 0) {
    context.env.out << fmt::format(
        "\n{} system, retry or dead-letter topic{} not shown (--all shows all).\n", hidden,
        hidden == 1 ? "" : "s");
  }
  return {};
}

void add_list(Command family, Context& context) {
  auto all = std::make_shared<bool>(false);
  auto filter = std::make_shared<BrokerFilter>();
  Command command =
      add_command(family, context, "list", "List the topics",
                  "  gantry topic list\n"
                  "  gantry topic list --all --json | jq -r '.topics[].topic'\n",
                  [&context, all, filter] { return list_topics(context, *all, *filter); });
  command.add_flag("-a,--all", *all, "Include system, retry and dead-letter topics");
  add_broker_filter(command, *filter);
}

// --- describe ---

struct DescribedTopic {
  std::vector<std::pair<BrokerNode, TopicConfig>> configs;
  protocol::TopicStatsTable stats;
  std::set<std::string, std::less<>> groups;
  std::vector<client::PlacedPart> placement;  // empty if all sets are open
};

std::expected<DescribedTopic, Failure> describe_topic(Context& context, const std::string& topic) {
  const auto route = GANTRY_TRY(context.route(topic));
  DescribedTopic described;
  for (const protocol::BrokerData& data : route.broker_datas) {
    const auto address = client::any_address(data);
    if (!address) continue;
    client::Broker broker = context.broker(*address);
    auto config = GANTRY_TRY(broker.topic_config(topic));
    const std::int64_t id = data.broker_addrs.begin()->first;
    described.configs.push_back(
        {BrokerNode{data.cluster, data.broker_name, id, *address}, std::move(config)});
    auto stats = GANTRY_TRY(broker.topic_stats(topic));
    described.stats.offset_table.merge(stats.offset_table);
    described.stats.topic_put_tps += stats.topic_put_tps;
    auto groups = GANTRY_TRY(broker.groups_of_topic(topic));
    described.groups.insert(groups.begin(), groups.end());
  }
  for (const auto& [node, config] : described.configs) {
    const auto routed =
        std::ranges::find(route.queue_datas, node.name, &protocol::QueueData::broker_name);
    if (routed != route.queue_datas.end() &&
        (config.perm & ~routed->perm & protocol::kPermWrite) != 0) {
      context.warn(fmt::format(
          "the route to {} is not writable: see brokerPermission, and mqadmin addWritePerm",
          node.name));
    }
  }
  const auto is_open = [](const auto& set) {
    return placement_of(set.second) == protocol::Placement::kOpen;
  };
  if (std::ranges::all_of(described.configs, is_open)) return described;
  auto placement = read_placement(context, topic);
  if (!placement) context.warn("its move cannot be examined: " + placement.error().message);
  if (placement) described.placement = *std::move(placement);
  return described;
}

Json described_json(const std::string& topic, const DescribedTopic& described) {
  Json brokers = Json::array();
  for (const auto& [node, config] : described.configs) {
    brokers.push_back({{"broker", node.name},
                       {"cluster", node.cluster},
                       {"address", node.address},
                       {"readQueues", config.read_queue_nums},
                       {"writeQueues", config.write_queue_nums},
                       {"permission", format_permission(config.perm)},
                       {"order", config.order},
                       {"attributes", attributes_json(config)}});
  }
  Json queues = Json::array();
  std::int64_t messages = 0;
  for (const auto& [queue, offset] : described.stats.offset_table) {
    messages += offset.max_offset - offset.min_offset;
    queues.push_back({{"broker", queue.broker_name},
                      {"queue", queue.queue_id},
                      {"minOffset", offset.min_offset},
                      {"maxOffset", offset.max_offset},
                      {"lastStoredMs", offset.last_update_timestamp_ms}});
  }
  return {{"topic", topic},
          {"messages", messages},
          {"putTps", described.stats.topic_put_tps},
          {"groups", described.groups},
          {"brokers", brokers},
          {"placement", placement_json(described.placement)},
          {"queues", queues}};
}

std::string joined(const std::set<std::string, std::less<>>& names) {
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
  return text.empty() ? "none" : text;
}

Outcome show_topic(Context& context, const std::string& topic) {
  const auto described = GANTRY_TRY(describe_topic(context, topic));
  if (context.options.json) {
    print_json(context, described_json(topic, described));
    return {};
  }
  Table table({{"BROKER"},
               {"QUEUE", Align::kRight},
               {"MIN OFFSET", Align::kRight},
               {"MAX OFFSET", Align::kRight},
               {"MESSAGES", Align::kRight},
               {"LAST STORED"}});
  std::int64_t messages = 0;
  for (const auto& [queue, offset] : described.stats.offset_table) {
    messages += offset.max_offset - offset.min_offset;
    table.add({queue.broker_name, std::to_string(queue.queue_id), std::to_string(offset.min_offset),
               std::to_string(offset.max_offset),
               std::to_string(offset.max_offset - offset.min_offset),
               format_time(offset.last_update_timestamp_ms)});
  }
  Fields fields;
  fields.add("Topic", topic);
  fields.add("Messages", format_count(messages));
  fields.add("Stored per second", fmt::format("{:.1f}", described.stats.topic_put_tps));
  fields.add("Groups", joined(described.groups));
  for (const auto& [node, config] : described.configs) {
    fields.add("On " + node.name, describe_settings(config));
  }
  context.env.out << fields.text() << '\n';
  if (!described.placement.empty()) context.env.out << placement_text(described.placement) << '\n';
  context.env.out << table.text();
  return {};
}

// --- delete ---

struct DeleteOptions {
  std::string topic;
  std::string cluster;
  bool yes = false;
};

Outcome delete_topic(Context& context, const DeleteOptions& options) {
  GANTRY_TRY(context.route(options.topic));
  GANTRY_TRY(confirm(context, options.yes,
                     fmt::format("Delete topic {} with all its messages?", options.topic)));
  const auto masters = GANTRY_TRY(context.masters({options.cluster, {}}));
  for (const BrokerNode& node : masters) {
    GANTRY_TRY(context.broker(node.address).delete_topic(options.topic));
  }
  const auto names = context.name_server();
  // A NameServer that does not know this user rejects this until the brokers withdraw the route.
  Result<void> unrouted;
  wait_until(context.env.stop, std::chrono::seconds(5), std::chrono::milliseconds(50), [&] {
    unrouted = (*names)->delete_topic(options.topic, options.cluster);
    return unrouted || unrouted.error().code != ErrorCode::kInvalidArgument;
  });
  if (!unrouted) return fail(unrouted.error());
  if (context.options.json) {
    print_json(context, {{"topic", options.topic}, {"deleted", true}});
  } else {
    context.env.out << fmt::format("Topic {} is deleted.\n", options.topic);
  }
  return {};
}

Outcome purge_topic(Context& context, const DeleteOptions& options) {
  const auto masters = GANTRY_TRY(context.masters_of(options.topic));
  GANTRY_TRY(confirm(context, options.yes,
                     fmt::format("Delete all messages of topic {}?", options.topic)));
  for (const BrokerNode& node : masters) {
    GANTRY_TRY(context.broker(node.address).purge_topic(options.topic));
  }
  if (context.options.json) {
    print_json(context, {{"topic", options.topic}, {"purged", true}});
  } else {
    context.env.out << fmt::format("Topic {} is purged.\n", options.topic);
  }
  return {};
}

}  // namespace

void add_topic_commands(Command app, Context& context) {
  Command family =
      add_family(app, "topic", "Create, update, place, list, describe, purge and delete topics");
  add_topic_settings_commands(family, context);
  add_topic_place_command(family, context);
  add_list(family, context);

  auto topic = std::make_shared<std::string>();
  Command describe =
      add_command(family, context, "describe", "Show a topic's queues, offsets and groups",
                  "  gantry topic describe orders\n"
                  "  gantry topic describe orders --json | jq .messages\n",
                  [&context, topic] { return show_topic(context, *topic); });
  describe.add_option("topic", *topic, "Name of the topic").required().type_name("TOPIC");

  auto options = std::make_shared<DeleteOptions>();
  Command remove = add_command(family, context, "delete", "Delete a topic and its messages",
                               "  gantry topic delete orders\n"
                               "  gantry topic delete orders --yes      without confirmation\n",
                               [&context, options] { return delete_topic(context, *options); });
  remove.add_option("topic", options->topic, "Name of the topic").required().type_name("TOPIC");
  remove.add_option("--cluster", options->cluster, "Only in this cluster").type_name("NAME");
  remove.add_flag("-y,--yes", options->yes, "Skip the confirmation prompt");

  Command purge =
      add_command(family, context, "purge", "Delete a topic's messages, and keep the topic",
                  "  gantry topic purge orders\n",
                  [&context, options] { return purge_topic(context, *options); });
  purge.add_option("topic", options->topic, "Name of the topic").required().type_name("TOPIC");
  purge.add_flag("-y,--yes", options->yes, "Skip the confirmation prompt");
}

}  // namespace gantry::cli

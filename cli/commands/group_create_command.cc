// SPDX-License-Identifier: Apache-2.0
// gantry group create: creates a consumer group, or changes the given settings.
#include <fmt/core.h>

#include "cli/commands/attribute_effects.h"
#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/group_data.h"
#include "cli/common/json_output.h"
#include "cli/common/text.h"
#include "protocol/group_order.h"

namespace gantry::cli {
namespace {

using Config = protocol::SubscriptionGroupConfig;

struct GroupOptions {
  std::string group;
  std::int32_t retries = -1;  // not given
  std::string delivery;
  std::vector<std::string> attributes;
  bool update = false;
  BrokerFilter brokers;
};

std::expected<Config, Failure> with_options(Config config, const GroupOptions& options) {
  config.group_name = options.group;
  if (options.retries >= 0) config.retry_max_times = options.retries;
  if (!options.delivery.empty()) protocol::choose_order(config, options.delivery == "fifo");
  for (const std::string& text : options.attributes) {
    auto attribute = parse_attribute(text);
    if (!attribute) return bad_usage(attribute.error().message);
    config.attributes.insert_or_assign(attribute->first, attribute->second);
  }
  return config;
}

Outcome create_group(Context& context, const GroupOptions& options) {
  const auto masters = GANTRY_TRY(context.masters(options.brokers));
  // All brokers are compared before one of them is changed.
  std::vector<std::pair<BrokerNode, Config>> changes;
  std::vector<std::string> warnings;
  bool becomes_ordered = false;
  for (const BrokerNode& node : masters) {
    const auto groups = GANTRY_TRY(context.broker(node.address).groups());
    const auto found = groups.find(options.group);
    const bool exists = found != groups.end();
    Config before = exists ? found->second : Config();
    if (!exists) protocol::choose_order(before, std::nullopt);
    auto wanted = GANTRY_TRY(with_options(before, options));
    warn_of_idle_attributes(context, node, wanted, warnings);
    if (exists && wanted == before) continue;
    // Choosing the delivery that a group already has changes nothing for its consumers.
    Config confirmed = before;
    protocol::choose_order(confirmed, before.consume_message_orderly);
    if (exists && !options.update && wanted != confirmed) {
      return fail(
          ExitCode::kFailed, Cause::kBadSettings,
          fmt::format("group {} exists on broker {} with other settings", options.group, node.name),
          "Use --update to change it.");
    }
    if (exists && wanted.consume_message_orderly && !before.consume_message_orderly)
      becomes_ordered = true;
    // Brokers keep the attributes that a request does not name.
    for (const auto& [key, value] : before.attributes) {
      if (wanted.attributes.at(key) == value) wanted.attributes.erase(key);
    }
    changes.emplace_back(node, as_request(std::move(wanted)));
  }
  Json changed = Json::array();
  for (const auto& [node, config] : changes) {
    GANTRY_TRY(context.broker(node.address).update_group(config));
    changed.push_back(node.name);
  }
  if (context.options.json) {
    print_json(context,
               {{"group", options.group}, {"changedBrokers", changed}, {"warnings", warnings}});
  } else if (changes.empty()) {
    context.env.out << fmt::format("Group {} already exists.\n", options.group);
  } else {
    context.env.out << fmt::format("Group {} is set up on {} broker{}.\n", options.group,
                                   changes.size(), changes.size() == 1 ? "" : "s");
    if (becomes_ordered)
      context.env.out << "Restart its gRPC push consumers, which choose their order at start.\n";
  }
  return {};
}

}  // namespace

void add_group_create_command(Command groups, Context& context) {
  auto options = std::make_shared<GroupOptions>();
  Command command =
      add_command(groups, context, "create", "Create or update a consumer group on all brokers",
                  "  gantry group create billing\n"
                  "  gantry group create billing --retries 3 --delivery fifo --update\n"
                  "  gantry group create agents --attribute lite.bind.topic=sessions\n",
                  [&context, options] { return create_group(context, *options); });
  command.add_option("group", options->group, "Name of the consumer group")
      .required()
      .type_name("GROUP");
  command
      .add_option(
          "--retries", options->retries,
          "Redeliveries before a message is dead-lettered, unless the consumer sets its own limit")
      .not_negative();
  command
      .add_option("--delivery", options->delivery,
                  "Delivery order for gRPC consumers; by default fifo if they read a FIFO topic")
      .one_of({"concurrent", "fifo"});
  command.add_option("--attribute", options->attributes, "An attribute (repeatable)")
      .one_each_time()
      .type_name("KEY=VALUE");
  command.add_flag("--update", options->update, "Update the group if it exists");
  add_broker_filter(command, options->brokers);
}

}  // namespace gantry::cli

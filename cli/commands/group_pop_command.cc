// SPDX-License-Identifier: Apache-2.0
// gantry group pop: sets whether a group consumes a topic by POP.
#include <fmt/core.h>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/group_data.h"
#include "cli/common/json_output.h"
#include "protocol/query_assignment.h"

namespace gantry::cli {
namespace {

struct PopOptions {
  std::string group;
  std::string topic;
  std::int32_t share = -1;  // not given
  bool off = false;
};

std::int32_t share_at(Context& context, const BrokerNode& node, const PopOptions& options) {
  if (options.share >= 0) return options.share;
  auto known = context.broker(node.address).request_modes();
  if (known) return known->modes[options.topic][options.group].pop_share_queue_num;
  context.warn(fmt::format("--share becomes 0 on {}, because its value cannot be read: {}",
                           node.name, known.error().message));
  return 0;
}

// Sets the mode on every broker that has the topic, because each assigns its own queues.
Outcome set_mode(Context& context, const PopOptions& options) {
  protocol::SetMessageRequestMode mode;
  mode.topic = options.topic;
  mode.consumer_group = options.group;
  mode.mode =
      options.off ? protocol::MessageRequestMode::kPull : protocol::MessageRequestMode::kPop;
  const auto masters = GANTRY_TRY(context.masters_of(options.topic));
  for (const BrokerNode& node : masters) {
    mode.pop_share_queue_num = share_at(context, node, options);
    GANTRY_TRY(context.broker(node.address).set_request_mode(mode));
  }
  const std::string_view name = protocol::message_request_mode_name(mode.mode);
  if (context.options.json) {
    print_json(context, {{"group", options.group}, {"topic", options.topic}, {"mode", name}});
  } else {
    context.env.out << fmt::format("Consumers of group {} {} the messages of {}.\n", options.group,
                                   options.off ? "pull" : "pop", options.topic);
  }
  return {};
}

}  // namespace

void add_group_pop_command(Command groups, Context& context) {
  auto options = std::make_shared<PopOptions>();
  Command command =
      add_command(groups, context, "pop", "Switch a consumer group between POP and pull mode",
                  "  gantry group pop billing --topic orders\n"
                  "  gantry group pop billing --topic orders --off      back to pull mode\n"
                  "Running consumers switch if they use broker-side rebalancing: in Java, with\n"
                  "consumer.setClientRebalance(false).\n",
                  [&context, options] { return set_mode(context, *options); });
  command.add_option("group", options->group, "Name of the consumer group")
      .required()
      .type_name("GROUP");
  command.add_option("-t,--topic", options->topic, "Name of the topic")
      .required()
      .type_name("TOPIC");
  command
      .add_option(
          "--share", options->share,
          "Also pop from the queues of this many other consumers; 0 (the default): from all queues")
      .not_negative();
  command.add_flag("--off", options->off, "Return to pull mode, with one consumer per queue");
}

}  // namespace gantry::cli

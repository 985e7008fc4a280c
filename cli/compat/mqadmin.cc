// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "base/ascii.h"
#include "cli/compat/admin_commands.h"
#include "cli/compat/compat.h"
#include "process/rocketmq_sources.h"

namespace gantry::cli {
namespace {

struct AdminCommand {
  std::string_view name;
  Outcome (*run)(Context&, AdminFlags&);
  std::array<std::string_view, 2> switches{};
};

constexpr auto kAdminCommands = std::to_array<AdminCommand>({
    {"brokerStatus", admin_broker_status},
    {"clusterList", admin_cluster_list, {"-m", "--moreStats"}},
    {"consumerConnection", admin_consumer_connection},
    {"consumerProgress", admin_consumer_progress},
    {"getBrokerConfig", admin_broker_config},
    {"getConsumerConfig", admin_consumer_config},
    {"getNamesrvConfig", admin_namesrv_config},
    {"statsAll", admin_all_stats, {"-a", "--activeTopic"}},
    {"topicClusterList", admin_topic_clusters},
    {"topicList", admin_topic_list, {"-c", "--clusterModel"}},
    {"topicRoute", admin_topic_route, {"-l", "--list"}},
    {"topicStatus", admin_topic_status},
    {"updateBrokerConfig", admin_update_broker_config},
    {"updateSubGroup", admin_update_group},
    {"updateTopic", admin_update_topic},
});

Outcome read_tools_file(Context& context) {
  const std::string path = process::proxy_conf_path("tools.yml");
  if (std::error_code error; context.options.user.empty() && std::filesystem::exists(path, error)) {
    const auto settings = GANTRY_TRY(process::read_properties_file(path));
    context.options.user = process::value_of(settings, "accessKey");
    context.options.password = process::value_of(settings, "secretKey");
  }
  return context.read_security();
}

}  // namespace

Outcome run_mqadmin(Context& context, const std::vector<std::string>& arguments) {
  const std::string name = arguments.empty() ? "help" : arguments.front();
  if (name == "help" || name == "-h" || name == "--help") {
    print_line(context, "The mqadmin of this image has these commands:");
    for (const AdminCommand& command : kAdminCommands)
      print_line(context, "   {:<20} see also: gantry {}", command.name,
                 replacement_of(command.name));
    return {};
  }
  for (const AdminCommand& command : kAdminCommands) {
    if (!equal_ignoring_case(name, command.name)) continue;
    AdminFlags flags(arguments, command.switches);
    context.options.namesrv = flags.take("-n", "--namesrvAddr").value_or(context.options.namesrv);
    GANTRY_TRY(read_tools_file(context));
    return command.run(context, flags);
  }
  return bad_usage(
      fmt::format("this image has no command {}; `mqadmin help` lists its commands", name),
      fmt::format("Use `gantry {}` instead, or run Apache's mqadmin outside this container.",
                  replacement_of(name)));
}

}  // namespace gantry::cli

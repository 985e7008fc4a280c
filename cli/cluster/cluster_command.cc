// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/refusal.h"
#include "cli/common/runtime_info.h"
#include "cli/common/site.h"
#include "cli/common/table.h"
#include "cli/common/text.h"

namespace gantry::cli {
namespace {

std::string version_of(const RuntimeInfo& info) {
  const std::string_view text = value_of(info, "brokerVersionDesc");
  return std::string(text.empty() ? value_of(info, "brokerVersion") : text);
}

// Gantry reports the RocketMQ version whose protocol it speaks, and its own beside it.
std::string version_text(const RuntimeInfo& info) {
  const std::string_view own = value_of(info, "gantryVersion");
  return own.empty() ? version_of(info) : fmt::format("Gantry {} ({})", own, version_of(info));
}

struct BrokerState {
  BrokerNode node;
  RuntimeInfo info;
  std::string error;  // set if the broker did not respond, or rejected the request
};

std::int64_t today(const BrokerState& broker, std::string_view what) {
  const auto now = number_of(broker.info, fmt::format("msg{}TotalTodayNow", what));
  const auto morning = number_of(broker.info, fmt::format("msg{}TotalTodayMorning", what));
  return static_cast<std::int64_t>(now - morning);
}

std::string uptime(const BrokerState& broker, std::int64_t now_ms) {
  const auto boot = static_cast<std::int64_t>(number_of(broker.info, "bootTimestamp"));
  return boot > 0 && now_ms > boot ? format_age(now_ms - boot) : "-";
}

Json broker_json(const BrokerState& broker) {
  Json json = {
      {"cluster", broker.node.cluster}, {"broker", broker.node.name},
      {"id", broker.node.id},           {"role", broker.node.master() ? "master" : "slave"},
      {"address", broker.node.address}, {"reachable", broker.error.empty()}};
  if (!broker.error.empty()) {
    json["error"] = broker.error;
    return json;
  }
  json["version"] = version_of(broker.info);
  if (const std::string_view own = value_of(broker.info, "gantryVersion"); !own.empty()) {
    json["gantryVersion"] = std::string(own);
  }
  json["inTps"] = number_of(broker.info, "putTps");
  json["outTps"] = number_of(broker.info, "getTransferredTps");
  json["inToday"] = today(broker, "Put");
  json["outToday"] = today(broker, "Get");
  json["diskRatio"] = number_of(broker.info, "commitLogDiskRatio");
  json["bootMs"] = static_cast<std::int64_t>(number_of(broker.info, "bootTimestamp"));
  json["runtime"] = broker.info;
  return json;
}

std::string table_text(const std::vector<BrokerState>& brokers, std::int64_t now_ms) {
  Table table({{"CLUSTER"},
               {"BROKER"},
               {"ID", Align::kRight},
               {"ROLE"},
               {"ADDRESS"},
               {"VERSION"},
               {"IN/S", Align::kRight},
               {"OUT/S", Align::kRight},
               {"IN TODAY", Align::kRight},
               {"DISK", Align::kRight},
               {"UP"}});
  // Gantry's members have the names that `cluster members` uses. The JSON keeps RocketMQ's.
  const auto role = [](const BrokerState& broker) {
    if (broker.error.empty() && !broker.info.contains("gantryVersion")) {
      return broker.node.master() ? "master" : "slave";
    }
    return broker.node.master() ? "leader" : "follower";
  };
  for (const BrokerState& broker : brokers) {
    const BrokerNode& node = broker.node;
    std::vector<std::string> row = {node.cluster, node.name, std::to_string(node.id), role(broker),
                                    node.address};
    if (!broker.error.empty()) {
      row.emplace_back(is_access_refusal(broker.error) ? "no permission" : "no response");
    } else {
      row.push_back(version_text(broker.info));
      row.push_back(fmt::format("{:.1f}", number_of(broker.info, "putTps")));
      row.push_back(fmt::format("{:.1f}", number_of(broker.info, "getTransferredTps")));
      row.push_back(format_count(today(broker, "Put")));
      row.push_back(fmt::format("{:.0f} %", 100 * number_of(broker.info, "commitLogDiskRatio")));
      row.push_back(uptime(broker, now_ms));
    }
    table.add(std::move(row));
  }
  return table.text();
}

Outcome show_cluster(Context& context) {
  const auto nodes = GANTRY_TRY(context.brokers());
  warn_at_standby(context, {});
  std::vector<BrokerState> brokers;
  std::optional<Error> unreachable;
  for (const BrokerNode& node : nodes) {
    auto info = context.broker(node.address).runtime_info();
    if (info) {
      brokers.push_back({node, std::move(*info), {}});
    } else {
      unreachable = info.error();
      brokers.push_back({node, {}, info.error().message});
    }
  }
  if (context.options.json) {
    Json list = Json::array();
    for (const BrokerState& broker : brokers) list.push_back(broker_json(broker));
    print_json(context, {{"namesrv", context.options.namesrv}, {"brokers", list}});
  } else if (brokers.empty()) {
    context.env.out << fmt::format("No broker is registered at {}.\n", context.options.namesrv);
  } else {
    context.env.out << table_text(brokers, context.env.clock.wall_ms());
  }
  context.env.out << std::flush;
  if (unreachable) return fail_for_cluster(fail(*unreachable).error());
  return {};
}

}  // namespace

void add_cluster_command(Command app, Context& context) {
  Command cluster =
      add_command(app, context, "cluster", "Show the brokers and manage broker set membership",
                  "  gantry cluster\n"
                  "  gantry cluster --namesrv 10.0.0.1:9876 --json | jq '.brokers[].inTps'\n",
                  [&context] { return show_cluster(context); });
  add_members_commands(cluster, context);
  add_finalize_command(cluster, context);
  add_recover_command(cluster, context);
}

}  // namespace gantry::cli

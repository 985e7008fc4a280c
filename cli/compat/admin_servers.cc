// SPDX-License-Identifier: Apache-2.0
// The mqadmin commands that describe brokers and NameServers.
#include <fmt/core.h>

#include <chrono>

#include "cli/common/refusal.h"
#include "cli/common/runtime_info.h"
#include "cli/compat/admin_commands.h"
#include "client/answer.h"
#include "config/source.h"
#include "protocol/codes.h"
#include "protocol/command.h"

namespace gantry::cli {
namespace {

// Returns the broker of -b (without a name), or else the brokers of -c or of all clusters.
std::expected<std::vector<BrokerNode>, Failure> chosen_brokers(Context& context,
                                                               AdminFlags& flags) {
  const auto address = flags.take("-b", "--brokerAddr"),
             cluster = flags.take("-c", "--clusterName");
  GANTRY_TRY(flags.check());
  if (address) return only_broker(*address);
  auto nodes = context.brokers();
  if (!nodes) return nodes;
  std::erase_if(*nodes,
                [&](const BrokerNode& node) { return cluster && node.cluster != *cluster; });
  if (!nodes->empty()) return nodes;
  return fail(ExitCode::kNotFound, Cause::kNoBroker,
              cluster ? "cluster " + *cluster + " has no broker" : "no broker has registered");
}

Outcome print_properties(Context& context, const std::string& title, std::string_view properties) {
  const auto entries = GANTRY_TRY(config::parse_properties(properties));
  print_line(context, "============{}============", title);
  for (const config::Entry& entry : entries)
    print_line(context, "{:<50}=  {}", entry.key, entry.value);
  return {};
}

constexpr const char* kLoadColumns =
    "{:<22}  {:<22}  {:<4}  {:<22} {:<16}  {:>16}  {:>30}  {:<22}  {:>11}  {:<12}  {:<8}  {:>10}";
constexpr const char* kTotalColumns = "{:<16}  {:<32} {:>14} {:>14} {:>14} {:>14}";

void print_load(Context& context, const BrokerNode& node, const RuntimeInfo& info) {
  const auto number = [&](std::string_view key) { return number_of(info, key); };
  const auto queue = [&](const std::string& name) {
    return fmt::format("{:.0f},{:.0f}ms", number(name + "ThreadPoolQueueSize"),
                       number(name + "ThreadPoolQueueHeadWaitTimeMills"));
  };
  const double earliest_ms = number("earliestMessageTimeStamp");
  const double age_ms =
      earliest_ms > 0 ? static_cast<double>(context.env.clock.wall_ms()) - earliest_ms : 0;
  print_line(context, kLoadColumns, node.cluster, node.name, node.id, node.address,
             value_of(info, "brokerVersionDesc"),
             fmt::format("{:.2f}({})", number("putTps"), queue("send")),
             fmt::format("{:.2f}({}|{})", number("getTransferredTps"), queue("pull"), queue("ack")),
             fmt::format("{:.0f}-{:.0f}({:.1f}w, {:.1f}, {:.1f})", number("timerReadBehind"),
                         number("timerOffsetBehind"), number("timerCongestNum") / 10'000,
                         number("timerEnqueueTps"), number("timerDequeueTps")),
             value_of(info, "pageCacheLockTimeMills"), fmt::format("{:.2f}", age_ms / 3'600'000),
             fmt::format("{:.4f}", number("commitLogDiskRatio")), node.master());
}

void print_totals(Context& context, const BrokerNode& node, const RuntimeInfo& info) {
  const auto between = [&](const std::string& counter, const char* from, const char* to) {
    return static_cast<std::int64_t>(number_of(info, counter + to) -
                                     number_of(info, counter + from));
  };
  print_line(context, kTotalColumns, node.cluster, node.name,
             between("msgPutTotal", "YesterdayMorning", "TodayMorning"),
             between("msgGetTotal", "YesterdayMorning", "TodayMorning"),
             between("msgPutTotal", "TodayMorning", "TodayNow"),
             between("msgGetTotal", "TodayMorning", "TodayNow"));
}

}  // namespace

Outcome admin_cluster_list(Context& context, AdminFlags& flags) {
  const auto cluster = flags.take("-c", "--clusterName");
  GANTRY_TRY(flags.check());
  const auto nodes = GANTRY_TRY(context.brokers());
  if (flags.has_switch()) {
    print_line(context, kTotalColumns, "#Cluster Name", "#Broker Name", "#InTotalYest",
               "#OutTotalYest", "#InTotalToday", "#OutTotalToday");
  } else {
    print_line(context, kLoadColumns, "#Cluster Name", "#Broker Name", "#BID", "#Addr", "#Version",
               "#InTPS(LOAD)", "#OutTPS(LOAD)", "#Timer(Progress)", "#PCWait(ms)", "#Hour",
               "#SPACE", "#ACTIVATED");
  }
  // A broker often advertises its host's address, which a container cannot reach. A health check
  // must still get the broker's row before its own timeout.
  constexpr std::chrono::seconds kPatience{1};
  client::Connections brief(
      {.connect_timeout = kPatience, .call_timeout = kPatience, .security = context.security()});
  for (const BrokerNode& node : nodes) {
    if (cluster && node.cluster != *cluster) continue;
    const auto info = client::Broker(brief, node.address).runtime_info();
    if (!info && is_access_refusal(info.error().message)) context.warn(info.error().message);
    (flags.has_switch() ? print_totals : print_load)(context, node, info.value_or(RuntimeInfo()));
  }
  return {};
}

Outcome admin_broker_status(Context& context, AdminFlags& flags) {
  const auto nodes = GANTRY_TRY(chosen_brokers(context, flags));
  for (const BrokerNode& node : nodes) {
    const auto info = GANTRY_TRY(context.broker(node.address).runtime_info());
    const std::string prefix = node.name.empty() ? "" : fmt::format("{:<24} ", node.address);
    for (const auto& [key, value] : info) print_line(context, "{}{:<32}: {}", prefix, key, value);
  }
  return {};
}

Outcome admin_broker_config(Context& context, AdminFlags& flags) {
  const auto nodes = GANTRY_TRY(chosen_brokers(context, flags));
  for (const BrokerNode& node : nodes) {
    const auto properties = GANTRY_TRY(context.broker(node.address).configuration());
    const char* const role = node.name.empty() ? "" : node.master() ? "Master: " : "Slave: ";
    GANTRY_TRY(print_properties(context, role + node.address, properties));
    print_line(context, "");
  }
  return {};
}

Outcome admin_namesrv_config(Context& context, AdminFlags& flags) {
  GANTRY_TRY(flags.check());
  const auto names = context.name_server();
  if (!names) return bad_usage(names.error().message);
  for (const std::string& address : (*names)->addresses()) {
    const auto response = GANTRY_TRY(context.connections().call(
        address, protocol::Command::request(to_int(protocol::RequestCode::kGetNamesrvConfig))));
    GANTRY_TRY(client::require_success(response, "NameServer " + address));
    GANTRY_TRY(print_properties(context, address, response.body));
  }
  return {};
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// The mqadmin commands that describe topics.
#include <fmt/core.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

#include "cli/common/group_data.h"
#include "cli/compat/admin_commands.h"
#include "protocol/broker_stats_data.h"
#include "protocol/codes.h"
#include "protocol/group_topics.h"
#include "protocol/request_headers.h"

namespace gantry::cli {
namespace {

std::expected<std::vector<std::string>, Failure> all_topics(Context& context,
                                                            const AdminFlags& flags) {
  GANTRY_TRY(flags.check());
  const auto names = context.name_server();
  if (!names) return bad_usage(names.error().message);
  auto topics = GANTRY_TRY((*names)->topics());
  std::ranges::sort(topics);
  return topics;
}

bool belongs_to_a_group(std::string_view topic) {
  return protocol::is_retry_topic(topic) || protocol::is_dlq_topic(topic);
}

// Scripts search for RocketMQ's words to learn that a topic is missing.
std::expected<protocol::TopicRouteData, Failure> route_for_admin(Context& context,
                                                                 const AdminFlags& flags,
                                                                 const std::string& topic) {
  GANTRY_TRY(flags.check());
  auto route = context.route(topic);
  if (route || route.error().code != ExitCode::kNotFound) return route;
  return fail(ExitCode::kNotFound, route.error().cause,
              "CODE: 17  DESC: No topic route info in name server for the topic: " + topic);
}

struct TopicUse {
  std::vector<BrokerNode> masters;
  std::set<std::string> groups;
};

// A topic that was deleted since it was listed has no masters.
std::expected<TopicUse, Failure> use_of(Context& context, const std::string& topic) {
  auto masters = context.masters_of(topic);
  if (!masters && masters.error().code == ExitCode::kNotFound) return TopicUse();
  if (!masters) return std::unexpected(masters.error());
  TopicUse use{*std::move(masters), {}};
  for (const BrokerNode& node : use.masters) {
    const auto groups = GANTRY_TRY(context.broker(node.address).groups_of_topic(topic));
    use.groups.insert(groups.begin(), groups.end());
  }
  return use;
}

// RocketMQ's JSON has tabs, no space after a colon, and no quotes around a broker's id.
void print_route(Context& context, const protocol::TopicRouteData& route) {
  std::istringstream lines(
      nlohmann::json::parse(route.to_json(), nullptr, false).dump(1, '\t', true));
  for (std::string line; std::getline(lines, line);) {
    if (const std::size_t end = line.find("\": "); end != std::string::npos) {
      line.erase(end + 2, 1);
      const std::size_t begin = line.find('"');
      if (line.find_first_not_of("0123456789", begin + 1) == end)
        line.erase(end, 1).erase(begin, 1);
    }
    context.env.out << line << '\n';
  }
}

void print_route_as_list(Context& context, const protocol::TopicRouteData& route) {
  constexpr const char* kColumns = "{:<45} {:<32} {:<50} {:<10} {:<11} {:<5}";
  print_line(context, kColumns, "#ClusterName", "#BrokerName", "#BrokerAddrs", "#ReadQueue",
             "#WriteQueue", "#Perm");
  std::int64_t readable = 0, writable = 0;
  for (const protocol::BrokerData& broker : route.broker_datas) {
    const auto queues =
        std::ranges::find(route.queue_datas, broker.broker_name, &protocol::QueueData::broker_name);
    if (queues == route.queue_datas.end()) continue;
    std::string addresses;
    for (const auto& [id, address] : broker.broker_addrs)
      addresses += fmt::format("{}{}={}", addresses.empty() ? "" : ", ", id, address);
    print_line(context, kColumns, broker.cluster, broker.broker_name, '{' + addresses + '}',
               queues->read_queue_nums, queues->write_queue_nums, queues->perm);
    readable += queues->read_queue_nums;
    writable += queues->write_queue_nums;
  }
  print_line(context, "{:-<158}", "");
  print_line(context, kColumns, "Total:", route.broker_datas.size(), "", readable, writable, "");
}

struct Traffic {
  double per_second = 0;
  std::int64_t per_day = 0;
};

// A broker rejects the request until it has counted a message under that key.
Traffic traffic_of(Context& context, const TopicUse& use, std::string_view counter,
                   const std::string& key) {
  Traffic traffic;
  for (const BrokerNode& node : use.masters) {
    const auto response = context.broker(node.address)
                              .ask(make_request(protocol::RequestCode::kViewBrokerStatsData,
                                                protocol::StatsHeader{counter, key}));
    if (!response) continue;
    const auto data =
        protocol::BrokerStatsData::from_json(response->body).value_or(protocol::BrokerStatsData());
    traffic.per_second += data.stats_minute.tps;
    traffic.per_day += std::max({data.stats_day.sum, data.stats_hour.sum, data.stats_minute.sum});
  }
  return traffic;
}

}  // namespace

Outcome admin_topic_list(Context& context, AdminFlags& flags) {
  const auto topics = GANTRY_TRY(all_topics(context, flags));
  if (!flags.has_switch()) {
    for (const std::string& topic : topics) print_line(context, "{}", topic);
    return {};
  }
  print_line(context, "{:<20}  {:<48}  {}", "#Cluster Name", "#Topic", "#Consumer Group");
  bool asks_brokers = true;  // until one fails; the other columns need only the NameServer
  for (const std::string& topic : topics) {
    if (belongs_to_a_group(topic)) continue;
    const auto route = context.route(topic);
    if (!route && route.error().code != ExitCode::kNotFound) return std::unexpected(route.error());
    if (!route || route->broker_datas.empty()) continue;
    const auto use = asks_brokers ? use_of(context, topic) : TopicUse();
    if (!use) {
      context.warn("consumer groups are left out: " + use.error().text());
      asks_brokers = false;
    }
    for (const std::string& group :
         use && !use->groups.empty() ? use->groups : std::set<std::string>{""})
      print_line(context, "{:<20}  {:<64}  {}", route->broker_datas.front().cluster, topic, group);
  }
  return {};
}

Outcome admin_topic_route(Context& context, AdminFlags& flags) {
  const auto route = GANTRY_TRY(route_for_admin(context, flags, flags.require("-t", "--topic")));
  (flags.has_switch() ? print_route_as_list : print_route)(context, route);
  return {};
}

Outcome admin_topic_clusters(Context& context, AdminFlags& flags) {
  const auto route = GANTRY_TRY(route_for_admin(context, flags, flags.require("-t", "--topic")));
  std::set<std::string> clusters;
  for (const protocol::BrokerData& broker : route.broker_datas) clusters.insert(broker.cluster);
  for (const std::string& cluster : clusters) print_line(context, "{}", cluster);
  return {};
}

Outcome admin_topic_status(Context& context, AdminFlags& flags) {
  const std::string topic = flags.require("-t", "--topic");
  // A cluster has a topic of its own name. With -c, mqadmin asks the brokers of that route.
  const std::string routed = flags.take("-c", "--cluster").value_or(topic);
  GANTRY_TRY(route_for_admin(context, flags, routed));
  const auto masters = GANTRY_TRY(context.masters_of(routed));
  protocol::TopicStatsTable all;
  for (const BrokerNode& node : masters) {
    auto stats = GANTRY_TRY(context.broker(node.address).topic_stats(topic));
    all.offset_table.merge(stats.offset_table);
    all.topic_put_tps += stats.topic_put_tps;
  }
  print_line(context, "{:<32}  {:<4}  {:<20}  {:<20}    {}", "#Broker Name", "#QID", "#Min Offset",
             "#Max Offset", "#Last Updated");
  for (const auto& [queue, offsets] : all.offset_table) {
    std::string time =
        offsets.last_update_timestamp_ms > 0 ? format_time(offsets.last_update_timestamp_ms) : "";
    std::ranges::replace(time, '.', ',');
    print_line(context, "{:<32}  {:<4}  {:<20}  {:<20}    {}", queue.broker_name, queue.queue_id,
               offsets.min_offset, offsets.max_offset, time);
  }
  print_line(context, "");
  print_line(context, "Topic Put TPS: {:.1f}", all.topic_put_tps);
  return {};
}

Outcome admin_all_stats(Context& context, AdminFlags& flags) {
  const auto wanted = flags.take("-t", "--topic");
  const auto topics = GANTRY_TRY(all_topics(context, flags));
  constexpr const char* kColumns = "{:<64}  {:<64} {:>12} {:>11} {:>11} {:>14} {:>14}";
  print_line(context, kColumns, "#Topic", "#Consumer Group", "#Accumulation", "#InTPS", "#OutTPS",
             "#InMsg24Hour", "#OutMsg24Hour");
  const bool shows_idle = !flags.has_switch();
  for (const std::string& topic : topics) {
    if (belongs_to_a_group(topic) || (wanted && topic != *wanted)) continue;
    const auto use = GANTRY_TRY(use_of(context, topic));
    const Traffic in = traffic_of(context, use, "TOPIC_PUT_NUMS", topic);
    const std::string in_rate = fmt::format("{:.2f}", in.per_second);
    if (use.groups.empty() && (shows_idle || in.per_day > 0))
      print_line(context, kColumns, topic, "", 0, in_rate, "", in.per_day, "NO_CONSUMER");
    for (const std::string& group : use.groups) {
      const Traffic out = traffic_of(context, use, "GROUP_GET_NUMS", topic + '@' + group);
      if (!shows_idle && in.per_day == 0 && out.per_day == 0) continue;
      const auto stats = GANTRY_TRY(collect_stats(context, group, topic, use.masters));
      print_line(context, kColumns, topic, group, total_offset_difference(stats), in_rate,
                 fmt::format("{:.2f}", out.per_second), in.per_day, out.per_day);
    }
  }
  return {};
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/incident_commands.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "cli/common/group_data.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "client/incidents.h"

namespace gantry::cli {
namespace {

// Skips the broker sets that lack a request, so that a mixed cluster still gives a result.
class UnsupportedSets {
 public:
  // Returns false for any other error.
  bool note(const BrokerNode& node, const Error& error) {
    if (error.code != ErrorCode::kUnsupported) return false;
    names_.insert(node.name);
    return true;
  }
  Outcome report(Context& context, std::size_t sets, std::string_view what) const {
    for (const std::string& name : names_) {
      const std::string text = fmt::format(
          "broker set {} does not report {}: it runs Apache RocketMQ or an earlier Gantry", name,
          what);
      if (names_.size() == sets) return fail(ExitCode::kFailed, Cause::kUnsupportedRequest, text);
      context.warn(text);
    }
    return {};
  }

 private:
  std::set<std::string> names_;
};

// --- transaction list ---

struct TransactionOptions {
  std::string topic;
  int count_max = protocol::TransactionsHeader().count_max;
};

struct TransactionRow {
  std::string broker;
  protocol::ListedTransaction open;
};

void print_transactions(Context& context, const std::vector<TransactionRow>& rows,
                        std::int64_t total) {
  if (context.options.json) {
    Json list = Json::array();
    for (const auto& [broker, open] : rows) {
      list.push_back({{"broker", broker},
                      {"topic", open.topic},
                      {"producerGroup", open.producer_group},
                      {"id", open.id},
                      {"storedMs", open.stored_ms},
                      {"checks", open.checks}});
    }
    return print_json(context, {{"total", total}, {"transactions", list}});
  }
  Table table({{"STORED"},
               {"TOPIC"},
               {"PRODUCER GROUP"},
               {"BROKER"},
               {"MESSAGE"},
               {"CHECKS", Align::kRight}});
  for (const auto& [broker, open] : rows) {
    table.add({format_time(open.stored_ms), open.topic, open.producer_group, broker, open.id,
               std::to_string(open.checks)});
  }
  if (table.rows() > 0) context.env.out << table.text() << '\n';
  context.env.out << fmt::format(
      "{} open transaction{}.{}\n", total == 0 ? "No" : format_count(total), total == 1 ? "" : "s",
      total > std::ssize(rows) ? " Only the oldest are listed; use --limit or --topic for others."
                               : "");
}

Outcome list_transactions(Context& context, const TransactionOptions& options) {
  const auto masters =
      GANTRY_TRY(options.topic.empty() ? context.masters() : context.masters_of(options.topic));
  std::multimap<std::int64_t, TransactionRow> by_time;
  std::int64_t total = 0;
  UnsupportedSets unsupported;
  for (const BrokerNode& node : masters) {
    const auto list =
        client::open_transactions(context.broker(node.address), {options.topic, options.count_max});
    if (!list && unsupported.note(node, list.error())) continue;
    if (!list) return fail(list.error());
    total += list->total;
    for (const auto& open : list->oldest)
      by_time.emplace(open.stored_ms, TransactionRow{node.name, open});
  }
  GANTRY_TRY(unsupported.report(context, masters.size(), "open transactions"));
  std::vector<TransactionRow> rows;
  for (auto& [stored_ms, row] : by_time) {
    if (std::ssize(rows) < options.count_max) rows.push_back(std::move(row));
  }
  print_transactions(context, rows, total);
  return {};
}

// --- trends ---

struct TrendOptions {
  std::string topic, group;
};

struct SummedPoint {
  double sent = 0, delivered = 0;
  std::map<std::string, std::int64_t> lag_by_set;

  std::optional<std::int64_t> lag(std::size_t sets) const {
    if (lag_by_set.size() < sets) return std::nullopt;
    std::int64_t sum = 0;
    for (const auto& [name, messages] : lag_by_set) sum += messages;
    return sum;
  }
};

void print_trends(Context& context, const std::map<std::int64_t, SummedPoint>& points,
                  std::size_t sets) {
  if (context.options.json) {
    Json list = Json::array();
    for (const auto& [time_ms, point] : points) {
      const auto lag = point.lag(sets);
      list.push_back({{"timeMs", time_ms},
                      {"sent", point.sent},
                      {"delivered", point.delivered},
                      {"lag", lag ? Json(*lag) : Json()}});
    }
    return print_json(context, {{"intervalMs", protocol::Trend::kIntervalMs}, {"points", list}});
  }
  Table table({{"TIME"},
               {"SENT/S", Align::kRight},
               {"DELIVERED/S", Align::kRight},
               {"LAG", Align::kRight}});
  for (const auto& [time_ms, point] : points) {
    const auto lag = point.lag(sets);
    table.add({format_time(time_ms), fmt::format("{:.2f}", point.sent),
               fmt::format("{:.2f}", point.delivered), lag ? format_count(*lag) : "-"});
  }
  context.env.out << (points.empty() ? "No samples yet. Brokers take one every 30 seconds.\n"
                                     : table.text());
}

std::expected<std::vector<BrokerNode>, Failure> masters_with_trend(Context& context,
                                                                   const TrendOptions& options) {
  if (!options.topic.empty()) return context.masters_of(options.topic);
  if (options.group.empty()) return context.masters();
  const auto group = GANTRY_TRY(find_group(context, options.group));
  return group.brokers;
}

// Followers are asked too, because they serve pulls and may have led earlier in the hour.
Outcome show_trends(Context& context, const TrendOptions& options) {
  const auto masters = GANTRY_TRY(masters_with_trend(context, options));
  const auto members = GANTRY_TRY(context.brokers());
  std::map<std::int64_t, SummedPoint> points;
  UnsupportedSets unsupported;
  std::set<std::string> counted;
  for (const BrokerNode& node : members) {
    if (std::ranges::find(masters, node.name, &BrokerNode::name) == masters.end()) continue;
    const auto trend = client::trend(context.broker(node.address), {options.topic, options.group});
    if (!trend) {
      if (!node.master()) {
        context.warn("a follower's samples are missing: " + trend.error().message);
      } else if (!unsupported.note(node, trend.error())) {
        return fail(trend.error());
      }
      continue;
    }
    // The leader's advertised address can lead to a member that is also registered as a follower.
    if (!counted.insert(node.name + ' ' + trend->member).second) continue;
    if (trend->is_incomplete) {
      context.warn(fmt::format(
          "samples of {} are missing: its memory budget for trends was exhausted", node.address));
    }
    for (const protocol::TrendPoint& point : trend->points) {
      SummedPoint& sum = points[point.time_ms];
      sum.sent += point.sent;
      sum.delivered += point.delivered;
      if (point.lag) sum.lag_by_set.emplace(node.name, *point.lag);
    }
  }
  GANTRY_TRY(unsupported.report(context, masters.size(), "trends"));
  print_trends(context, points, masters.size());
  return {};
}

}  // namespace

void add_incident_commands(Command app, Context& context) {
  auto listed = std::make_shared<TransactionOptions>();
  Command list =
      add_command(add_family(app, "transaction", "Inspect transactional messages"), context, "list",
                  "List the transactions that await a commit or rollback, oldest first",
                  "  gantry transaction list\n"
                  "  gantry transaction list --topic orders --limit 500\n",
                  [&context, listed] { return list_transactions(context, *listed); });
  list.add_option("-t,--topic", listed->topic, "Only transactions of this topic")
      .not_empty()
      .type_name("TOPIC");
  list.add_limit(listed->count_max, "Maximum number of transactions to list", "--max")
      .between(1, protocol::TransactionsHeader::kCountMax)
      .show_default();

  auto shown = std::make_shared<TrendOptions>();
  Command trends =
      add_command(app, context, "trends", "Show the message rates and lag of the last hour",
                  "  gantry trends\n"
                  "  gantry trends --group billing\n",
                  [&context, shown] { return show_trends(context, *shown); });
  const Argument topic = trends.add_option("-t,--topic", shown->topic, "Only this topic")
                             .not_empty()
                             .type_name("TOPIC");
  trends.add_option("-g,--group", shown->group, "Only this consumer group")
      .not_empty()
      .type_name("GROUP")
      .excludes(topic);
}

}  // namespace gantry::cli

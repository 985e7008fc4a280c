// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/incident_commands.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "base/decimal.h"
#include "cli/commands/discarded_transactions.h"
#include "cli/common/confirm.h"
#include "cli/common/group_data.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "client/incidents.h"
#include "protocol/properties.h"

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
      const std::string text =
          fmt::format("broker set {} does not report {}: it runs Apache RocketMQ", name, what);
      if (names_.size() == sets) return fail(ExitCode::kFailed, Cause::kUnsupportedRequest, text);
      context.warn(text);
    }
    return {};
  }

 private:
  std::set<std::string> names_;
};

// --- transaction ---

struct TransactionOptions {
  std::string topic;
  int count_max = protocol::TransactionsHeader().count_max;
  bool discarded = false, yes = false;
  std::vector<std::string> ids;
};

struct TransactionRow {
  BrokerNode broker;
  protocol::ListedTransaction open;
  std::optional<client::Message> discarded{};
};

struct TransactionRows {
  std::vector<TransactionRow> rows;
  std::int64_t total = 0;
};

void print_transactions(Context& context, const TransactionRows& found, std::string_view kind) {
  const auto& [rows, total] = found;
  if (context.options.json) {
    Json list = Json::array();
    for (const auto& [broker, open, discarded] : rows) {
      list.push_back({{"broker", broker.name},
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
  for (const auto& [broker, open, discarded] : rows) {
    table.add({format_time(open.stored_ms), open.topic, open.producer_group, broker.name, open.id,
               std::to_string(open.checks)});
  }
  if (table.rows() > 0) context.env.out << table.text() << '\n';
  context.env.out << fmt::format(
      "{} {} transaction{}.{}\n", total == 0 ? "No" : format_count(total), kind,
      total == 1 ? "" : "s",
      total > std::ssize(rows) ? " Only the oldest are listed; use --limit or --topic for others."
                               : "");
}

std::expected<TransactionRows, Failure> find_open_transactions(Context& context,
                                                               const std::string& topic,
                                                               int count_max) {
  const auto masters = GANTRY_TRY(topic.empty() ? context.masters() : context.masters_of(topic));
  TransactionRows found;
  UnsupportedSets unsupported;
  for (const BrokerNode& node : masters) {
    const auto list = client::open_transactions(context.broker(node.address), {topic, count_max});
    if (!list && unsupported.note(node, list.error())) continue;
    if (!list) return fail(list.error());
    found.total += list->total;
    for (const auto& open : list->oldest) found.rows.push_back({node, open});
  }
  GANTRY_TRY(unsupported.report(context, masters.size(), "open transactions"));
  return found;
}

// Asks all broker sets, because the topic may have left a set or been deleted since the discard.
std::expected<TransactionRows, Failure> find_discarded_transactions(Context& context,
                                                                    const std::string& topic) {
  namespace property = protocol::property;
  TransactionRows found;
  const auto masters = GANTRY_TRY(context.masters());
  for (const BrokerNode& node : masters) {
    auto discarded = GANTRY_TRY(read_discarded(context.broker(node.address), node.name));
    for (client::Message& one : discarded.messages) {
      protocol::ListedTransaction listed{
          .topic = std::string(one.property(property::kRealTopic)),
          .producer_group = std::string(one.property(property::kProducerGroup)),
          .id = std::string(one.id()),
          .stored_ms = one.first_stored_ms(),
          .checks = leading_number<std::int32_t>(one.property(property::kTransactionCheckTimes))};
      const state::HalfPlace first = first_half_of(one);
      listed.position = first.position.v;
      listed.offset = first.queue_offset.v;
      if (topic.empty() || listed.topic == topic)
        found.rows.push_back({node, std::move(listed), std::move(one)});
    }
  }
  found.total = std::ssize(found.rows);
  return found;
}

Outcome list_transactions(Context& context, const TransactionOptions& options) {
  TransactionRows found = GANTRY_TRY(
      options.discarded ? find_discarded_transactions(context, options.topic)
                        : find_open_transactions(context, options.topic, options.count_max));
  std::ranges::stable_sort(found.rows, {},
                           [](const TransactionRow& row) { return row.open.stored_ms; });
  if (std::ssize(found.rows) > options.count_max)
    found.rows.resize(static_cast<std::size_t>(options.count_max));
  print_transactions(context, found, options.discarded ? "discarded" : "open");
  return {};
}

// Keeps the rows with these ids, or all if there is none. Fails if an id has no row.
Outcome keep_transactions(std::vector<TransactionRow>& rows, const std::vector<std::string>& ids,
                          std::string_view kind) {
  if (ids.empty()) return {};
  std::erase_if(rows, [&](const auto& row) { return !std::ranges::contains(ids, row.open.id); });
  for (const std::string& id : ids) {
    if (std::ranges::any_of(rows, [&](const auto& row) { return row.open.id == id; })) continue;
    return fail(ExitCode::kNotFound, Cause::kNoTransaction,
                fmt::format("no {} transaction has the id {}", kind, id),
                "gantry transaction list shows the ids, with --discarded those of discarded ones.");
  }
  return {};
}

// Calls `change` for each row, and stops at the first failure.
Outcome change_transactions(Context& context, const std::vector<TransactionRow>& rows,
                            std::string_view done, const auto& change) {
  Json ids = Json::array();
  for (const TransactionRow& row : rows) {
    if (auto changed = change(context.broker(row.broker.address), row); !changed) {
      changed.error().message = fmt::format("transaction {} ({} of {}): {}", row.open.id,
                                            ids.size() + 1, rows.size(), changed.error().message);
      return fail(changed.error());
    }
    ids.push_back(row.open.id);
  }
  if (context.options.json) {
    print_json(context, {{"transactions", ids}});
  } else {
    context.env.out << fmt::format("{} {} transaction{}.\n", done, rows.size(),
                                   rows.size() == 1 ? "" : "s");
  }
  return {};
}

Outcome reopen_transactions(Context& context, const TransactionOptions& options) {
  if (options.ids.empty() && options.topic.empty())
    return bad_usage("name the transactions by their message ids, or with --topic");
  TransactionRows found = GANTRY_TRY(find_discarded_transactions(context, options.topic));
  if (found.rows.empty() && options.ids.empty()) {
    return fail(ExitCode::kNotFound, Cause::kNoTransaction,
                fmt::format("topic {} has no discarded transaction", options.topic));
  }
  GANTRY_TRY(keep_transactions(found.rows, options.ids, "discarded"));
  return change_transactions(context, found.rows, "Reopened",
                             [](const client::Broker& broker, const TransactionRow& row) {
                               return reopen_transaction(broker, *row.discarded);
                             });
}

Result<void> roll_back(const client::Broker& broker, const TransactionRow& row) {
  const protocol::ListedTransaction& one = row.open;
  if (!one.position || !one.offset) {
    return make_error(ErrorCode::kUnsupported, Cause::kOldMember,
                      "it dates from before the broker set's upgrade was finalized");
  }
  // The half message may be gone, but the discarded copy can take its place.
  if (row.discarded) GANTRY_TRY(reopen_transaction(broker, *row.discarded));
  return roll_back_transaction(broker, one.producer_group, one.id, *one.position, *one.offset);
}

Outcome roll_back_transactions(Context& context, const TransactionOptions& options) {
  TransactionRows found = GANTRY_TRY(
      find_open_transactions(context, options.topic, protocol::TransactionsHeader::kCountMax));
  const bool is_complete = found.total == std::ssize(found.rows);
  found.rows.append_range(GANTRY_TRY(find_discarded_transactions(context, options.topic)).rows);
  GANTRY_TRY(keep_transactions(found.rows, options.ids,
                               is_complete ? "open or discarded" : "listed open or discarded"));
  GANTRY_TRY(confirm(context, options.yes,
                     fmt::format("Roll back {} transaction{}? No consumer will get their messages.",
                                 found.rows.size(), found.rows.size() == 1 ? "" : "s")));
  return change_transactions(context, found.rows, "Rolled back", roll_back);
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
  Command family = add_family(app, "transaction", "Inspect and resolve transactional messages");
  Command list = add_command(family, context, "list",
                             "List the transactions that await a commit or rollback, oldest first",
                             "  gantry transaction list\n"
                             "  gantry transaction list --topic orders --limit 500\n"
                             "  gantry transaction list --discarded\n",
                             [&context, listed] { return list_transactions(context, *listed); });
  list.add_option("-t,--topic", listed->topic, "Only transactions of this topic")
      .not_empty()
      .type_name("TOPIC");
  list.add_limit(listed->count_max, "Maximum number of transactions to list", "--max")
      .between(1, protocol::TransactionsHeader::kCountMax)
      .show_default();
  list.add_flag("--discarded", listed->discarded, "List the discarded transactions instead");

  auto chosen = std::make_shared<TransactionOptions>();
  Command reopen =
      add_command(family, context, "reopen",
                  "Reopen discarded transactions, so that their producers are asked again",
                  "  gantry transaction reopen 7F00000100002A9F0000000000000001\n"
                  "  gantry transaction reopen --topic orders\n",
                  [&context, chosen] { return reopen_transactions(context, *chosen); });
  reopen.add_option("id", chosen->ids, "Message ids; by default, all of the topic");
  Command rollback =
      add_command(family, context, "rollback",
                  "Roll back open or discarded transactions whose producers are gone",
                  "  gantry transaction rollback 7F00000100002A9F0000000000000001\n",
                  [&context, chosen] { return roll_back_transactions(context, *chosen); });
  rollback.add_option("id", chosen->ids, "Message ids").required();
  rollback.add_flag("-y,--yes", chosen->yes, "Skip the confirmation prompt");
  for (Command command : {reopen, rollback}) {
    command.add_option("-t,--topic", chosen->topic, "Only transactions of this topic")
        .not_empty()
        .type_name("TOPIC");
  }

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

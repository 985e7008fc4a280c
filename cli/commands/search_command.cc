// SPDX-License-Identifier: Apache-2.0
// gantry message search: finds messages by body text or SQL92, within a budget.
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>

#include "cli/commands/commands.h"
#include "cli/commands/message_output.h"
#include "cli/commands/search_scan.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/text.h"
#include "protocol/light_queue.h"
#include "protocol/topic_config.h"

namespace gantry::cli {
namespace {

struct SearchOptions {
  std::string topic, body, sql, from, to, after;
  std::int64_t count = 100;
  std::int64_t budget = 100'000;
  std::string budget_bytes = "128m";
  std::chrono::milliseconds budget_time = std::chrono::seconds(10);

  std::string identity() const { return to_line(Json::array({topic, body, sql, from, to})); }
};

std::expected<SearchQuery, Failure> search_query(const SearchOptions& options, std::int64_t now) {
  SearchQuery query;
  query.body = options.body;
  if (!options.sql.empty()) {
    auto sql = filter::SqlExpression::parse(options.sql);
    if (!sql) {
      return bad_usage(
          fmt::format("topic {} was not searched, because the SQL92 expression is malformed: {}",
                      options.topic, sql.error().message),
          "An expression compares properties, as in: TAGS = 'paid' AND amount > 100");
    }
    query.sql = *std::move(sql);
  }
  if (!options.from.empty()) {
    const auto from = parse_time(options.from, now);
    if (!from) return bad_usage("--from: " + from.error().message);
    query.from_ms = std::max<std::int64_t>(*from, 0);
  }
  if (!options.to.empty()) {
    const auto to = parse_time(options.to, now);
    if (!to) return bad_usage("--to: " + to.error().message);
    query.to_ms = std::max<std::int64_t>(*to, 0);
    if (options.after.empty() && query.from_ms > query.to_ms) {
      return bad_usage("--from is later than --to");
    }
  }
  const auto bytes = parse_bytes(options.budget_bytes);
  if (!bytes) return bad_usage("--budget-bytes: " + bytes.error().message);
  if (*bytes <= 0) return bad_usage("a budget must be greater than 0");
  query.matches_max = options.count;
  query.messages_max = options.budget;
  query.bytes_max = *bytes;
  query.time_max = options.budget_time;
  return query;
}

void note_unreadable_queues(const protocol::TopicRouteData& route, SearchState& state) {
  for (const protocol::QueueData& set : route.queue_datas) {
    const int readable = (set.perm & protocol::kPermRead) == 0 ? 0 : set.read_queue_nums;
    const int all = std::max(set.read_queue_nums, set.write_queue_nums);
    if (readable == all) continue;
    state.notes.push_back(
        fmt::format("{} of {} queues on {} are not readable and were not searched.", all - readable,
                    all, set.broker_name));
  }
}

// Lowering a topic's queue count hides the other queues from its route, but keeps their messages.
void note_removed_queues(Context& context, const std::vector<client::QueueAddress>& queues,
                         SearchState& state) {
  constexpr int kProbes = 32;
  std::map<std::string, client::QueueAddress> last;  // by broker set
  for (const client::QueueAddress& queue : queues)
    last.insert_or_assign(queue.queue.broker_name, queue);
  for (auto& [name, at] : last) {
    client::Broker broker = context.broker(at.address);
    for (int probe = 0; probe < kProbes && !at.queue.topic.starts_with(protocol::kLightPrefix);
         ++probe) {
      ++at.queue.queue_id;
      const auto end = broker.max_offset(at.queue);
      if (!end) break;
      if (*end == 0 || broker.min_offset(at.queue).value_or(*end) == *end) continue;
      state.notes.push_back(fmt::format(
          "{} has messages beyond the topic's queue count, which were not searched.", name));
      break;
    }
  }
}

std::string why_search_stopped(const SearchOptions& options, std::string_view limit) {
  if (limit == "count") return fmt::format("at --limit {}", options.count);
  if (limit == "budget") return fmt::format("at --budget {}", options.budget);
  if (limit == "budget-bytes") return "at --budget-bytes " + options.budget_bytes;
  if (limit == "budget-time") return "at --budget-time " + duration_argument(options.budget_time);
  return fmt::format("after an {}", limit);
}

void print_search(Context& context, const SearchOptions& options, const SearchState& state,
                  const std::string& cursor) {
  for (const auto& [broker, message] : state.matches) {
    context.env.out << printable(message.id()) << ' ' << message_line(message, broker) << '\n';
  }
  context.env.out << std::flush;
  context.warn(fmt::format("Searched {} messages ({}) of topic {}, from {} to {}, and found {}.",
                           format_count(state.scanned),
                           format_bytes(static_cast<double>(state.bytes)), options.topic,
                           options.from.empty() ? "the oldest" : options.from,
                           options.to.empty() ? "the newest" : options.to, state.matches.size()));
  for (const std::string& note : state.notes) context.warn(note);
  if (cursor.empty()) return;
  context.warn(fmt::format(
      "The search stopped {}, with {} messages left. To continue, repeat it with --after {}",
      why_search_stopped(options, state.stopped_by), format_count(state.remaining()), cursor));
}

Outcome search_messages(Context& context, const SearchOptions& options) {
  const auto query = GANTRY_TRY(search_query(options, context.env.clock.wall_ms()));
  auto ranges = decode_search_cursor(options.after, options.identity());
  if (!ranges) {
    return bad_usage(
        "--after: the cursor is incomplete or belongs to another search",
        "Use the same topic, --body, --sql, --from and --to, or start without --after.");
  }
  SearchState state;
  state.ranges = *std::move(ranges);
  const auto route = GANTRY_TRY(context.route(options.topic));
  const auto queues = client::readable_queues(options.topic, route);
  if (options.after.empty()) {
    note_unreadable_queues(route, state);
    if (state.notes.empty()) note_removed_queues(context, queues, state);
    GANTRY_TRY(plan_search(context, queues, query, state));
  }
  GANTRY_TRY(scan_ranges(context, queues, query, state));
  std::ranges::stable_sort(
      state.matches, {}, [](const SearchMatch& match) { return match.message.store_timestamp_ms; });
  const std::string cursor = encode_search_cursor(state.ranges, options.identity());
  if (!context.options.json) {
    print_search(context, options, state, cursor);
    return {};
  }
  Json messages = Json::array();
  for (const auto& [broker, message] : state.matches) {
    messages.push_back(message_json(message, context.options.body_bytes_max));
    messages.back()["broker"] = broker;
  }
  print_json(context, {{"topic", options.topic},
                       {"messages", std::move(messages)},
                       {"scanned", state.scanned},
                       {"scannedBytes", state.bytes},
                       {"remaining", state.remaining()},
                       {"budget", options.budget},
                       {"budgetBytes", query.bytes_max},
                       {"budgetMs", query.time_max.count()},
                       {"stoppedBy", state.stopped_by},
                       {"next", cursor},
                       {"notes", state.notes}});
  return {};
}

}  // namespace

void add_search_command(Command messages, Context& context) {
  auto options = std::make_shared<SearchOptions>();
  Command command =
      add_command(messages, context, "search", "Scan a topic for body text or an SQL92 expression",
                  "  gantry message search orders --body expired --from '1h ago'\n"
                  "  gantry message search orders --sql \"TAGS = 'paid' AND amount > 100\"\n",
                  [&context, options] { return search_messages(context, *options); });
  command.add_option("topic", options->topic, "Topic to search").required().type_name("TOPIC");
  command.add_option("--body", options->body, "Text that the body contains (case-sensitive)")
      .not_empty();
  command.add_option("--sql", options->sql, "SQL92 expression over the properties")
      .not_empty()
      .type_name("EXPRESSION");
  command.add_option("--from", options->from, "Stored at this time or later").type_name("TIME");
  command.add_option("--to", options->to, "Stored at this time or earlier").type_name("TIME");
  command.add_limit(options->count, "Stop after this many matches", "--count")
      .between(1, 10'000)
      .show_default();
  command.add_option("--budget", options->budget, "Stop after scanning this many messages")
      .between(1, 1'000'000'000)
      .show_default();
  command.add_option("--budget-bytes", options->budget_bytes, "Stop after scanning this many bytes")
      .type_name("SIZE")
      .show_default();
  command.add_duration("--budget-time", options->budget_time, "Stop after scanning for this long",
                       {.min = std::chrono::milliseconds(1)});
  command.add_option("--after", options->after, "Continue the search that printed this cursor")
      .type_name("CURSOR");
}

}  // namespace gantry::cli

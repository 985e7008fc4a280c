// SPDX-License-Identifier: Apache-2.0
// gantry message trace: merges the brokers' history of a message with the traces of its clients.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/decimal.h"
#include "cli/commands/client_traces.h"
#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/group_data.h"
#include "cli/common/json_output.h"
#include "cli/common/leaderless.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "client/message_history.h"

namespace gantry::cli {
namespace {

constexpr std::string_view kDefaultTraceTopic = "RMQ_SYS_TRACE_TOPIC";

struct TraceOptions {
  std::string id, topic, group, after;
  std::string trace_topic{kDefaultTraceTopic};
};

struct BrokerTrace {
  std::string broker;
  protocol::MessageTrace message;
};

struct TraceReport {
  std::vector<BrokerTrace> messages;
  std::vector<ClientStep> steps;
  std::set<std::string> notes;
  std::vector<std::string> searched;  // one phrase per broker set
  std::string next;
  bool is_incomplete = false;
  std::optional<Failure> failure;  // decides the result if nothing is found
};

// A cursor lists the broker sets that have more matches, as BROKER:POSITION,...
std::expected<std::map<std::string, std::int64_t>, Failure> parse_trace_cursor(
    std::string_view text) {
  std::map<std::string, std::int64_t> positions;
  while (!text.empty()) {
    const std::string_view item = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), item.size() + 1));
    const std::size_t colon = item.rfind(':');
    if (colon == std::string_view::npos ||
        !read_decimal(item.substr(colon + 1), positions[std::string(item.substr(0, colon))]))
      return bad_usage("--after is not a cursor", "Use the value that the previous trace printed.");
  }
  return positions;
}

Outcome ask_for_history(Context& context, const TraceOptions& options, TraceReport& report) {
  const auto cursor = GANTRY_TRY(parse_trace_cursor(options.after));
  const auto nodes = GANTRY_TRY(context.brokers());
  std::map<std::string, std::string> leaders;  // the address is empty if a set has no leader
  for (const BrokerNode& node : nodes) {
    if (std::string& address = leaders[node.name]; node.master()) address = node.address;
  }
  for (const auto& [name, position] : cursor) {
    if (!leaders.contains(name))
      return bad_usage(fmt::format("--after names the unknown broker set {}", name));
  }
  for (const std::string& name : absent_sets(context)) {
    report.is_incomplete = true;
    report.notes.insert(fmt::format("{} was not searched: all its members are down.", name));
  }
  for (const auto& [name, address] : leaders) {
    if (!cursor.empty() && !cursor.contains(name)) continue;
    const protocol::TraceHeader wanted{options.id, options.topic, options.group,
                                       cursor.empty() ? INT64_MAX : cursor.at(name)};
    auto traces = address.empty()
                      ? make_error(ErrorCode::kUnavailable, fmt::format("{} has no leader", name))
                      : client::trace_message(context.broker(address), wanted);
    if (!traces) {
      const bool is_supported = traces.error().code != ErrorCode::kUnsupported;
      if (is_supported) report.failure = fail(traces.error()).error();
      report.is_incomplete = true;
      report.notes.insert(
          fmt::format("{} was not searched: {}.", name,
                      is_supported ? traces.error().message : "it keeps no message history"));
      continue;
    }
    for (auto& message : traces->messages) report.messages.push_back({name, std::move(message)});
    report.notes.insert(traces->notes.begin(), traces->notes.end());
    report.is_incomplete = report.is_incomplete || traces->is_incomplete;
    if (traces->next > 0)
      report.next += fmt::format("{}{}:{}", report.next.empty() ? "" : ",", name, traces->next);
    report.searched.push_back(fmt::format(
        "{} on {}{}",
        options.topic.empty() ? fmt::format("{} topic{}", traces->topics_searched,
                                            traces->topics_searched == 1 ? "" : "s")
                              : "topic " + options.topic,
        name, traces->oldest_ms > 0 ? ", back to " + format_time(traces->oldest_ms) : ""));
  }
  return {};
}

void ask_for_client_traces(Context& context, const TraceOptions& options, TraceReport& report) {
  // Clients do not know offset ids.
  const bool by_offset_id =
      report.messages.size() == 1 && report.messages[0].message.offset_id == options.id;
  auto steps = client_steps(context, options.trace_topic,
                            by_offset_id ? report.messages[0].message.id : options.id);
  if (steps) {
    report.steps = std::move(steps->steps);
    if (steps->is_incomplete) {
      report.is_incomplete = true;
      report.notes.insert(
          fmt::format("Only {} of the clients' traces were read.", ClientSteps::kTracesMax));
    }
    report.searched.push_back("the clients' traces in " + options.trace_topic);
  } else if (steps.error().code != ExitCode::kNotFound ||
             options.trace_topic != kDefaultTraceTopic) {
    report.notes.insert(
        fmt::format("The clients' traces were not searched: {}.", steps.error().message));
    if (report.searched.empty() && !report.failure) report.failure = steps.error();
  }
  std::erase_if(report.steps, [&](const ClientStep& step) {
    return !options.group.empty() && step.group != options.group && !step.is_of_producer();
  });
}

Json merged_events(const protocol::MessageTrace& message, const std::vector<ClientStep>& steps) {
  std::multimap<std::int64_t, Json> by_time;
  const auto add = [&](const protocol::TraceEvent& event, std::string_view name,
                       std::string_view text, std::string_view source) {
    by_time.emplace(event.time_ms,
                    Json{{"timeMs", event.time_ms},
                         {"event", text},
                         {"kind", json_kind(name)},
                         {"group", event.group},
                         {"client", event.client.empty() ? event.address : event.client},
                         {"address", event.address},
                         {"detail", event.detail},
                         {"source", source}});
  };
  const auto add_steps = [&](bool of_sends) {
    for (const ClientStep& step : steps) {
      if (step.message_id != message.id || (step.kind == ClientStep::Kind::kSent) != of_sends)
        continue;
      add({step.time_ms,
           {},
           step.ms.empty() ? step.result : fmt::format("{}, {} ms", step.result, step.ms),
           step.group,
           {},
           step.client},
          step.name(), step.what(), "client");
    }
  };
  // Events of the same millisecond keep this order.
  add_steps(true);
  for (const protocol::TraceEvent& event : message.events)
    add(event, name_of(event.event), name_of(event.event), "broker");
  add_steps(false);
  Json events = Json::array();
  for (auto& [time_ms, event] : by_time) events.push_back(std::move(event));
  return events;
}

Json report_json(const std::string& id, const TraceReport& report) {
  Json steps = Json::array(), messages = Json::array();
  for (const ClientStep& step : report.steps) {
    steps.push_back({{"time", format_time(step.time_ms)},
                     {"what", step.what()},
                     {"kind", json_kind(step.name())},
                     {"group", step.group},
                     {"client", step.client},
                     {"ms", step.ms},
                     {"result", step.result}});
  }
  for (const auto& [broker, message] : report.messages) {
    Json groups = Json::array();
    for (const auto& [state, detail, group] : message.states)
      groups.push_back({{"group", group},
                        {"state", name_of(state)},
                        {"kind", json_kind(name_of(state))},
                        {"detail", detail}});
    messages.push_back({{"id", message.id},
                        {"offsetId", message.offset_id},
                        {"topic", message.topic},
                        {"broker", broker},
                        {"tag", message.tag},
                        {"keys", message.keys},
                        {"events", merged_events(message, report.steps)},
                        {"groups", groups}});
  }
  return {{"id", id},
          {"steps", steps},
          {"messages", messages},
          {"notes", report.notes},
          {"incomplete", report.is_incomplete},
          {"next", report.next}};
}

// Returns the state that a group's last event already implies.
std::optional<protocol::MessageState> state_after(protocol::EventKind event) {
  using protocol::EventKind;
  using protocol::MessageState;
  switch (event) {
    case EventKind::kFilteredOut:
      return MessageState::kFilteredOut;
    case EventKind::kAcknowledged:
      return MessageState::kAcknowledged;
    case EventKind::kCommitted:
      return MessageState::kCommitted;
    case EventKind::kDeadLettered:
      return MessageState::kDeadLettered;
    default:
      return std::nullopt;
  }
}

void print_trace(Context& context, const TraceReport& report) {
  for (const auto& [broker, message] : report.messages) {
    if (report.messages.size() > 1) {
      context.env.out << (&broker == &report.messages.front().broker ? "" : "\n")
                      << printable(fmt::format("Message {} in {}", message.id, message.topic))
                      << '\n';
    }
    Table table({{"TIME"}, {"EVENT"}, {"GROUP"}, {"CLIENT"}, {"DETAIL"}});
    for (const Json& event : merged_events(message, report.steps)) {
      const auto text = [&](const char* name) { return event[name].get<std::string>(); };
      table.add({format_time(event["timeMs"].get<std::int64_t>()), text("event"), text("group"),
                 text("client"), text("detail")});
    }
    std::map<std::string, protocol::EventKind> last_events;  // by group
    for (const protocol::TraceEvent& event : message.events) last_events[event.group] = event.event;
    for (const auto& [state, detail, group] : message.states) {
      const bool tells_more = state == protocol::MessageState::kCommitted && !detail.empty();
      if (group.empty() || tells_more || state_after(last_events[group]) != state)
        table.add({"", std::string(name_of(state)), group, "", detail});
    }
    context.env.out << table.text();
  }
  for (const std::string& note : report.notes) context.warn(note);
  if (!report.next.empty())
    context.warn("More messages can match. Continue with --after " + report.next);
}

// A deleted group can still have a history.
bool mentions_group(const TraceReport& report, const std::string& group) {
  const auto has = [&](const auto& rows) {
    return std::ranges::any_of(rows, [&](const auto& row) { return row.group == group; });
  };
  return has(report.steps) || std::ranges::any_of(report.messages, [&](const BrokerTrace& one) {
           return has(one.message.events) || has(one.message.states);
         });
}

Outcome trace_message(Context& context, TraceOptions options) {
  if (options.id.empty() || options.id.size() > protocol::TraceHeader::kKeyBytesMax) {
    return bad_usage(fmt::format("a message id or key must have 1 to {} bytes",
                                 protocol::TraceHeader::kKeyBytesMax));
  }
  if (!options.topic.empty() && !options.topic.starts_with('%'))
    GANTRY_TRY(context.route(options.topic));
  TraceReport report;
  GANTRY_TRY(ask_for_history(context, options, report));
  ask_for_client_traces(context, options, report);
  if (report.messages.empty() && options.after.empty() && report.next.empty()) {
    std::set<std::string> ids;
    for (const ClientStep& step : report.steps) {
      if (ids.insert(step.message_id).second)
        report.messages.emplace_back().message.id = step.message_id;
    }
    if (ids.empty() && report.failure) return std::unexpected(*report.failure);
    if (ids.empty()) {
      std::string hint = report.searched.empty()
                             ? ""
                             : fmt::format("Searched {}.\n", fmt::join(report.searched, "; "));
      for (const std::string& note : report.notes) hint += note + '\n';
      return fail(ExitCode::kNotFound, Cause::kNoTrace,
                  fmt::format("no message with the id or key {} was found", options.id),
                  hint +
                      "Its send may have failed, or retention may have deleted it. Clients record "
                      "their own "
                      "traces only if enabled, e.g. with setEnableTrace(true) in Java.");
    }
  }
  if (!options.group.empty() && !report.is_incomplete && !mentions_group(report, options.group)) {
    const auto group = find_group(context, options.group);
    if (!group && group.error().cause == Cause::kNoGroup) return std::unexpected(group.error());
  }
  context.options.json ? print_json(context, report_json(options.id, report))
                       : print_trace(context, report);
  return {};
}

}  // namespace

void add_trace_command(Command messages, Context& context) {
  auto options = std::make_shared<TraceOptions>();
  Command command = add_command(
      messages, context, "trace", "Show what happened to a message, and why a group has not got it",
      "  gantry message trace AC11000200B413B0AAC2A5B1B3E00000\n"
      "  gantry message trace order-4711 --topic orders --group billing\n",
      [&context, options] { return trace_message(context, *options); });
  command.add_option("id", options->id, "Message id returned to the producer, or a message key")
      .required()
      .type_name("ID");
  command.add_option("-t,--topic", options->topic, "Search only this topic").type_name("TOPIC");
  command.add_option("-g,--group", options->group, "Show only this consumer group")
      .type_name("GROUP");
  command.add_option("--after", options->after, "Continue an earlier trace with older matches")
      .type_name("CURSOR");
  command.add_option("--trace-topic", options->trace_topic, "Topic to which clients write traces")
      .type_name("TOPIC")
      .show_default();
}

}  // namespace gantry::cli

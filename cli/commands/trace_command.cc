// SPDX-License-Identifier: Apache-2.0
// gantry message trace: the life of a message, as its clients have written it down. They send what
// they do as messages of a topic of its own, with the message's id and keys as keys.
#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <map>

#include "base/ascii.h"
#include "cli/commands/commands.h"
#include "cli/commands/find_messages.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/text.h"

namespace gantry::cli {
namespace {

using client::Message;

struct TraceOptions {
  std::string id;
  std::string topic;
};

// What a client did with one message.
struct Step {
  std::int64_t time_ms = 0;
  std::string what;
  std::string group;
  std::string client;
  std::string ms;  // it took so long
  std::string result;
};

std::vector<std::string_view> split(std::string_view text, char at) {
  std::vector<std::string_view> parts;
  for (std::size_t end = 0; end != std::string_view::npos;) {
    end = text.find(at);
    parts.push_back(text.substr(0, end));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return parts;
}

std::int64_t number(std::string_view text) {
  std::int64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

std::string result_of(std::string_view success) { return is_true(success) ? "ok" : "failed"; }

// Where a kind of line has its fields. A consumer writes two lines, which share a request id.
std::optional<Step> read_line(const std::vector<std::string_view>& f, std::string_view id,
                              std::map<std::string, Step, std::less<>>& consumed) {
  const auto is = [&](std::string_view kind, std::size_t fields) {
    return f.front() == kind && f.size() >= fields;
  };
  const auto of = [&](std::size_t message_id, std::size_t keys) {
    return f[message_id] == id || (f.size() > keys && f[keys].find(id) != std::string_view::npos);
  };
  if (is("Pub", 14) && of(5, 7)) {
    return Step{number(f[1]), "sent", std::string(f[3]), {}, std::string(f[10]), result_of(f[13])};
  }
  if (is("SubBefore", 8) && of(5, 7)) {
    consumed[std::string(f[4])] = {number(f[1]), "consumed", std::string(f[3]), {}, {}, {}};
    const std::int64_t returns = number(f[6]);
    return Step{number(f[1]),
                returns == 0 ? "received" : fmt::format("received again ({})", returns),
                std::string(f[3]),
                {},
                {},
                {}};
  }
  if (is("SubAfter", 6) && of(2, 5)) {
    Step step;
    if (const auto before = consumed.find(f[1]); before != consumed.end()) step = before->second;
    step.what = "consumed";
    if (f.size() > 8) {
      step.time_ms = number(f[7]);
      step.group = f[8];
    }
    step.ms = f[3];
    step.result = result_of(f[4]);
    return step;
  }
  if (is("EndTransaction", 13) && of(5, 7)) {
    return Step{number(f[1]), "transaction ended", std::string(f[3]), {}, {}, std::string(f[11])};
  }
  return std::nullopt;
}

std::vector<Step> steps_of(const std::vector<Message>& traces, std::string_view id) {
  std::vector<Step> steps;
  std::map<std::string, Step, std::less<>> consumed;
  for (const Message& trace : traces) {
    for (const std::string_view line : split(trace.body, '\x02')) {
      auto step = read_line(split(line, '\x01'), id, consumed);
      if (!step) continue;
      step->client = trace.born_host;
      steps.push_back(*std::move(step));
    }
  }
  std::ranges::stable_sort(steps, {}, &Step::time_ms);
  return steps;
}

Outcome trace_message(Context& context, const TraceOptions& options) {
  client::Broker::Query query;
  query.topic = options.topic;
  query.value = options.id;
  query.count_max = 64;
  const auto traces = query_brokers(context, query);
  if (!traces) return std::unexpected(traces.error());
  const std::vector<Step> steps = steps_of(*traces, options.id);
  if (steps.empty()) {
    return fail(ExitCode::kNotFound, Cause::kNoTrace,
                fmt::format("no trace was recorded for {}", options.id),
                "Clients record traces only if tracing is enabled, e.g. with setEnableTrace(true) "
                "in Java, and send them a few seconds later.");
  }
  if (context.options.json) {
    Json list = Json::array();
    for (const Step& step : steps) {
      list.push_back({{"time", format_time(step.time_ms)},
                      {"what", step.what},
                      {"group", step.group},
                      {"client", step.client},
                      {"ms", step.ms},
                      {"result", step.result}});
    }
    print_json(context, {{"id", options.id}, {"steps", list}});
    return {};
  }
  Table table({{"TIME"}, {"WHAT"}, {"GROUP"}, {"CLIENT"}, {"MS", Align::kRight}, {"RESULT"}});
  for (const Step& step : steps) {
    table.add(
        {format_time(step.time_ms), step.what, step.group, step.client, step.ms, step.result});
  }
  context.env.out << table.text();
  return {};
}

}  // namespace

void add_trace_command(Command messages, Context& context) {
  auto options = std::make_shared<TraceOptions>();
  options->topic = "RMQ_SYS_TRACE_TOPIC";
  Command command = add_command(messages, context, "trace",
                                "Show a message's trace, if its clients record traces",
                                "  gantry message trace AC11000200B413B0AAC2A5B1B3E00000\n"
                                "  gantry message trace order-4711\n",
                                [&context, options] { return trace_message(context, *options); });
  command.add_option("id", options->id, "Message id returned to the producer, or a message key")
      .required()
      .type_name("ID");
  command.add_option("-t,--topic", options->topic, "Trace topic that the clients write to")
      .type_name("TOPIC")
      .show_default();
}

}  // namespace gantry::cli

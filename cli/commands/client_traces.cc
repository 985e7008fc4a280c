// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/client_traces.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "base/ascii.h"
#include "base/decimal.h"
#include "cli/commands/find_messages.h"
#include "protocol/client_trace.h"

namespace gantry::cli {
namespace {

using client::Message;

std::string result_of(std::string_view success) { return is_true(success) ? "ok" : "failed"; }

// A consumer writes two lines, which share a request id.
std::optional<ClientStep> read_line(const std::vector<std::string_view>& f, std::string_view id,
                                    std::map<std::string, ClientStep, std::less<>>& consumed) {
  using Kind = ClientStep::Kind;
  const auto is = [&](std::string_view kind, std::size_t fields) {
    return f.front() == kind && f.size() >= fields;
  };
  const auto of = [&](std::size_t message_id, std::size_t keys) {
    return f[message_id] == id || (f.size() > keys && f[keys].find(id) != std::string_view::npos);
  };
  if (is("Pub", 14) && of(5, 7)) {
    return ClientStep{leading_number<std::int64_t>(f[1]),
                      Kind::kSent,
                      std::string(f[3]),
                      {},
                      std::string(f[10]),
                      result_of(f[13])};
  }
  if (is("SubBefore", 8) && of(5, 7)) {
    consumed[std::string(f[4])] = {
        leading_number<std::int64_t>(f[1]), Kind::kConsumed, std::string(f[3]), {}, {}, {}};
    return ClientStep{
        leading_number<std::int64_t>(f[1]), Kind::kReceived, std::string(f[3]), {}, {}, {}, {},
        leading_number<std::int64_t>(f[6])};
  }
  if (is("SubAfter", 6) && of(2, 5)) {
    ClientStep step;
    if (const auto before = consumed.find(f[1]); before != consumed.end()) step = before->second;
    step.kind = Kind::kConsumed;
    if (f.size() > 8) {
      step.time_ms = leading_number<std::int64_t>(f[7]);
      step.group = f[8];
    }
    step.ms = f[3];
    step.result = result_of(f[4]);
    return step;
  }
  if (is("EndTransaction", 13) && of(5, 7)) {
    return ClientStep{leading_number<std::int64_t>(f[1]),
                      Kind::kTransactionEnded,
                      std::string(f[3]),
                      {},
                      {},
                      std::string(f[11])};
  }
  return std::nullopt;
}

std::vector<ClientStep> steps_of(const std::vector<Message>& traces, std::string_view id) {
  std::vector<ClientStep> steps;
  std::map<std::string, ClientStep, std::less<>> consumed;
  for (const Message& trace : traces) {
    for (const auto& line : protocol::client_trace_lines(trace.body)) {
      auto step = read_line(line, id, consumed);
      if (!step) continue;
      step->client = trace.born_host;
      step->message_id = line[line.front() == "SubAfter" ? 2 : 5];
      steps.push_back(*std::move(step));
    }
  }
  std::ranges::stable_sort(steps, {}, &ClientStep::time_ms);
  return steps;
}

}  // namespace

std::string_view ClientStep::name() const {
  constexpr std::array<std::string_view, 4> kNames = {"sent", "received", "consumed",
                                                      "transaction ended"};
  return kNames[std::to_underlying(kind)];
}

std::string ClientStep::what() const {
  return returns == 0 ? std::string(name()) : fmt::format("received again ({})", returns);
}

std::expected<ClientSteps, Failure> client_steps(Context& context, const std::string& trace_topic,
                                                 const std::string& id) {
  client::Broker::Query query;
  query.topic = trace_topic;
  query.value = id;
  query.count_max = ClientSteps::kTracesMax;
  const auto traces = GANTRY_TRY(query_brokers(context, query));
  return ClientSteps{steps_of(traces, id), traces.size() >= ClientSteps::kTracesMax};
}

}  // namespace gantry::cli

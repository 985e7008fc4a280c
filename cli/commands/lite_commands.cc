// SPDX-License-Identifier: Apache-2.0
// gantry lite: shows the contents of lite topics and the progress of their consumers.
#include <fmt/core.h>

#include <algorithm>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "protocol/lite.h"
#include "protocol/request_headers.h"

namespace gantry::cli {
namespace {

// --- describe ---

struct LiteOptions {
  std::string topic;
  std::string lite;
};

Outcome describe_lite(Context& context, const LiteOptions& options) {
  const auto masters = GANTRY_TRY(context.masters_of(options.topic));
  Json list = Json::array();
  Table table(
      {{"BROKER"}, {"FIRST", Align::kRight}, {"END", Align::kRight}, {"NEWEST"}, {"SUBSCRIBERS"}});
  for (const BrokerNode& node : masters) {
    const auto info =
        GANTRY_TRY(context.broker(node.address).lite_topic(options.topic, options.lite));
    if (!info.here && info.subscribers.empty()) continue;
    Json subscribers = Json::array();
    std::string names;
    for (const protocol::LiteSubscriber& subscriber : info.subscribers) {
      subscribers.push_back({{"group", subscriber.group}, {"clientId", subscriber.client_id}});
      if (!names.empty()) names += ", ";
      names += fmt::format("{}/{}", subscriber.group, subscriber.client_id);
    }
    const auto& offsets = info.offsets;
    list.push_back({{"broker", node.name},
                    {"first", offsets.min},
                    {"end", offsets.max},
                    {"newestMs", offsets.last_ms},
                    {"subscribers", subscribers}});
    table.add({node.name, std::to_string(offsets.min), std::to_string(offsets.max),
               info.here ? format_time(offsets.last_ms) : "-", std::move(names)});
  }
  if (list.empty()) {
    return fail(
        ExitCode::kNotFound, Cause::kNotFound,
        fmt::format("topic {} has no lite topic {}", options.topic, options.lite),
        "A lite topic is created by its first message and expires some time after its last.");
  }
  if (context.options.json) {
    print_json(context, {{"topic", options.topic}, {"lite", options.lite}, {"brokers", list}});
  } else {
    context.env.out << table.text();
  }
  return {};
}

// --- lag ---

struct LagOptions {
  std::string group;
  std::int32_t top = 10;
};

struct BrokerLag {
  std::string broker;
  protocol::LiteLag lag;
};

// Unlike Broker::lite_group(), leaves out the lite topics that the group does not consume.
Result<protocol::LiteGroupInfo> ask_lite_lag(client::Broker broker, const LagOptions& options) {
  const protocol::LiteGroupHeader header{
      .group = options.group, .lite = {}, .count_max = options.top};
  const auto response = GANTRY_TRY(broker.ask(
      make_request(protocol::RequestCode::kGetLiteGroupInfo, header).with("gantryLag", "true")));
  return protocol::LiteGroupInfo::from_json(response.body);
}

Outcome show_lite_lag(Context& context, const LagOptions& options) {
  const auto masters = GANTRY_TRY(context.masters());
  std::int64_t total = 0;
  std::string topic;
  std::vector<BrokerLag> most;
  for (const BrokerNode& node : masters) {
    auto info = ask_lite_lag(context.broker(node.address), options);
    // Only the sets of the group's topic need to have the group.
    if (!info && info.error().code == ErrorCode::kNotFound &&
        (!topic.empty() || &node != &masters.back()))
      continue;
    if (!info) return fail(info.error());
    topic = info->topic;
    total += info->lag;
    if (!info->most) continue;
    for (protocol::LiteLag& lag : *info->most) most.push_back({node.name, std::move(lag)});
  }
  std::ranges::stable_sort(most, std::greater{},
                           [](const BrokerLag& entry) { return entry.lag.messages; });
  most.resize(std::min(most.size(), static_cast<std::size_t>(options.top)));
  Json list = Json::array();
  Table table({{"LITE TOPIC"}, {"BROKER"}, {"LAG", Align::kRight}});
  for (const auto& [broker, lag] : most) {
    list.push_back({{"lite", lag.lite}, {"broker", broker}, {"lag", lag.messages}});
    table.add({lag.lite, broker, std::to_string(lag.messages)});
  }
  if (context.options.json) {
    print_json(context,
               {{"group", options.group}, {"topic", topic}, {"lag", total}, {"most", list}});
    return {};
  }
  context.env.out << fmt::format("Group {} has a lag of {} messages in the lite topics of {}.\n",
                                 options.group, format_count(total), topic);
  if (table.rows() > 0) context.env.out << '\n' << table.text();
  return {};
}

}  // namespace

void add_lite_commands(Command app, Context& context) {
  Command family =
      add_family(app, "lite", "Inspect lite topics, the short-lived queues inside a topic");
  auto lite = std::make_shared<LiteOptions>();
  Command describe = add_command(family, context, "describe", "Show a lite topic and its consumers",
                                 "  gantry lite describe chats chat-4711\n",
                                 [&context, lite] { return describe_lite(context, *lite); });
  describe.add_option("topic", lite->topic, "Name of the parent topic")
      .required()
      .type_name("TOPIC");
  describe.add_option("lite", lite->lite, "Name of the lite topic").required().type_name("NAME");
  auto lag = std::make_shared<LagOptions>();
  Command lags = add_command(family, context, "lag",
                             "Show a group's consumer lag, and the lite topics with the most lag",
                             "  gantry lite lag agents --limit 20\n",
                             [&context, lag] { return show_lite_lag(context, *lag); });
  lags.add_option("group", lag->group, "Name of the consumer group").required().type_name("GROUP");
  lags.add_limit(lag->top, "How many lite topics to show", "--top")
      .between(0, 10'000)
      .show_default();
}

}  // namespace gantry::cli

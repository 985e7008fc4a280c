// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/topic_place_command.h"

#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <ranges>

#include "cli/common/broker_settings.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "cli/common/wait.h"
#include "config/option.h"

namespace gantry::cli {
namespace {

using protocol::Placement;

struct PlaceOptions {
  std::string topic, brokers;
  bool accepts_reordering = false;
  std::chrono::milliseconds settle = std::chrono::minutes(1), wait = std::chrono::minutes(10);
};

// Finds the sets of the topic's cluster. A set that was found earlier stays even if it is down.
Outcome find_leaders(Context& context, const std::string& topic,
                     std::vector<client::SetLeader>& leaders) {
  const auto route = GANTRY_TRY(context.route(topic));
  const auto nodes = GANTRY_TRY(context.brokers());
  for (client::SetLeader& set : leaders) set.leader.clear();
  for (const BrokerNode& node : nodes) {
    if (std::ranges::count(route.broker_datas, node.cluster, &protocol::BrokerData::cluster) == 0)
      continue;
    auto set = std::ranges::find(leaders, node.name, &client::SetLeader::name);
    if (set == leaders.end()) set = leaders.insert(set, {node.name});
    if (node.master()) set->leader = node.address;
  }
  return {};
}

Outcome check_placement(client::TopicPlacer& placer, const PlaceOptions& options,
                        const client::Names& wanted, const std::vector<client::SetLeader>& sets) {
  const auto names = sets | std::views::transform(&client::SetLeader::name);
  for (const std::string& name : wanted) {
    if (std::ranges::count(names, name) > 0) continue;
    return fail(ExitCode::kNotFound, Cause::kNoBroker,
                fmt::format("the topic's cluster has no broker set {}", name),
                fmt::format("Choose among {}.", fmt::join(names, ", ")));
  }
  if (const std::string silent = placer.silent_set(options.topic); !silent.empty())
    return fail(ExitCode::kUnreachable, Cause::kUnavailable, silent + " cannot be read",
                "Every set needs a leader, and the command needs a super user.");
  if (!placer.topics().contains(options.topic)) {
    return fail(
        ExitCode::kFailed, Cause::kReservedName,
        fmt::format("{} belongs to the brokers or to a group, and cannot be placed", options.topic),
        "Place the topic that the consumers subscribe to.");
  }
  if (wanted == placer.sets_in(options.topic, {Placement::kOpen})) return {};
  const auto fixed = placer.why_fixed(options.topic);
  if (!fixed) return fail(ExitCode::kFailed, Cause::kBadSettings, fixed.error().message);
  for (const std::string& name : wanted) {
    if (placer.sets_in(options.topic, {Placement::kOpen}).contains(name)) continue;
    if (const auto fits = placer.check_fits(options.topic, name); !fits)
      return fail(ExitCode::kFailed, Cause::kBadSettings, fits.error().message,
                  "Nothing was changed.");
  }
  if (fixed->empty() || options.accepts_reordering) return {};
  return fail(
      ExitCode::kFailed, Cause::kBadSettings,
      fmt::format("the keys of topic {} would move to other queues, but {}", options.topic, *fixed),
      "Add --accept-reordering to move it anyway.");
}

void warn_of_light_queues(Context& context, const client::TopicPlacer& placer,
                          const std::string& topic, const client::Names& wanted) {
  for (const std::string& set : placer.sets_in(topic, {Placement::kOpen})) {
    if (wanted.contains(set)) continue;
    client::Broker leader = context.broker(placer.tables_of(set)->leader);
    if (const auto settings = BrokerSettings::read(leader);
        settings && settings->is_on("enableLmq"))
      context.warn(
          fmt::format("light message queues keep their messages on {}; read them there", set));
  }
}

Outcome place_topic(Context& context, const PlaceOptions& options) {
  const std::vector<std::string> named = config::split_list(options.brokers, ',');
  const client::Names wanted(named.begin(), named.end());
  if (wanted.empty()) return bad_usage("--brokers: expected names such as broker-a,broker-b");
  client::TopicPlacer placer(context.connections(), context.env.clock, {.settle = options.settle});
  std::vector<client::SetLeader> sets;
  GANTRY_TRY(find_leaders(context, options.topic, sets));
  if (const auto route = context.route(options.topic);
      route && !route->order_topic_conf.value_or("").empty()) {
    return fail(ExitCode::kFailed, Cause::kBadSettings,
                "the NameServer's ORDER_TOPIC_CONFIG names the topic's sets, so producers would "
                "not follow a move",
                fmt::format("Delete its entry first: gantry kv delete ORDER_TOPIC_CONFIG {}",
                            options.topic));
  }
  placer.read(sets);
  GANTRY_TRY(check_placement(placer, options, wanted, sets));
  warn_of_light_queues(context, placer, options.topic, wanted);

  context.env.err
      << printable(fmt::format(
             "The registered sets are {}. A set that is down is neither listed nor drained.",
             fmt::join(sets | std::views::transform(&client::SetLeader::name), ", ")))
      << '\n';

  std::vector<client::PlacedPart> parts;
  std::map<std::string, Placement> shown;
  const bool is_done = wait_until(context.env.stop, options.wait, std::chrono::seconds(1), [&] {
    // If no NameServer responds, the known leaders are asked.
    if (!parts.empty()) std::ignore = find_leaders(context, options.topic, sets);
    if (!parts.empty()) placer.read(sets);
    if (!placer.topics().contains(options.topic)) return true;
    parts = placer.step(options.topic, wanted);
    for (const client::PlacedPart& part : parts) {
      if (part.waits_for.empty() || (shown.contains(part.set) && shown[part.set] == part.state))
        continue;
      shown[part.set] = part.state;
      context.env.err << printable(fmt::format("{} is {}, and waits for {}.", part.set,
                                               to_string(part.state), part.waits_for))
                      << '\n'
                      << std::flush;
    }
    return client::is_complete(parts);
  });
  if (!placer.topics().contains(options.topic)) return topic_not_found(options.topic);
  if (context.options.json) {
    print_json(context, {{"topic", options.topic}, {"placement", placement_json(parts)}});
  } else {
    context.env.out << placement_text(parts);
  }
  if (is_done) return {};
  return fail(ExitCode::kFailed, Cause::kPartlyDone,
              fmt::format("the move of topic {} is not complete", options.topic),
              "The topic is usable meanwhile. Run the same command again to continue.");
}

}  // namespace

std::expected<std::vector<client::PlacedPart>, Failure> read_placement(Context& context,
                                                                       const std::string& topic) {
  std::vector<client::SetLeader> sets;
  GANTRY_TRY(find_leaders(context, topic, sets));
  client::TopicPlacer placer(context.connections(), context.env.clock, {.dry_run = true});
  placer.read(sets);
  const client::Names wanted = placer.sets_in(topic, {Placement::kJoining, Placement::kOpen});
  if (wanted.empty())
    return fail(ExitCode::kFailed, Cause::kNoBroker, "no open broker set of the topic responds");
  return placer.step(topic, wanted);
}

std::string placement_text(const std::vector<client::PlacedPart>& parts) {
  Table table({{"SET"}, {"STATE"}, {"WAITS FOR"}});
  for (const client::PlacedPart& part : parts)
    table.add({part.set, std::string(to_string(part.state)), part.waits_for});
  return table.text();
}

Json placement_json(const std::vector<client::PlacedPart>& parts) {
  Json list = Json::array();
  for (const client::PlacedPart& part : parts)
    list.push_back(
        {{"set", part.set}, {"state", to_string(part.state)}, {"waitsFor", part.waits_for}});
  return list;
}

Outcome catch_up_with_other_sets(Context& context, const std::string& topic,
                                 const std::string& set) {
  std::vector<client::SetLeader> sets;
  GANTRY_TRY(find_leaders(context, topic, sets));
  client::TopicPlacer placer(context.connections(), context.env.clock, {.copies_users = false});
  placer.read(sets);
  if (const std::string silent = placer.silent_set(topic); !silent.empty())
    return fail(ExitCode::kFailed, Cause::kPartlyDone, silent + " cannot be read");
  if (!placer.sets_in(topic, {Placement::kOpen}).contains(set)) return {};
  GANTRY_TRY(placer.catch_up(topic, set, client::StartAt::kFirstMessage));
  return {};
}

void add_topic_place_command(Command topics, Context& context) {
  auto options = std::make_shared<PlaceOptions>();
  Command command =
      add_command(topics, context, "place", "Move a topic to other broker sets, or widen it",
                  "  gantry topic place orders --brokers broker-a,broker-c\n"
                  "  gantry topic place payments --brokers broker-c --accept-reordering\n",
                  [&context, options] { return place_topic(context, *options); });
  command.add_option("topic", options->topic, "Name of the topic").required().type_name("TOPIC");
  command.add_option("--brokers", options->brokers, "All broker sets that are to have the topic")
      .required()
      .type_name("NAME,...");
  command.add_flag("--accept-reordering", options->accepts_reordering,
                   "Also move an ordered topic, whose keys then change queues");
  command.add_duration("--settle", options->settle,
                       "Time within which all clients refresh routes and rebalance",
                       {.min = std::chrono::seconds(1), .max = std::chrono::hours(1)});
  command.add_duration("--wait", options->wait, "How long to wait for the end of the move",
                       {.max = std::chrono::days(7)});
}

}  // namespace gantry::cli

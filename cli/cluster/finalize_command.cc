// SPDX-License-Identifier: Apache-2.0
// `gantry cluster finalize`: raises the feature level of broker sets that keep an earlier one.
#include <fmt/core.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <vector>

#include "cli/commands/commands.h"
#include "cli/common/broker_set.h"
#include "cli/common/command_line.h"
#include "cli/common/confirm.h"
#include "cli/common/json_output.h"
#include "cli/common/site.h"
#include "json/fields.h"
#include "json/parse.h"

namespace gantry::cli {
namespace {

struct Finalization {
  std::string name;
  BrokerSet set;
  std::int64_t level = 0, supported_level = 0;
};

// Changes nothing.
std::expected<Finalization, Failure> plan_finalization(Context& context, const std::string& name) {
  GANTRY_TRY(refuse_at_standby(context, name));
  auto set = GANTRY_TRY(BrokerSet::find(context, name));
  const auto checked = set.ask("POST", "/v1/raft/finalize/check");
  if (!checked) {
    return fail(ExitCode::kFailed, Cause::kOldMember,
                fmt::format("{} cannot be finalized: {}", name, checked.error().message),
                "No broker set was changed.");
  }
  const nlohmann::json raft = parse_json(*checked);
  return Finalization{name, std::move(set), number_at(raft, "/featureLevel").value_or(0),
                      number_at(raft, "/supportedFeatureLevel").value_or(0)};
}

Outcome finalize_sets(Context& context, const std::string& broker, bool yes) {
  std::set<std::string> names{broker};
  if (broker.empty()) {
    const auto nodes = GANTRY_TRY(context.brokers());
    if (!nodes.empty()) names.clear();  // otherwise BrokerSet::find() reports the error
    for (const BrokerNode& node : nodes) names.insert(node.name);
  }
  std::vector<Finalization> plans;
  for (const std::string& name : names) {
    plans.push_back(GANTRY_TRY(plan_finalization(context, name)));
  }
  std::string rising;
  for (const Finalization& plan : plans) {
    if (plan.level == plan.supported_level) continue;
    rising += fmt::format("{}{} (feature level {} to {})", rising.empty() ? "" : ", ", plan.name,
                          plan.level, plan.supported_level);
  }
  GANTRY_TRY(
      confirm(context, yes || rising.empty(),
              fmt::format("Finalize {}? This ends the way back. A broker set that is down is "
                          "not listed, and keeps its level.",
                          rising)));
  Json list = Json::array();
  for (const auto& [name, set, level, supported] : plans) {
    if (const auto done = set.ask("POST", "/v1/raft/finalize"); !done) {
      return fail(ExitCode::kFailed, Cause::kChangeRefused,
                  fmt::format("{} was not finalized: {}", name, done.error().message),
                  "Run the same command again.");
    }
    list.push_back(
        {{"broker", name}, {"previousFeatureLevel", level}, {"featureLevel", supported}});
    if (context.options.json) continue;
    context.env.out << (level == supported
                            ? fmt::format("{} is at feature level {} already\n", name, level)
                            : fmt::format("{} is finalized: its feature level rose from {} to {}\n",
                                          name, level, supported));
  }
  if (context.options.json) print_json(context, {{"brokers", list}});
  return {};
}

}  // namespace

void add_finalize_command(Command cluster, Context& context) {
  auto broker = std::make_shared<std::string>();
  auto yes = std::make_shared<bool>(false);
  Command command =
      add_command(cluster, context, "finalize",
                  "Finalize an upgrade: enable the new feature level, and give up the rollback",
                  "  gantry cluster finalize\n"
                  "  gantry cluster finalize --broker broker-a --yes\n",
                  [&context, broker, yes] { return finalize_sets(context, *broker, *yes); });
  command.add_option("--broker", *broker, "Only this broker set").type_name("NAME");
  command.add_flag("-y,--yes", *yes, "Skip the confirmation prompt");
}

}  // namespace gantry::cli

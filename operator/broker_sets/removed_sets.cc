// SPDX-License-Identifier: Apache-2.0
#include "operator/broker_sets/removed_sets.h"

#include <fmt/core.h>

#include <algorithm>

#include "errors/cause.h"
#include "json/fields.h"
#include "operator/broker_sets/leaving_sets.h"

namespace gantry::ops {

RemovedSets find_removed_sets(const config::OperatorConfig& config, const nlohmann::json& before,
                              const nlohmann::json& sets, const std::set<std::string>& drained) {
  RemovedSets found;
  nlohmann::json& undrained = found.undrained;
  if (value_at(before, "/undrainedSets").is_object()) undrained = before["undrainedSets"];
  for (const nlohmann::json& set : sets) {
    // A set that never served has no messages.
    if (!set.contains("leader") && !flag_at(set, "/equipped").value_or(false)) continue;
    nlohmann::json& lag = undrained[text_at(set, "/name")];
    lag = number_at(set, "/consumerLag").value_or(lag.is_number() ? lag.get<std::int64_t>() : 0);
  }
  for (const std::string& name : drained) undrained.erase(name);
  for (const std::string& name : config.dropped_brokers) undrained.erase(name);

  const std::vector<std::string> leaving = leaving_names(config);
  std::string text;
  for (const auto& [name, lag] : undrained.items()) {
    if (std::ranges::count(config.broker_names, name) + std::ranges::count(leaving, name) > 0)
      continue;
    found.names.push_back(name);
    text += fmt::format("broker set {} was removed without draining (last consumer lag: {}). ",
                        name, lag.dump());
  }
  found.condition = {"SetRemovedUndrained", Truth::kNo, "AllSetsPresent",
                     "no broker set was removed without draining"};
  if (text.empty()) return found;
  found.condition.status = Truth::kYes;
  found.condition.reason = "SetRemovedUndrained";
  found.condition.message =
      numbered(Cause::kMessagesLeft,
               text +
                   "To read the remaining messages, keep the volumes and raise broker.sets "
                   "again. To give them up, list the set in broker.dropSets");
  return found;
}

}  // namespace gantry::ops

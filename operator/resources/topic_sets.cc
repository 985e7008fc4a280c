// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/topic_sets.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <ranges>
#include <tuple>
#include <vector>

#include "json/fields.h"

namespace gantry::ops {
namespace {

// Lower values are chosen first, so that an earlier choice is kept or resumed.
int distance_from_open(const TopicOnSet& set) {
  using enum protocol::Placement;
  if (set.state == kOpen) return 0;
  if (set.state == kJoining) return 1;
  if (set.was_open) return 2;
  return set.state == kLeaving ? 3 : 4;
}

}  // namespace

Result<SetsSpec> SetsSpec::of(const nlohmann::json& spec) {
  SetsSpec sets{.count = number_at(spec, "/sets")};
  for (const nlohmann::json& name : array_at(spec, "/brokerSets"))
    sets.names.insert(text_at(name, ""));
  const std::string only = text_at(spec, "/brokerSet");
  if (std::ranges::count(std::array{sets.count.has_value(), !sets.names.empty(), !only.empty()},
                         true) > 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      "set only one of spec.sets, spec.brokerSets and spec.brokerSet");
  }
  if (!only.empty()) sets.names.insert(only);
  return sets;
}

Result<client::Names> free_choice(const SetsSpec& spec, std::span<const TopicOnSet> sets) {
  std::vector<TopicOnSet> staying(sets.begin(), sets.end());
  std::erase_if(staying, [](const TopicOnSet& set) { return set.is_draining; });
  const auto names = staying | std::views::transform(&TopicOnSet::name);
  for (const std::string& name : spec.names) {
    if (std::ranges::count(names, name) > 0) continue;
    const bool is_draining = std::ranges::count(sets, name, &TopicOnSet::name) > 0;
    return make_error(
        ErrorCode::kInvalidArgument,
        fmt::format("the spec names broker set {}, which {}; expected one of {}", name,
                    is_draining ? "is being removed" : "does not exist", fmt::join(names, ", ")));
  }
  if (!spec.names.empty()) return spec.names;
  const std::int64_t count = spec.count.value_or(std::ssize(staying));
  if (count < 1 || count > std::ssize(staying)) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("spec.sets is {}, but the cluster has {} broker sets; lower it, "
                                  "or raise the cluster's broker.sets",
                                  count, staying.size()));
  }
  std::ranges::sort(staying, {}, [](const TopicOnSet& set) {
    return std::tuple(distance_from_open(set), set.queues, set.name);
  });
  client::Names chosen;
  for (const TopicOnSet& set : staying | std::views::take(count)) chosen.insert(set.name);
  return chosen;
}

client::Names fixed_choice(std::span<const TopicOnSet> sets) {
  using enum protocol::Placement;
  client::Names chosen;
  for (const TopicOnSet& set : sets) {
    const bool is_restored = set.was_open && (set.state == kAbsent || set.state == kJoining);
    if (set.state == kOpen || is_restored) chosen.insert(set.name);
  }
  return chosen;
}

}  // namespace gantry::ops

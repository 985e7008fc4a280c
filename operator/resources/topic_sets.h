// SPDX-License-Identifier: Apache-2.0
// Chooses the broker sets of a GantryTopic (docs/operations/placement.md). Pure functions.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "client/set_tables.h"
#include "protocol/topic_placement.h"

namespace gantry::ops {

// spec.sets, or spec.brokerSets and spec.brokerSet.
struct SetsSpec {
  std::optional<std::int64_t> count{};
  client::Names names{};

  static Result<SetsSpec> of(const nlohmann::json& spec);
  bool is_given() const { return count || !names.empty(); }
};

// A broker set of the cluster, as one topic sees it.
struct TopicOnSet {
  std::string name{};
  protocol::Placement state = protocol::Placement::kAbsent;
  bool is_draining = false;
  bool was_open = false;    // according to the resource's status
  std::int64_t queues = 0;  // the writable queues of all topics
};

// The sets that the spec asks for if the topic's keys may move. Fails if the spec cannot be met.
Result<client::Names> free_choice(const SetsSpec& spec, std::span<const TopicOnSet> sets);

// The sets on which the topic's keys stay in their queues. A set on which somebody has deleted the
// topic is among them, and so is a draining set.
client::Names fixed_choice(std::span<const TopicOnSet> sets);

}  // namespace gantry::ops

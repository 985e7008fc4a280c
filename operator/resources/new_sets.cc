// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/new_sets.h"

#include <fmt/core.h>

#include <algorithm>

#include "logging/log.h"

namespace gantry::ops {
namespace {

constexpr Logger kLog("operator");

Result<void> copy_users_and_groups(client::Connections& connections, const BrokerSet& from,
                                   const BrokerSet& to) {
  GANTRY_TRY(client::copy_users({connections, from.leader}, {connections, to.leader}));
  client::SetTables source{from.name, from.leader}, target{to.name, to.leader};
  GANTRY_TRY(client::read_groups(connections, source));
  GANTRY_TRY(client::read_groups(connections, target));
  GANTRY_TRY(client::copy_groups(connections, source, target));
  return {};
}

}  // namespace

const BrokerSet* NewSets::model_among(const std::vector<BrokerSet>& sets) const {
  const auto model = std::ranges::find_if(sets, [this](const BrokerSet& set) {
    return !set.leader.empty() && equipped_.contains(set.name);
  });
  return model == sets.end() ? nullptr : &*model;
}

std::vector<BrokerSet> NewSets::admit(std::vector<BrokerSet> sets) {
  if (sets.empty()) return sets;  // no NameServer responds
  std::erase_if(equipped_, [&sets](const std::string& name) {
    return std::ranges::find(sets, name, &BrokerSet::name) == sets.end();
  });
  const bool all_new = equipped_.empty();  // a new cluster has no broker set to copy from
  const BrokerSet* const model = model_among(sets);
  for (BrokerSet& set : sets) {
    if (equipped_.contains(set.name) || set.leader.empty()) continue;
    if (all_new) {
      equipped_.insert(set.name);
    } else if (model == nullptr) {
      set.leader.clear();
    } else if (const auto done = copy_users_and_groups(connections_, *model, set); !done) {
      kLog.warn("cannot copy users and consumer groups to broker set {}: {}", set.name,
                done.error().message);
      set.leader.clear();
    }
  }
  return sets;
}

Result<std::size_t> NewSets::extend_topics(const std::string& set, client::TopicPlacer& placer,
                                           const Claimed& claimed) {
  using enum protocol::Placement;
  const Names topics = placer.topics();
  for (const std::string& topic : topics) {
    if (const std::string silent = placer.silent_set(topic); !silent.empty())
      return make_error(ErrorCode::kUnavailable, silent + " cannot be read");
    // A drained set that is added again still has its topics.
    if (!caught_up_.contains(set) && placer.sets_in(topic, {kOpen}).contains(set))
      GANTRY_TRY(placer.catch_up(topic, set, client::StartAt::kFurthestGroup));
  }
  caught_up_.insert(set);
  std::size_t left = 0;
  for (const std::string& topic : topics) {
    if (claimed.contains(topic) || !placer.sets_in(topic, {kAbsent}).contains(set)) continue;
    Names wanted = placer.sets_in(topic, {kJoining, kOpen});
    const auto fixed = placer.why_fixed(topic);
    if (!fixed && fixed.error().code == ErrorCode::kUnavailable)
      return std::unexpected(fixed.error());
    if (!fixed || !fixed->empty() || !std::ranges::includes(wanted, equipped_)) {
      ++left;
      continue;
    }
    wanted.insert(set);
    for (const client::PlacedPart& part : placer.step(topic, wanted)) {
      if (part.set == set && part.state == kAbsent)
        return make_error(ErrorCode::kUnavailable, "topic " + topic + ": " + part.waits_for);
    }
  }
  return left;
}

NewSets::Extended NewSets::extend(const std::vector<BrokerSet>& sets, client::TopicPlacer& placer,
                                  const Claimed& claimed) {
  Extended extended;
  const BrokerSet* const model = model_among(sets);
  for (const BrokerSet& set : sets) {
    if (equipped_.contains(set.name)) continue;
    if (set.leader.empty() || model == nullptr) {
      extended.is_complete = false;
      continue;
    }
    const auto left = extend_topics(set.name, placer, claimed);
    // Copy quotas last, because a low one could reject the topics and groups.
    const auto done =
        left ? client::copy_quotas({connections_, model->leader}, {connections_, set.leader})
             : std::unexpected(left.error());
    if (!done) {
      kLog.warn("cannot copy topics and quotas to broker set {}: {}", set.name,
                done.error().message);
      extended.is_complete = false;
      continue;
    }
    kLog.info("broker set {} received the users, topics and consumer groups of {}", set.name,
              model->name);
    equipped_.insert(set.name);
    caught_up_.erase(set.name);
    if (*left == 0) continue;
    extended.remarks.push_back(
        fmt::format("{} topics without a GantryTopic do not join broker set {}, because they are "
                    "fixed or not on all other sets. `gantry topic place` moves a topic",
                    *left, set.name));
  }
  return extended;
}

}  // namespace gantry::ops

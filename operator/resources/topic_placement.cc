// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/topic_placement.h"

#include <fmt/format.h>

#include <algorithm>

#include "json/fields.h"
#include "logging/log.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using protocol::Placement;

constexpr Logger kLog("operator");
// A consumer's queue locks vanish while it restarts, so the status remembers them.
constexpr const char* kFixedBecause = "fixedBecause";
// A confirmation covers one move, and not the sets that are added or removed later.
constexpr const char* kReorderedGeneration = "reorderedGeneration";

bool accepts_reordering(const CustomResource& resource) {
  return resource.accept_reordering == std::to_string(resource.generation) &&
         number_at(resource.status, "/reorderedGeneration") != resource.generation;
}

std::unexpected<Error> unconfirmed(const CustomResource& resource, const std::string& why,
                                   const Names& sets) {
  const bool is_used_up = number_at(resource.status, "/reorderedGeneration") == resource.generation;
  return make_error(
      ErrorCode::kInvalidArgument,
      fmt::format("the topic's keys would move to other queues on {}, but {}. To confirm that, "
                  "{}set the annotation gantry.dev/accept-reordering to \"{}\"",
                  fmt::join(sets, ", "), why,
                  is_used_up ? "name the sets in spec.brokerSets, and " : "",
                  resource.generation + (is_used_up ? 1 : 0)));
}

Json parts_json(const std::vector<client::PlacedPart>& parts) {
  Json list = Json::array();
  for (const client::PlacedPart& part : parts) {
    list.push_back({{"set", part.set}, {"state", to_string(part.state)}});
    if (!part.waits_for.empty()) list.back()["waitsFor"] = part.waits_for;
  }
  return list;
}

}  // namespace

void TopicPlacement::read_again() {
  std::vector<client::SetLeader> leaders;
  leaders.reserve(sets_.size());
  for (const BrokerSet& set : sets_) leaders.push_back({set.name, set.leader, set.is_draining});
  placer_.read(leaders);
}

void TopicPlacement::read(std::vector<BrokerSet> sets) {
  sets_ = std::move(sets);
  read_again();
  chosen_.clear();
  moved_.clear();
  needing_.clear();
  has_judged_ = false;
  queues_.clear();
  for (const BrokerSet& set : sets_) {
    const client::SetTables* const tables = placer_.tables_of(set.name);
    if (tables == nullptr) continue;
    for (const auto& [name, topic] : tables->topics) {
      if ((topic.perm & protocol::kPermWrite) != 0 || placement_of(topic) == Placement::kJoining)
        queues_[set.name] += topic.write_queue_nums;
    }
  }
}

std::vector<TopicOnSet> TopicPlacement::sets_of(const CustomResource& resource,
                                                const std::string& topic) const {
  const Json& listed = array_at(resource.status, "/brokerSets");
  std::vector<TopicOnSet> sets;
  for (const BrokerSet& set : sets_) {
    const client::SetTables* const tables = placer_.tables_of(set.name);
    const protocol::TopicConfig* const config =
        tables == nullptr ? nullptr : tables->find_topic(topic);
    sets.push_back({.name = set.name,
                    .state = config == nullptr ? Placement::kAbsent : placement_of(*config),
                    .is_draining = set.is_draining,
                    .was_open = std::ranges::count(listed, Json(set.name)) > 0,
                    .queues = queues_.contains(set.name) ? queues_.at(set.name) : 0});
  }
  return sets;
}

Result<void> TopicPlacement::choose(const CustomResource& resource,
                                    const protocol::TopicConfig& topic, bool is_established,
                                    Choice& choice) {
  const std::string& name = topic.topic_name;
  const auto spec = GANTRY_TRY(SetsSpec::of(resource.spec));
  const std::vector<TopicOnSet> sets = sets_of(resource, name);
  const auto free = GANTRY_TRY(free_choice(spec, sets));
  const Names fixed = fixed_choice(sets);
  const bool is_confirmed = accepts_reordering(resource);
  const auto is_absent = [](const TopicOnSet& set) { return set.state == Placement::kAbsent; };
  if (std::ranges::all_of(sets, is_absent)) {
    const std::string silent = placer_.silent_set(name);
    const bool was_elsewhere = !array_at(resource.status, "/brokerSets").empty();
    if (!silent.empty() && (spec.count || was_elsewhere))
      return make_error(ErrorCode::kUnavailable, silent + " cannot be read");
    if (spec.count && was_elsewhere && fixed.empty() && !choice.fixed_because.empty() &&
        !is_confirmed)
      return unconfirmed(resource, choice.fixed_because, free);
    choice = {.sets = free, .is_new = true};
    return {};
  }
  choice.sets = free;
  if (free == fixed) return {};
  if (!is_established) {
    const auto is_unused = placer_.is_unused(name);
    if (!is_unused) return make_error(ErrorCode::kUnavailable, is_unused.error().message);
    choice.is_new = *is_unused;
    if (choice.is_new) return {};
  }
  const auto drained = std::ranges::find_if(
      sets, [&](const TopicOnSet& set) { return set.is_draining && fixed.contains(set.name); });
  const bool may_stay = !spec.is_given() && !fixed.empty() && drained == sets.end();
  std::string why = client::why_settings_fix(topic);
  if (why.empty()) why = choice.fixed_because;
  if (why.empty() || is_confirmed) {
    const auto found = placer_.why_fixed(name);
    if (!found && (found.error().code != ErrorCode::kInvalidArgument || !may_stay))
      return std::unexpected(found.error());
    if (found && (found->empty() || is_confirmed)) return {};
    why = found ? *found : "it is static";
  }
  choice.fixed_because = why;
  if (drained != sets.end()) {
    why += fmt::format(". Broker set {} is being removed; raise broker.sets to keep it",
                       drained->name);
  }
  if (!may_stay) return unconfirmed(resource, why, free);
  choice.sets = fixed;
  return {};
}

std::string TopicPlacement::warning_of_more_queues(const protocol::TopicConfig& topic) {
  const std::string& name = topic.topic_name;
  const auto has_fewer = [&](const std::string& set) {
    return placer_.tables_of(set)->topics.at(name).write_queue_nums < topic.write_queue_nums;
  };
  if (std::ranges::none_of(placer_.sets_in(name, {Placement::kOpen}), has_fewer)) return {};
  const std::string why = placer_.why_fixed(name).value_or("");
  if (why.empty()) return {};
  return fmt::format("more queues move keys of topic {} to other queues, and {}", name, why);
}

ManagedKind::Scope TopicPlacement::scope(const CustomResource& resource,
                                         const protocol::TopicConfig& topic, bool is_established) {
  const std::string& name = topic.topic_name;
  Choice choice{.fixed_because = text_at(resource.status, "/fixedBecause")};
  const Result<void> chosen = choose(resource, topic, is_established, choice);
  ManagedKind::Scope scope{.warning = warning_of_more_queues(topic)};
  if (!chosen) {
    const bool waits = chosen.error().code == ErrorCode::kUnavailable;
    (waits ? scope.problem : scope.refusal) = chosen.error().message;
    choice.sets.clear();
  }
  // Other topics need no steps on a draining set, because it is closed as a whole.
  const bool leaves_by_steps =
      SetsSpec::of(resource.spec).value_or(SetsSpec()).is_given() || accepts_reordering(resource);
  const bool is_unplaced =
      !scope.problem.empty() ||
      !std::ranges::includes(placer_.sets_in(name, {Placement::kOpen}), choice.sets);
  has_judged_ = true;
  Names wanted = choice.sets;
  std::vector<client::PlacedPart> parts;
  for (const TopicOnSet& set : sets_of(resource, name)) {
    const bool is_there = set.state != Placement::kAbsent;
    const bool is_wanted = choice.sets.contains(set.name);
    if (is_there) parts.push_back({set.name, set.state});
    if (is_wanted && !is_there) queues_[set.name] += topic.write_queue_nums;
    if (is_there || (is_wanted && choice.is_new)) scope.sets.insert(set.name);
    if (set.state == Placement::kOpen || (set.was_open && (is_wanted || !chosen)) ||
        (is_wanted && !is_there && choice.is_new))
      scope.listed.insert(set.name);
    if (set.is_draining && set.state == Placement::kOpen) {
      if (!leaves_by_steps) wanted.insert(set.name);
      if (is_unplaced && !resource.dry_run) needing_.try_emplace(set.name, name);
    }
    if (is_wanted && !is_there && !choice.is_new)
      scope.moves += (scope.moves.empty() ? "" : "; ") + set.name + ": would join";
    if (chosen && !wanted.contains(set.name) && set.state == Placement::kOpen)
      scope.moves += (scope.moves.empty() ? "" : "; ") + set.name + ": would leave";
  }
  if (chosen && (!choice.is_new || !scope.moves.empty())) chosen_[name] = std::move(wanted);
  scope.is_new = choice.is_new;
  const auto is_open = [](const client::PlacedPart& part) {
    return part.state == Placement::kOpen;
  };
  if (!std::ranges::all_of(parts, is_open)) scope.more["placement"] = parts_json(parts);
  if (!choice.fixed_because.empty()) scope.more[kFixedBecause] = choice.fixed_because;
  if (const auto generation = number_at(resource.status, "/reorderedGeneration"))
    scope.more[kReorderedGeneration] = *generation;
  return scope;
}

ManagedKind::Besides TopicPlacement::move(const CustomResource& resource,
                                          const std::string& topic) {
  ManagedKind::Besides besides;
  const auto wanted = chosen_.find(topic);
  std::vector<client::PlacedPart> parts;
  if (wanted != chosen_.end()) parts = placer_.step(topic, wanted->second);
  moved_.insert(topic);
  for (const client::PlacedPart& part : parts) {
    if (part.state != Placement::kOpen) besides.more["placement"] = parts_json(parts);
    if (part.waits_for.empty()) continue;
    besides.unfinished +=
        fmt::format("{}{} is {}, and waits for {}", besides.unfinished.empty() ? "" : "; ",
                    part.set, to_string(part.state), part.waits_for);
  }
  besides.settled = besides.unfinished.empty();
  if (besides.settled && accepts_reordering(resource))
    besides.more[kReorderedGeneration] = resource.generation;
  return besides;
}

bool TopicPlacement::watch_others(const Claimed& claimed) {
  using enum Placement;
  bool is_settled = true;
  for (const std::string& topic : placer_.topics()) {
    const auto claim = claimed.find(topic);
    if (moved_.contains(topic) || (claim != claimed.end() && claim->second.is_left_alone)) continue;
    // The user who confirmed a fixed topic's move must also finish it, or it would stay on extra
    // sets.
    const bool opens = claim == claimed.end() && !placer_.sets_in(topic, {kJoining}).empty() &&
                       placer_.why_fixed(topic).value_or("unknown").empty();
    if (!opens) {
      placer_.watch(topic);
      continue;
    }
    for (const client::PlacedPart& part :
         placer_.step(topic, placer_.sets_in(topic, {kJoining, kOpen}))) {
      if (part.state != kJoining) continue;
      static RateLimit limit(30'000);
      kLog.info(limit, "topic {} is joining broker set {}, and waits for {}", topic, part.set,
                part.waits_for);
      is_settled = false;
    }
  }
  return is_settled;
}

}  // namespace gantry::ops

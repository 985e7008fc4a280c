// SPDX-License-Identifier: Apache-2.0
#include "client/placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <cassert>

#include "client/messages_left.h"
#include "protocol/codes.h"
#include "protocol/command.h"

namespace gantry::client {
namespace {

using protocol::Placement;
using protocol::TopicConfig;
using enum protocol::Placement;

std::string silence_of(const std::string& set, const Error& error) {
  return fmt::format("broker set {} ({})", set, error.message);
}

constexpr std::int32_t kReadAndWrite = protocol::kPermRead | protocol::kPermWrite;

Result<void> compare_sets(Broker from, Broker to) {
  auto source = read_settings(from), target = read_settings(to);
  if (!source || !target) return std::unexpected((source ? target : source).error());
  Settings missing = missing_settings(*source, *target);
  if ((std::atoi((*target)["brokerPermission"].c_str()) & kReadAndWrite) != kReadAndWrite)
    missing["brokerPermission"] = "6";
  std::vector<std::string> needed;
  for (const auto& [key, value] : missing) needed.push_back(fmt::format("{}={}", key, value));
  if (!needed.empty())
    return make_error(ErrorCode::kConflict, fmt::format("set {}", fmt::join(needed, ", ")));
  return (*source)["authenticationEnabled"] == "true" ? check_users_agree(from, to)
                                                      : Result<void>();
}

}  // namespace

bool is_complete(const std::vector<PlacedPart>& parts) {
  return std::ranges::all_of(parts, &std::string::empty, &PlacedPart::waits_for);
}

Placement next_placement(Placement state, bool is_wanted) {
  if (is_wanted) return state == kJoining || state == kOpen ? kOpen : kJoining;
  // A joining set may have been open shortly before, so it is drained too.
  if (state == kJoining || state == kOpen) return kLeaving;
  return state == kLeaving ? kRetired : state;
}

std::string why_settings_fix(const TopicConfig& topic) {
  if (topic.message_type() == "FIFO" || topic.has_lites())
    return fmt::format("it has the type {}", topic.message_type());
  if (topic.order) return "it is marked as ordered";
  return topic.deduplicates() ? "it has deduplication" : "";
}

Placement TopicPlacer::Set::state_of(const std::string& topic) const {
  const TopicConfig* const config = tables.find_topic(topic);
  return config == nullptr ? kAbsent : placement_of(*config);
}

void TopicPlacer::read(const std::vector<SetLeader>& leaders) {
  std::erase_if(sets_, [&](const auto& entry) {
    return std::ranges::count(leaders, entry.first, &SetLeader::name) == 0;
  });
  for (const SetLeader& leader : leaders) {
    Set& set = sets_[leader.name];
    set.tables.name = leader.name;
    set.tables.leader = leader.leader;
    set.is_closing = leader.is_closing;
    set.round = {};
    const auto read = leader.leader.empty() ? make_error(ErrorCode::kUnavailable, "no leader")
                                            : read_topics(connections_, set.tables);
    if (read) {
      set.was_read = true;
      std::erase_if(set.waits, [&](const auto& entry) {
        return entry.second.state != set.state_of(entry.first);
      });
    } else {
      set.round.problem = silence_of(leader.name, read.error());
      set.waits.clear();  // clients may not have seen its queues meanwhile
    }
  }
}

Names TopicPlacer::topics() const {
  Names names;
  for (const auto& [name, set] : sets_) {
    for (const auto& [topic, config] : set.tables.topics) names.insert(topic);
  }
  return names;
}

Names TopicPlacer::sets_in(const std::string& topic,
                           std::initializer_list<Placement> states) const {
  Names names;
  for (const auto& [name, set] : sets_) {
    if (std::ranges::count(states, set.state_of(topic)) > 0) names.insert(name);
  }
  return names;
}

const SetTables* TopicPlacer::tables_of(const std::string& set) const {
  const auto found = sets_.find(set);
  return found != sets_.end() && found->second.was_read ? &found->second.tables : nullptr;
}

std::string TopicPlacer::silent_set(const std::string& topic) const {
  for (const auto& [name, set] : sets_) {
    if (!set.round.problem.empty() && (!set.was_read || set.state_of(topic) != kAbsent))
      return set.round.problem;
  }
  return {};
}

Result<void> TopicPlacer::read_groups_once(Set& set) {
  if (set.round.has_groups) return {};
  auto read = read_groups(connections_, set.tables);
  if (read) read = read_modes(connections_, set.tables);
  set.round.has_groups = read.has_value();
  if (read) return {};
  set.round.problem = silence_of(set.tables.name, read.error());
  return make_error(ErrorCode::kUnavailable, set.round.problem);
}

Result<std::vector<const SetTables*>> TopicPlacer::holders_of(const std::string& topic) {
  std::vector<const SetTables*> holders;
  for (const Placement state : {kOpen, kJoining, kLeaving, kRetired}) {
    for (auto& [name, set] : sets_) {
      if (set.state_of(topic) != state || !set.round.problem.empty()) continue;
      GANTRY_TRY(read_groups_once(set));
      holders.push_back(&set.tables);
    }
  }
  if (holders.empty()) return make_error(ErrorCode::kNotFound, "no broker set has topic " + topic);
  const auto writable = std::ranges::find_if(holders, [&](const SetTables* set) {
    return (set->topics.at(topic).perm & protocol::kPermWrite) != 0;
  });
  if (writable != holders.end()) std::iter_swap(holders.begin(), writable);
  return holders;
}

Result<void> TopicPlacer::check_fits(const std::string& topic, const std::string& set) {
  Set& target = sets_.at(set);
  if (!target.round.problem.empty())
    return make_error(ErrorCode::kUnavailable, target.round.problem + " cannot be read");
  for (const std::string& name : sets_in(topic, {kOpen})) {
    if (name == set) continue;
    if (!target.round.fits.contains(name)) {
      target.round.fits[name] = compare_sets({connections_, sets_.at(name).tables.leader},
                                             {connections_, target.tables.leader});
    }
    const Result<void>& fits = target.round.fits[name];
    if (fits) continue;
    return make_error(fits.error().code, fmt::format("broker set {} cannot stand in for {}: {}",
                                                     set, name, fits.error().message));
  }
  return {};
}

Result<std::string> TopicPlacer::why_fixed(const std::string& topic) {
  if (const std::string silent = silent_set(topic); !silent.empty())
    return make_error(ErrorCode::kUnavailable, silent + " cannot be read");
  std::string why;
  std::int64_t queues = 0;
  for (const std::string& name : sets_in(topic, {kOpen})) {
    const SetTables& set = sets_.at(name).tables;
    const TopicConfig& config = set.topics.at(topic);
    queues += config.write_queue_nums;
    auto all = Broker(connections_, set.leader).summaries({topic, {}, false, true});
    if (!all) return make_error(ErrorCode::kUnavailable, all.error().message);
    const protocol::TopicSummary& summary = all->topics[topic];
    if (!summary.ordered_by)
      return make_error(ErrorCode::kUnavailable, name + " does not report on the topic");
    if (summary.is_static == true)
      return make_error(ErrorCode::kInvalidArgument, "a static topic stays on its broker sets");
    if (why.empty()) why = why_settings_fix(config);
    if (why.empty() && !summary.ordered_by->empty())
      why = fmt::format("the group {} consumes it in order", *summary.ordered_by);
  }
  return why.empty() && queues == 1 ? "it has one queue" : why;
}

Result<bool> TopicPlacer::is_unused(const std::string& topic) {
  for (const auto& [name, set] : sets_) {
    if (set.state_of(topic) == kAbsent) continue;
    if (!set.round.problem.empty()) return false;
    const auto groups = GANTRY_TRY(Broker(connections_, set.tables.leader).groups_of_topic(topic));
    const auto queues = GANTRY_TRY(read_queue_ends(connections_, set.tables, topic));
    const auto has_had_messages = [](const auto& queue) { return queue.second.max_offset > 0; };
    if (!groups.empty() || std::ranges::any_of(queues, has_had_messages)) return false;
  }
  return true;
}

std::vector<PlacedPart> TopicPlacer::step(const std::string& topic, const Names& wanted) {
  assert(!wanted.empty());
  std::vector<PlacedPart> parts;
  // The wanted sets come first, so that the others begin to leave as soon as those are open.
  for (const bool is_wanted : {true, false}) {
    for (auto& [name, set] : sets_) {
      if (wanted.contains(name) == is_wanted && (is_wanted || set.state_of(topic) != kAbsent))
        parts.push_back(advance(set, topic, wanted));
    }
  }
  std::ranges::sort(parts, {}, &PlacedPart::set);
  return parts;
}

void TopicPlacer::watch(const std::string& topic) {
  for (const std::string& name : sets_in(topic, {kLeaving, kRetired}))
    advance(sets_.at(name), topic, {});
}

PlacedPart TopicPlacer::advance(Set& set, const std::string& topic, const Names& wanted) {
  const std::string& name = set.tables.name;
  for (;;) {
    const Placement state = set.state_of(topic);
    const Placement next = next_placement(state, wanted.contains(name));
    if (state == next && state != kRetired) return {name, state};
    if (!set.round.problem.empty()) return {name, state, set.round.problem};
    const Delay delay = take_step(set, topic, next, wanted);
    // Each further request to a set that does not respond would take the whole timeout.
    if (!delay && delay.error().code == ErrorCode::kTimeout)
      set.round.problem = silence_of(name, delay.error());
    if (!delay || !delay->empty() || set.state_of(topic) == state)
      return {name, set.state_of(topic),
              delay ? *delay : "the end of an error: " + delay.error().message};
    // A message may have moved to a retry topic that this round does not know yet.
    if (next == kRetired && state == kLeaving) return {name, next, "a last check"};
  }
}

TopicPlacer::Delay TopicPlacer::take_step(Set& set, const std::string& topic, Placement next,
                                          const Names& wanted) {
  const Placement state = set.state_of(topic);
  if (std::string problem = silent_set(topic); !problem.empty() && state != next) return problem;
  const auto holders = GANTRY_TRY(holders_of(topic));
  if (next == kJoining || next == kOpen) GANTRY_TRY(check_fits(topic, set.tables.name));
  Delay delay;
  if (next == kJoining) {
    // A retired set gets its offsets while its messages are still known to be drained.
    GANTRY_TRY(prepare(set, topic, holders,
                       state == kRetired ? StartAt::kFurthestGroup : StartAt::kOwnChoice));
  } else if (next == kOpen) {
    delay = delay_of_opening(set, topic, holders);
  } else if (state == kOpen) {
    delay = delay_of_leaving(set, topic, wanted);
  } else if (state == kLeaving) {
    delay = delay_of_retiring(set, topic, holders);
  } else if (state == kRetired) {
    GANTRY_TRY(prepare(set, topic, holders, StartAt::kFurthestGroup));
    const auto left = GANTRY_TRY(unconsumed_messages(connections_, set.tables, holders, topic));
    if (left.empty() || options_.dry_run) return join_reasons(left);
    next = kLeaving;
  }
  if (!delay || !delay->empty()) return delay;
  if (options_.dry_run) return "the next step";
  GANTRY_TRY(change(set, topic, next, holders));
  return std::string();
}

Result<void> TopicPlacer::change(Set& set, const std::string& topic, Placement state,
                                 Sets holders) {
  // The topic may have been changed or deleted since the round began.
  const auto model = GANTRY_TRY(Broker(connections_, holders.front()->leader).topic_config(topic));
  Broker leader(connections_, set.tables.leader);
  const auto own = leader.topic_config(topic);
  if (!own && (own.error().code != ErrorCode::kNotFound || state != kJoining))
    return std::unexpected(own.error());
  if ((own ? placement_of(*own) : kAbsent) != set.state_of(topic))
    return make_error(ErrorCode::kConflict, "another program is moving the topic");
  TopicConfig config = own.value_or(model);
  if (own && state == kJoining) {
    // The set may have missed changes, but must not hide any queue that has messages.
    config = model;
    config.read_queue_nums = std::max(model.read_queue_nums, own->read_queue_nums);
  }
  if (set.state_of(topic) != kOpen) {
    // Only an open set shows the user's permission.
    config.perm = model.perm;
    if (placement_of(model) != kOpen) config.perm |= kReadAndWrite;
  }
  config = protocol::placed(std::move(config), state);
  GANTRY_TRY(leader.update_topic(config, attribute_changes(own ? &*own : nullptr, config)));
  set.tables.topics[topic] = std::move(config);
  return {};
}

Result<void> TopicPlacer::catch_up(const std::string& topic, const std::string& set,
                                   StartAt start) {
  const auto holders = GANTRY_TRY(holders_of(topic));
  return prepare(sets_.at(set), topic, holders, start);
}

Result<void> TopicPlacer::prepare(Set& set, const std::string& topic, Sets holders, StartAt start) {
  if (options_.dry_run) return {};
  Round& round = set.round;
  GANTRY_TRY(read_groups_once(set));
  const bool has_topic = set.state_of(topic) != kAbsent;
  if (set.state_of(topic) == kRetired) GANTRY_TRY(drop_outdated_rules(set, topic, holders));
  for (const SetTables* const source : holders) {
    // A retired set may have groups and bans that have since been removed from the others.
    if (source == &set.tables || placement_of(source->topics.at(topic)) == kRetired) continue;
    if (options_.copies_users && !round.has_users) {
      GANTRY_TRY(copy_users({connections_, source->leader}, {connections_, set.tables.leader}));
      round.has_users = true;
    }
    if (!round.has_groups_of.contains(source->name))
      GANTRY_TRY(copy_groups(connections_, *source, set.tables));
    round.has_groups_of.insert(source->name);
    if (has_topic) GANTRY_TRY(copy_reading_rules(connections_, *source, set.tables, topic));
  }
  if (!has_topic) return {};
  Names groups = groups_of(holders, topic);
  std::erase_if(groups,
                [&](const std::string& name) { return !set.tables.groups.groups.contains(name); });
  const auto stored =
      GANTRY_TRY(store_start_offsets(connections_, set.tables, topic, groups, start));
  if (stored) round.has_new_offsets.insert(topic);
  return {};
}

TopicPlacer::Delay TopicPlacer::delay_of_opening(Set& set, const std::string& topic, Sets holders) {
  const bool is_settled = has_settled(set, topic);
  GANTRY_TRY(prepare(set, topic, holders, StartAt::kOwnChoice));
  if (!is_settled) {
    const auto is_urgent = GANTRY_TRY(may_open_early(topic));
    if (!is_urgent) return "consumers to find its queues";
  }
  // A new leader would not have offsets that are not in the log.
  if (set.round.has_new_offsets.contains(topic)) return "the groups' offsets to be stored";
  // Quotas come last, because a low one could reject the topics and groups of a new set.
  if (!options_.dry_run && !set.round.has_quotas && holders.front() != &set.tables) {
    GANTRY_TRY(
        copy_quotas({connections_, holders.front()->leader}, {connections_, set.tables.leader}));
    set.round.has_quotas = true;
  }
  return std::string();
}

// Producers would be left without a queue if all open sets are closing. Only broadcast consumers
// lose messages by finding a queue late, because they start at its end.
Result<bool> TopicPlacer::may_open_early(const std::string& topic) {
  const Names open = sets_in(topic, {kOpen});
  if (!std::ranges::all_of(open, [&](const auto& name) { return sets_.at(name).is_closing; }))
    return false;
  for (const std::string& name : open) {
    Broker leader(connections_, sets_.at(name).tables.leader);
    const auto groups = GANTRY_TRY(leader.groups_of_topic(topic));
    for (const std::string& group : groups) {
      const auto members = leader.consumers(group);
      if (!members && members.error().code != ErrorCode::kNotFound)
        return std::unexpected(members.error());
      if (members && members->message_model == protocol::MessageModel::kBroadcasting) return false;
    }
  }
  return !open.empty();
}

TopicPlacer::Delay TopicPlacer::delay_of_leaving(const Set& set, const std::string& topic,
                                                 const Names& wanted) {
  if (!std::ranges::includes(sets_in(topic, {kOpen}), wanted)) return "the joining sets";
  const std::int32_t needed = set.tables.topics.at(topic).perm & kReadAndWrite;
  for (const std::string& name : wanted) {
    const SetTables& other = sets_.at(name).tables;
    if ((other.topics.at(topic).perm & needed) != needed) continue;
    auto settings = GANTRY_TRY(read_settings({connections_, other.leader}));
    if ((std::atoi(settings["brokerPermission"].c_str()) & needed) == needed) return std::string();
  }
  return "another set with the same permission: see `gantry topic update` and brokerPermission";
}

// Tools change only the sets in a topic's route, so a retired set may have missed a change.
Result<void> TopicPlacer::drop_outdated_rules(Set& set, const std::string& topic, Sets holders) {
  const SetTables& model = *holders.front();
  if (placement_of(model.topics.at(topic)) != kOpen) return {};
  if (const auto modes = model.modes.modes.find(topic); modes != model.modes.modes.end()) {
    std::erase_if(set.tables.modes.modes[topic], [&](const auto& own) {
      return modes->second.contains(own.first) && modes->second.at(own.first) != own.second;
    });
  }
  for (auto& [group, bans] : set.tables.groups.forbidden) {
    const auto is_banned_at = [&](const SetTables* other) {
      const auto found = other->groups.forbidden.find(group);
      return (other == &set.tables || placement_of(other->topics.at(topic)) != kRetired) &&
             found != other->groups.forbidden.end() && found->second.contains(topic) &&
             found->second.at(topic) != 0;
    };
    if (std::ranges::count_if(holders, is_banned_at) != 1 || !is_banned_at(&set.tables)) continue;
    GANTRY_TRY(Broker(connections_, set.tables.leader)
                   .ask(protocol::Command::request(
                            to_int(protocol::RequestCode::kUpdateAndGetGroupForbidden))
                            .with("group", group)
                            .with("topic", topic)
                            .with("readable", "true")));
    bans.erase(topic);
  }
  return {};
}

TopicPlacer::Delay TopicPlacer::delay_of_retiring(Set& set, const std::string& topic,
                                                  Sets holders) {
  const bool is_settled = options_.dry_run || has_settled(set, topic);
  if (!is_settled) return "producers to stop";
  const auto left = GANTRY_TRY(messages_left(connections_, set.tables, holders, topic));
  return join_reasons(left);
}

bool TopicPlacer::has_settled(Set& set, const std::string& topic) {
  Wait& wait = set.waits[topic];
  if (wait.state != set.state_of(topic)) wait = {set.state_of(topic), clock_.steady_us()};
  return std::chrono::microseconds(clock_.steady_us() - wait.since_us) >= options_.settle;
}

}  // namespace gantry::client

// SPDX-License-Identifier: Apache-2.0
#include "cli/mirror/mirror.h"

#include <fmt/core.h>

#include <algorithm>

#include "cli/common/topic_data.h"
#include "cli/migrate/target_settings.h"
#include "protocol/group_topics.h"

namespace gantry::cli {

namespace {

bool may_pass(const Error& error) {
  return error.code == ErrorCode::kTimeout || error.code == ErrorCode::kUnavailable ||
         error.code == ErrorCode::kBusy;
}

}  // namespace

Outcome Mirror::refresh() {
  auto sources = GANTRY_TRY(clusters_.source.masters());
  auto targets = GANTRY_TRY(clusters_.target.masters());
  sources_ = std::move(sources);
  targets_ = std::move(targets);
  GANTRY_TRY(note_leaderless_sources());
  auto plans = make_plans();
  if (!plans) return std::unexpected(plans.error());
  const std::size_t inspected = inspected_.size();
  for (const Plan& plan : *plans) inspect_source(plan);
  if (inspected_.size() > inspected) plans = make_plans();  // a source may hide its pops
  if (!plans) return std::unexpected(plans.error());
  auto before = std::exchange(mirrors_, {});
  bool has_new_topics = false;
  for (const Plan& plan : *plans) {
    const std::pair key(plan.config.topic_name, plan.from_set);
    if (auto known = before.extract(key); known && known.mapped().plan() == plan) {
      mirrors_.insert(std::move(known));
    } else if (auto opened = TopicMirror::open(clusters_, plan)) {
      mirrors_.emplace(key, *std::move(opened));
      has_new_topics = true;
    } else {
      failed(plan, opened.error());
    }
  }
  // A message to a retry topic would otherwise create a group, with the wrong name or settings.
  return has_new_topics ? create_groups() : Outcome();
}

void Mirror::inspect_source(const Plan& plan) {
  if (inspected_.contains(plan.from_address)) return;
  const auto source = BrokerSettings::read(clusters_.source.broker(plan.from_address));
  if (!source && may_pass(source.error())) return;
  Source& known = inspected_[plan.from_address];
  if (!source) return note_hidden_pops(plan, "its configuration is not readable");
  known.has_pop_timers = !source->is_gantry() && source->is_on("timerWheelEnable");
  for (const char* key : {"popConsumerKVServiceEnable", "timerRocksDBEnable"}) {
    if (!source->is_gantry() && source->is_on(key))
      note_hidden_pops(plan, fmt::format("it has {}=true", key));
  }
  const auto target = BrokerSettings::read(clusters_.target.broker(plan.to_address));
  if (!target) return;
  for (const auto& [key, value] : settings_to_match(*source, *target)) {
    if (key == "fileReservedTime" || key == "maxMessageSize" || key == "authenticationEnabled")
      clusters_.target.warn(
          fmt::format("{} needs {}={} to match the source", plan.to_set, key, value));
  }
}

// The source returns such a message through a retry topic when its lease ends.
void Mirror::note_hidden_pops(const Plan& plan, std::string_view why) {
  if (std::exchange(inspected_[plan.from_address].hides_pops, true) || choice_.with_retries) return;
  clusters_.target.warn(
      fmt::format("the unacknowledged POP messages of {} cannot be seen, because {}; they are "
                  "copied when their "
                  "invisible time ends, so keep the mirror running until then",
                  plan.from_set, why));
}

// The topics of such sources cannot be copied, so the mirror must not report that it has caught up.
Outcome Mirror::note_leaderless_sources() {
  const auto members = GANTRY_TRY(clusters_.source.brokers());
  for (const BrokerNode& member : members) source_sets_.insert(member.name);
  for (const std::string& set : source_sets_) {
    if (std::ranges::find(sources_, set, &BrokerNode::name) != sources_.end()) continue;
    errors_.push_back(
        {ErrorCode::kUnavailable, fmt::format("broker set {} of the source has no leader", set)});
  }
  return {};
}

std::expected<std::vector<Mirror::Plan>, Failure> Mirror::make_plans() {
  auto topics = GANTRY_TRY(collect_topics(clusters_.source, sources_));
  const TopicMap all = topics;
  keep_own_topics(topics);
  std::erase_if(topics, [&](const auto& entry) { return !choice_.wants(entry.first); });
  GANTRY_TRY(add_group_topics(all, topics));
  topics_ = topics.size();
  std::vector<Plan> plans;
  for (const auto& [name, topic] : topics) {
    std::map<std::string, std::string> source_of;
    for (const auto& [set, config] : topic.brokers) {
      const BrokerNode& from = *std::ranges::find(sources_, set, &BrokerNode::name);
      const auto to = GANTRY_TRY(target_of(from));
      if (const auto [other, is_free] = source_of.emplace(to.name, set); !is_free) {
        return bad_usage(
            fmt::format("topic {} would be copied from both {} and {} to broker set {}", name,
                        other->second, set, to.name),
            "Each source broker set that has the topic needs its own target broker set.");
      }
      plans.push_back({config, set, from.address, to.name, to.address});
    }
  }
  return plans;
}

Outcome Mirror::add_group_topics(const TopicMap& all, TopicMap& chosen) const {
  TopicMap added;
  for (const auto& [name, topic] : chosen) {
    for (const auto& [set, config] : topic.brokers) {
      const BrokerNode& from = *std::ranges::find(sources_, set, &BrokerNode::name);
      const auto source = inspected_.find(from.address);
      if (!choice_.with_retries && (source == inspected_.end() || !source->second.hides_pops))
        continue;
      const auto groups = GANTRY_TRY(clusters_.source.broker(from.address).groups_of_topic(name));
      for (const std::string& group : groups) {
        std::vector its_topics{protocol::pop_retry_topic(group, name),
                               protocol::pop_retry_topic_v2(group, name)};
        if (choice_.with_retries)
          its_topics.insert(its_topics.end(),
                            {protocol::retry_topic(group), protocol::dlq_topic(group)});
        for (const std::string& its_topic : its_topics) {
          if (const auto found = all.find(its_topic); found != all.end()) added.insert(*found);
        }
      }
    }
  }
  chosen.merge(added);
  return {};
}

std::expected<BrokerNode, Failure> Mirror::target_of(const BrokerNode& source) const {
  const auto renamed = choice_.renamed.find(source.name);
  const std::string& name = renamed == choice_.renamed.end() ? source.name : renamed->second;
  const auto target = std::ranges::find(targets_, name, &BrokerNode::name);
  if (target == targets_.end()) {
    return fail(ExitCode::kNotFound, Cause::kNoBroker,
                fmt::format("the target has no broker set {} with a leader", name),
                fmt::format("Map it to a target broker set: --rename {}={}", source.name,
                            targets_.front().name));
  }
  if (std::ranges::find(sources_, target->address, &BrokerNode::address) != sources_.end()) {
    return bad_usage(
        fmt::format("broker {} belongs to both the source and the target", target->address),
        "--from names the NameServer of the source, and --namesrv that of the target.");
  }
  return *target;
}

void Mirror::look() {
  for_each([](TopicMirror& mirror) { return mirror.look(); });
}

void Mirror::copy_some() {
  for_each([this](TopicMirror& mirror) -> Result<void> {
    const auto copied = GANTRY_TRY(mirror.copy_some());
    copied_ += copied;
    return {};
  });
}

Outcome Mirror::create_groups() {
  const auto at_source = GANTRY_TRY(collect_groups(clusters_.source, sources_));
  const auto at_target = GANTRY_TRY(collect_groups(clusters_.target, targets_));
  for_each([&](TopicMirror& mirror) { return mirror.create_groups(at_source, at_target); });
  return {};
}

Outcome Mirror::copy_groups() {
  // RocketMQ moves a message to its retry topic some time after its lease has ended.
  constexpr std::int64_t kReviveMs = 60'000;
  GANTRY_TRY(create_groups());
  for_each([](TopicMirror& mirror) { return mirror.read_offsets(); });
  const std::int64_t now_ms = clusters_.source.env.clock.wall_ms();
  std::map<std::string, Result<void>> updates;
  for_each([&](TopicMirror& mirror) -> Result<void> {
    const std::string& address = mirror.plan().from_address;
    const auto source = inspected_.find(address);
    if (source == inspected_.end())
      return make_error(ErrorCode::kUnavailable, "the source's configuration has not been read");
    auto& [has_pop_timers, hides_pops, pops] = source->second;
    if (has_pop_timers && !updates.contains(address))
      updates[address] = pops.update(clusters_.source.broker(address), now_ms, now_ms - kReviveMs);
    if (const Result<void>& updated = updates[address]; has_pop_timers && !updated) {
      if (may_pass(updated.error())) return updated;
      has_pop_timers = false;
      note_hidden_pops(mirror.plan(), updated.error().message);
    }
    return mirror.copy_offsets(pops, has_pop_timers && !hides_pops && !choice_.with_retries);
  });
  return {};
}

bool Mirror::caught_up() const {
  return std::ranges::all_of(mirrors_, [](const auto& entry) { return entry.second.caught_up(); });
}

void Mirror::for_each(const std::function<Result<void>(TopicMirror&)>& step) {
  for (auto at = mirrors_.begin(); at != mirrors_.end();) {
    if (clusters_.target.env.stop.stop_requested()) return;
    const auto done = step(at->second);
    if (!done) failed(at->second.plan(), done.error());
    at = done ? std::next(at) : mirrors_.erase(at);
  }
}

void Mirror::failed(const Plan& plan, Error error) {
  error.message = fmt::format("topic {}: {}", plan.config.topic_name, error.message);
  errors_.push_back(std::move(error));
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
#include "state/proposals.h"

#include <fmt/core.h>

#include <algorithm>
#include <cassert>
#include <map>
#include <utility>

#include "base/string_hash.h"
#include "protocol/light_queue.h"
#include "state/completion.h"
#include "state/level_errors.h"

namespace gantry::state {
namespace {

template <class Config>
struct Pending {
  std::uint64_t id = 0;
  std::optional<Config> config;  // nullopt for a deletion
};

// Changes in flight.
template <class Config>
struct Overlay {
  StringMap<std::vector<Pending<Config>>> by_name;  // oldest first, never an empty list
  std::size_t bytes = 0;
};

// Returns the newest in-flight change of `name`, or nullptr if there is none.
template <class Config>
const Pending<Config>* newest(const Overlay<Config>& overlay, std::string_view name) {
  const auto it = overlay.by_name.find(name);
  return it == overlay.by_name.end() ? nullptr : &it->second.back();
}

template <class Config>
void add(Overlay<Config>& overlay, const std::string& name, std::uint64_t id,
         std::optional<Config> config) {
  if (config) overlay.bytes += footprint(*config);
  overlay.by_name[name].push_back(Pending<Config>{id, std::move(config)});
}

template <class Config>
void remove(Overlay<Config>& overlay, const std::vector<std::string>& names, std::uint64_t id) {
  for (const std::string& name : names) {
    const auto it = overlay.by_name.find(name);
    if (it == overlay.by_name.end()) continue;
    for (const Pending<Config>& pending : it->second) {
      if (pending.id != id || !pending.config) continue;
      assert(overlay.bytes >= footprint(*pending.config));
      overlay.bytes -= footprint(*pending.config);
    }
    std::erase_if(it->second, [id](const Pending<Config>& pending) { return pending.id == id; });
    if (it->second.empty()) overlay.by_name.erase(it);
  }
}

template <class Table, class Config>
const Config* find(const Table& table, const Overlay<Config>& overlay, std::string_view name) {
  if (!overlay.by_name.empty()) {
    if (const Pending<Config>* pending = newest(overlay, name)) {
      return pending->config ? &*pending->config : nullptr;
    }
  }
  return table.find(name);
}

template <class Config>
std::size_t growth_of(const Config* before, const Config& after) {
  return memory::growth(before == nullptr ? 0 : footprint(*before), footprint(after));
}

// Calls `done` when all of several appends have completed.
class Join {
 public:
  Join(std::size_t count, Proposals::Done done) : left_(count), done_(std::move(done)) {}
  void report(Result<void> result) {
    if (!result && !error_) error_ = std::move(result).error();
    if (--left_ != 0) return;
    finish(done_, error_ ? Result<void>(std::unexpected(*std::move(error_))) : Result<void>());
  }

 private:
  std::size_t left_;
  std::optional<Error> error_;
  Proposals::Done done_;
};

}  // namespace

struct Proposals::Overlays {
  Overlay<protocol::TopicConfig> topics;
  Overlay<protocol::SubscriptionGroupConfig> groups;
  Overlay<GroupSubscriptions> subscriptions;
  std::map<const memory::MemoryBudget*, std::size_t> setting_bytes;
  std::uint64_t settled = 0;    // counts the changes that have left the view
  std::int32_t raising_to = 0;  // the feature level in flight, or 0

  // Returns a callback that removes change `id` of `names` from the view, and then calls `done`. It
  // is harmless if the view's term has ended.
  template <class Config>
  static Done settle(const std::shared_ptr<Overlays>& view, Overlay<Config> Overlays::* part,
                     std::uint64_t id, std::vector<std::string> names, Done done) {
    return [weak = std::weak_ptr(view), part, id, names = std::move(names),
            done = std::move(done)](Result<void> result) mutable {
      if (const auto alive = weak.lock()) {
        remove((*alive).*part, names, id);
        ++alive->settled;
      }
      finish(done, std::move(result));
    };
  }
};

Proposals::Proposals(StateMachine& machine, replog::CommandLog& log, OffsetManager& offsets,
                     Clock& clock)
    : machine_(machine),
      log_(log),
      offsets_(offsets),
      clock_(clock),
      overlays_(std::make_shared<Overlays>()) {}

Proposals::~Proposals() = default;

std::uint64_t Proposals::view_version() const { return next_id_ + overlays_->settled; }

void Proposals::clear_view() {
  next_id_ = view_version() + 1;
  overlays_ = std::make_shared<Overlays>();
}

void Proposals::begin_term(Term term) {
  assert(term >= term_);
  clear_view();
  term_ = term;
  leading_ = true;
  offsets_.begin_term(term);
}

void Proposals::end_term() {
  leading_ = false;
  clear_view();
  offsets_.end_term();
}

void Proposals::limit(TableBudgets shares) {
  topic_budget_.set_bytes_max(shares.topics);
  group_budget_.set_bytes_max(shares.groups);
  subscription_budget_.set_bytes_max(shares.subscriptions);
  for (memory::MemoryBudget* share : {&user_budget_, &ban_budget_, &mode_budget_}) {
    share->set_bytes_max(shares.settings);
  }
  stored_queues_ = std::move(shares.stored_queues);
}

Result<void> Proposals::admit(std::span<const protocol::TopicConfig> topics, For whom) {
  if (whom == For::kBroker) return {};
  std::size_t more = 0;
  for (const auto& topic : topics) more += growth_of(find_topic(topic.topic_name), topic);
  const std::size_t used =
      std::max(machine_.topics().bytes(), stored_queues_() * kQueueBytes) + overlays_->topics.bytes;
  return whom == For::kClient ? topic_budget_.admit(used, more)
                              : topic_budget_.admit_to_reserve(used, more);
}

Result<void> Proposals::admit(std::span<const protocol::SubscriptionGroupConfig> groups) {
  std::size_t more = 0;
  for (const auto& group : groups) {
    more += growth_of(find(machine_.groups(), overlays_->groups, group.group_name), group);
  }
  return group_budget_.admit(machine_.groups().bytes() + overlays_->groups.bytes, more);
}

const protocol::TopicConfig* Proposals::find_topic(std::string_view name) const {
  return find(machine_.topics(), overlays_->topics, name);
}

bool Proposals::is_topic_unsettled(std::string_view name) const {
  const auto changes = overlays_->topics.by_name.find(name);
  if (changes == overlays_->topics.by_name.end()) return false;
  return machine_.topics().find(name) == nullptr ||
         std::ranges::any_of(changes->second, [](const auto& change) { return !change.config; });
}

const protocol::SubscriptionGroupConfig* Proposals::find_group(std::string_view name) const {
  if (const auto* const stored = find(machine_.groups(), overlays_->groups, name)) return stored;
  if (!has_light_groups_ || !protocol::is_valid_light_queue_name(name)) return nullptr;
  light_group_.group_name = name;
  return &light_group_;
}

const GroupSubscriptions* Proposals::find_subscriptions(std::string_view group) const {
  return find(machine_.subscriptions(), overlays_->subscriptions, group);
}

CommandStamp Proposals::stamp() const { return CommandStamp{clock_.wall_ms(), term_}; }

Result<void> Proposals::check(const EncodedCommand& command) const {
  if (!leading_) return std::unexpected(not_leading());
  if (command.body.size() > kCommandBytesMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("the change takes {} bytes, at most {} are allowed at a time",
                                  command.body.size(), kCommandBytesMax));
  }
  if (command.feature_level <= feature_level()) return {};
  return make_error(ErrorCode::kUnsupported,
                    level_too_low("the change", command.feature_level, feature_level()));
}

std::int32_t Proposals::feature_level() const {
  return std::max(machine_.feature_level(), overlays_->raising_to);
}

void Proposals::append(EncodedCommand command, Done done) {
  if (auto allowed = check(command); !allowed) return finish(done, std::move(allowed));
  log_.append_command(
      std::move(command.body),
      [done = std::move(done)](Result<void> result) mutable { finish(done, std::move(result)); });
}

void Proposals::append_setting(EncodedCommand command, memory::MemoryBudget& share,
                               std::size_t used, std::size_t more, Done done) {
  if (auto allowed = check(command); !allowed) return finish(done, std::move(allowed));
  std::size_t& on_their_way = overlays_->setting_bytes[&share];
  if (auto admitted = share.admit(used + on_their_way, more); !admitted) {
    return finish(done, std::move(admitted));
  }
  on_their_way += more;
  append(std::move(command), [view = std::weak_ptr(overlays_), of = &share, more,
                              done = std::move(done)](Result<void> result) mutable {
    if (const auto alive = view.lock()) alive->setting_bytes[of] -= more;
    finish(done, std::move(result));
  });
}

void Proposals::put_topics(std::vector<protocol::TopicConfig> topics, Done done, For whom) {
  std::erase_if(topics, [this](const protocol::TopicConfig& config) {
    const protocol::TopicConfig* applied = machine_.topics().find(config.topic_name);
    return applied != nullptr && *applied == config &&
           newest(overlays_->topics, config.topic_name) == nullptr;
  });
  EncodedCommand command = put_topics_command(stamp(), topics);
  if (auto allowed = check(command); !allowed) return finish(done, std::move(allowed));
  if (topics.empty()) return finish(done, {});
  if (auto admitted = admit(topics, whom); !admitted) return finish(done, std::move(admitted));
  const std::uint64_t id = next_id_++;
  std::vector<std::string> names;
  for (protocol::TopicConfig& config : topics) {
    names.push_back(config.topic_name);
    add<protocol::TopicConfig>(overlays_->topics, names.back(), id, std::move(config));
  }
  log_.append_command(std::move(command.body), Overlays::settle(overlays_, &Overlays::topics, id,
                                                                std::move(names), std::move(done)));
}

void Proposals::delete_topics(std::vector<std::string> names, Done done) {
  EncodedCommand command = delete_topics_command(stamp(), names);
  if (auto allowed = check(command); !allowed) return finish(done, std::move(allowed));
  offsets_.flush({});  // otherwise, offsets written after the delete would reappear
  const std::uint64_t id = next_id_++;
  for (const std::string& name : names) {
    add<protocol::TopicConfig>(overlays_->topics, name, id, std::nullopt);
  }
  log_.append_command(std::move(command.body), Overlays::settle(overlays_, &Overlays::topics, id,
                                                                std::move(names), std::move(done)));
}

void Proposals::put_groups(std::vector<protocol::SubscriptionGroupConfig> groups, Done done,
                           For whom) {
  std::erase_if(groups, [this](const protocol::SubscriptionGroupConfig& config) {
    const protocol::SubscriptionGroupConfig* applied = machine_.groups().find(config.group_name);
    return applied != nullptr && *applied == config &&
           newest(overlays_->groups, config.group_name) == nullptr;
  });
  EncodedCommand command = put_groups_command(stamp(), groups);
  if (auto allowed = check(command); !allowed) return finish(done, std::move(allowed));
  if (groups.empty()) return finish(done, {});
  if (whom != For::kBroker) {
    if (auto admitted = admit(groups); !admitted) return finish(done, std::move(admitted));
  }
  const std::uint64_t id = next_id_++;
  std::vector<std::string> names;
  for (protocol::SubscriptionGroupConfig& config : groups) {
    names.push_back(config.group_name);
    add<protocol::SubscriptionGroupConfig>(overlays_->groups, names.back(), id, std::move(config));
  }
  log_.append_command(std::move(command.body), Overlays::settle(overlays_, &Overlays::groups, id,
                                                                std::move(names), std::move(done)));
}

void Proposals::delete_group(std::string_view name, CleanOffsets clean, Done done) {
  EncodedCommand command = delete_group_command(stamp(), name, clean);
  if (auto allowed = check(command); !allowed) return finish(done, std::move(allowed));
  if (clean == CleanOffsets::kYes) offsets_.flush({});
  const std::uint64_t id = next_id_++;
  std::vector<std::string> names = {std::string(name)};
  add<protocol::SubscriptionGroupConfig>(overlays_->groups, names.front(), id, std::nullopt);
  add<GroupSubscriptions>(overlays_->subscriptions, names.front(), id, std::nullopt);
  Done of_group = Overlays::settle(overlays_, &Overlays::groups, id, names, std::move(done));
  log_.append_command(std::move(command.body),
                      Overlays::settle(overlays_, &Overlays::subscriptions, id, std::move(names),
                                       std::move(of_group)));
}

void Proposals::set_forbidden(std::vector<ForbiddenEntry> entries, Done done) {
  const GroupTable& groups = machine_.groups();
  std::size_t more = 0;
  for (const auto& [group, topic, bits] : entries) {
    if (bits != 0 && groups.forbidden(group, topic) == 0) more += footprint_of_ban(group, topic);
  }
  append_setting(set_forbidden_command(stamp(), entries), ban_budget_, groups.forbidden_bytes(),
                 more, std::move(done));
}

void Proposals::set_feature_level(std::int32_t level, Done done) {
  if (level > machine_.supported_level()) {
    return finish(done, make_error(ErrorCode::kUnsupported,
                                   fmt::format("feature level {} is not supported by the leader, "
                                               "which is at {}",
                                               level, machine_.supported_level())));
  }
  const std::int32_t before = std::exchange(overlays_->raising_to, level);
  append(set_feature_level_command(stamp(), level),
         [before, view = std::weak_ptr(overlays_),
          done = std::move(done)](Result<void> result) mutable {
           // If the append failed, later commands must not rely on the new level.
           const auto alive = view.lock();
           if (!result && alive) alive->raising_to = before;
           finish(done, std::move(result));
         });
}

void Proposals::count_checks(std::span<const LogPosition> positions, Done done) {
  append(count_checks_command(stamp(), positions), std::move(done));
}

void Proposals::set_topic_begins(std::span<const TopicBegin> begins, Done done) {
  append(set_topic_begins_command(stamp(), begins), std::move(done));
}

void Proposals::set_queue_ends(std::span<const QueueEnd> ends, LogPosition seen_at, Done done) {
  append(set_queue_ends_command(stamp(), ends, seen_at), std::move(done));
}

void Proposals::add_fork(std::span<const QueueEnd> ends, LogPosition position, Done done) {
  append(add_fork_command(stamp(), ends, position), std::move(done));
}

void Proposals::set_site_retention(const SiteRetention& retention, Done done) {
  append(set_site_retention_command(stamp(), retention), std::move(done));
}

void Proposals::set_topic_starts(const TopicStarts& starts, Done done) {
  append(set_topic_starts_command(stamp(), starts), std::move(done));
}

void Proposals::change_tier(const TierChange& change, Done done) {
  append(change_tier_command(stamp(), change), std::move(done));
}

void Proposals::trim_log(LogPosition position, Done done) {
  append(trim_log_command(stamp(), position), std::move(done));
}

void Proposals::set_delay_offset(const DelayOffsetEntry& entry, Done done) {
  append(set_delay_offsets_command(stamp(), {&entry, 1}), std::move(done));
}

void Proposals::compare_state(Done done) {
  append(compare_state_command(stamp(), machine_.last_digest()), std::move(done));
}

void Proposals::lock_queues(std::string_view group, std::string_view client,
                            std::span<const LockedQueue> queues, std::int64_t now_ms,
                            std::int64_t expired_before_ms, Done done) {
  append(lock_queues_command({now_ms, term_}, group, client, queues, expired_before_ms),
         std::move(done));
}

void Proposals::unlock_queues(std::string_view group, std::string_view client,
                              std::span<const LockedQueue> queues, Done done) {
  append(unlock_queues_command(stamp(), group, client, queues), std::move(done));
}

void Proposals::put_subscriptions(std::string_view group, GroupSubscriptions subscriptions,
                                  Done done) {
  EncodedCommand command = put_subscriptions_command(stamp(), group, subscriptions);
  if (auto allowed = check(command); !allowed) return finish(done, std::move(allowed));
  const std::size_t used = machine_.subscriptions().bytes() + overlays_->subscriptions.bytes;
  const std::size_t more =
      subscriptions.topics.empty() ? 0 : growth_of(find_subscriptions(group), subscriptions);
  if (auto admitted = subscription_budget_.admit(used, more); !admitted) {
    return finish(done, std::move(admitted));
  }
  const std::uint64_t id = next_id_++;
  std::vector<std::string> names = {std::string(group)};
  std::optional<GroupSubscriptions> kept;
  if (!subscriptions.topics.empty()) kept = std::move(subscriptions);
  add<GroupSubscriptions>(overlays_->subscriptions, names.front(), id, std::move(kept));
  log_.append_command(
      std::move(command.body),
      Overlays::settle(overlays_, &Overlays::subscriptions, id, std::move(names), std::move(done)));
}

void Proposals::step_clock(const ClockStep& step, Done done) {
  append(step_clock_command(stamp(), step), std::move(done));
}

void Proposals::pop(std::span<const PopStep> steps, Done done) {
  OffsetLoad more;
  for (const PopStep& step : steps) {
    const auto* const take = std::get_if<PopTake>(&step.what);
    if (take != nullptr && !take->from) more += load_of(step.of.group, step.of.topic, 1);
  }
  append(pop_command(stamp(), steps), offsets_.reserve(more, std::move(done)));
}

Result<void> Proposals::admit_request_mode() {
  std::size_t used = overlays_->setting_bytes[&mode_budget_];
  for (const auto& [topic, groups] : machine_.request_modes().modes) {
    used += groups.size() * kRequestModeBytes;
  }
  return mode_budget_.admit(used, kRequestModeBytes);
}

void Proposals::put_request_mode(const protocol::SetMessageRequestMode& mode, Done done) {
  std::size_t modes = 0;
  bool known = false;
  for (const auto& [topic, groups] : machine_.request_modes().modes) {
    modes += groups.size();
    known = known || (topic == mode.topic && groups.contains(mode.consumer_group));
  }
  append_setting(put_request_mode_command(stamp(), mode), mode_budget_, modes * kRequestModeBytes,
                 known ? 0 : kRequestModeBytes, std::move(done));
}

void Proposals::change_lite_subscriptions(std::span<const LiteSubscriptionChange> changes,
                                          Done done) {
  append(change_lite_subscriptions_command(stamp(), changes), std::move(done));
}

void Proposals::delete_lites(std::string_view topic, std::span<const std::string> lites,
                             LogPosition before, Done done) {
  append(delete_lites_command(stamp(), topic, lites, before), std::move(done));
}

void Proposals::change_user(const UserChange& change, Done done) {
  const UserTable& users = machine_.users();
  append_setting(change_user_command(stamp(), change), user_budget_, users.bytes(),
                 users.growth_by(change), std::move(done));
}

void Proposals::delete_user(std::string_view name, Done done) {
  append(delete_user_command(stamp(), name), std::move(done));
}

void Proposals::change_rules(const RulesChange& change, Done done) {
  const UserTable& users = machine_.users();
  append_setting(change_rules_command(stamp(), change), user_budget_, users.bytes(),
                 users.growth_by(change), std::move(done));
}

void Proposals::put_quota(const protocol::Quota& quota, Done done) {
  append(put_quota_command(stamp(), quota), std::move(done));
}

void Proposals::set_creator(protocol::QuotaKind kind, std::string_view user,
                            std::span<const std::string> names, Done done) {
  append(set_creator_command(stamp(), kind, user, names), std::move(done));
}

void Proposals::import(const ImportedState& imported, Done done) {
  std::vector<EncodedCommand> commands = import_state_commands(stamp(), imported);
  auto join = std::make_shared<Join>(commands.size(), std::move(done));
  for (EncodedCommand& command : commands) {
    append(std::move(command), [join](Result<void> result) { join->report(std::move(result)); });
  }
}

}  // namespace gantry::state

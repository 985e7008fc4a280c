// SPDX-License-Identifier: Apache-2.0
#include "state/state_machine.h"

#include <fmt/core.h>

#include <algorithm>
#include <cassert>
#include <limits>
#include <utility>

#include "protocol/light_queue.h"
#include "state.pb.h"
#include "state/arena_command.h"
#include "state/level_errors.h"
#include "state/proto_codec.h"

namespace gantry::state {
namespace {

void bump(protocol::DataVersion& version, const proto::Command& command) {
  ++version.counter;
  version.timestamp_ms = command.timestamp_ms();
  version.state_version = command.state_version();
}

Result<void> check_parallel(const proto::QueueOffsets& offsets) {
  if (offsets.queue_ids_size() == offsets.offsets_size()) return {};
  return make_error(ErrorCode::kCorrupt,
                    fmt::format("offsets of {}@{}: {} queue ids but {} offsets", offsets.topic(),
                                offsets.group(), offsets.queue_ids_size(), offsets.offsets_size()));
}

}  // namespace

StateMachine::StateMachine(std::int32_t supported_level) : supported_level_(supported_level) {}

void StateMachine::add_listener(Listener* listener) { listeners_.push_back(listener); }

void StateMachine::remove_listener(Listener* listener) { std::erase(listeners_, listener); }

Result<void> StateMachine::apply(LogPosition record_end, std::string_view command_body) {
  if (record_end <= applied_) return {};
  ArenaCommand held;
  proto::Command& command = held.get();
  if (command_body.size() > std::numeric_limits<int>::max() ||
      !command.ParseFromArray(command_body.data(), static_cast<int>(command_body.size()))) {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("command record ending at {} does not decode", record_end.v));
  }
  if (command.feature_level() > supported_level_) {
    return make_error(ErrorCode::kUnsupported,
                      release_too_old(fmt::format("the command record ending at {}", record_end.v),
                                      command.feature_level(), supported_level_));
  }
  keep_rows_for(command);
  if (auto applied = apply_command(record_end, command); !applied) {
    Error error = std::move(applied).error();
    error.message = fmt::format("command record ending at {}: {}", record_end.v, error.message);
    return std::unexpected(std::move(error));
  }
  assert(feature_level_ <= supported_level_);
  if (!command.has_commit_offsets() && !command.has_pop() && !command.has_lock_queues() &&
      !command.has_set_delay_offsets()) {
    ++settings_version_;
  }
  if (forks_.expires_some(command.timestamp_ms())) keep_table(Table::kForks);
  forks_.expire(command.timestamp_ms());
  applied_ = record_end;
  return {};
}

Result<void> StateMachine::apply_command(LogPosition record_end, const proto::Command& command) {
  switch (command.body_case()) {
    case proto::Command::kPutTopics:
      return apply_put_topics(record_end, command);
    case proto::Command::kDeleteTopics:
      apply_delete_topics(command);
      return {};
    case proto::Command::kPutGroups:
      return apply_put_groups(command);
    case proto::Command::kDeleteGroup:
      apply_delete_group(command);
      return {};
    case proto::Command::kCommitOffsets:
      return apply_commit_offsets(command);
    case proto::Command::kResetOffsets:
      return apply_reset_offsets(command);
    case proto::Command::kDeleteOffsets:
      return apply_delete_offsets(command);
    case proto::Command::kCloneOffsets:
      return apply_clone_offsets(command);
    case proto::Command::kSetForbidden:
      apply_set_forbidden(command);
      return {};
    case proto::Command::kSetDelayOffsets:
      apply_set_delay_offsets(command);
      return {};
    case proto::Command::kSetFeatureLevel:
      return apply_set_feature_level(record_end, command);
    case proto::Command::kTrimLog:
      apply_trim_log(command);
      return {};
    case proto::Command::kImportState:
      return apply_import(record_end, command);
    case proto::Command::kLockQueues:
      apply_lock_queues(command);
      return {};
    case proto::Command::kUnlockQueues:
      apply_unlock_queues(command);
      return {};
    case proto::Command::kCompareState:
      apply_compare_state(record_end, command);
      return {};
    case proto::Command::kPutSubscriptions:
      return apply_put_subscriptions(command);
    case proto::Command::kCountChecks:
      apply_count_checks(command);
      return {};
    case proto::Command::kSetTopicBegins:
      return apply_set_topic_begins(record_end, command);
    case proto::Command::kSetQueueEnds:
      return apply_set_queue_ends(command);
    case proto::Command::kSetTopicStarts:
      return apply_set_topic_starts(command);
    case proto::Command::kChangeTier:
      return apply_change_tier(record_end, command);
    case proto::Command::kStepClock:
      clock_steps_.add({LogPosition(command.step_clock().before()), command.step_clock().by_ms(),
                        command.step_clock().ahead_ms()});
      if (feature_level_ >= kTimersLevel) timers_.stepped_ms_ += command.step_clock().by_ms();
      return {};
    case proto::Command::kPop:
      return apply_pop(command);
    case proto::Command::kPutRequestMode:
      return apply_put_request_mode(command);
    case proto::Command::kChangeLiteSubscriptions:
      apply_change_lite_subscriptions(command);
      return {};
    case proto::Command::kDeleteLites:
      apply_delete_lites(command);
      return {};
    case proto::Command::kChangeUser:
      return apply_change_user(command);
    case proto::Command::kDeleteUser:
      users_.erase(command.delete_user().name());
      return {};
    case proto::Command::kChangeRules:
      return apply_change_rules(command);
    case proto::Command::kPutQuota:
      return put_quota(command.put_quota());
    case proto::Command::kSetCreator:
      return set_creators(command.set_creator());
    case proto::Command::kAddFork:
      return add_fork_part(command.add_fork());
    case proto::Command::kSetSiteRetention:
      site_retention_ = from_proto(command.set_site_retention());
      return {};
    case proto::Command::BODY_NOT_SET:
      break;
  }
  return make_error(ErrorCode::kCorrupt, "no command that this build knows");
}

Result<void> StateMachine::apply_put_topics(LogPosition record_end, const proto::Command& command) {
  std::vector<protocol::TopicConfig> configs;
  for (const proto::TopicConfig& in : command.put_topics().topics()) {
    configs.push_back(GANTRY_TRY(from_proto(in)));
  }
  // Below this level, store 0, so that the tables equal those of members that lack this feature.
  const LogPosition made_at = feature_level_ >= kTopicBeginsLevel ? record_end : LogPosition(0);
  std::vector<std::string> changed;
  for (protocol::TopicConfig& config : configs) {
    std::string name = config.topic_name;
    if (topics_.put(std::move(config), made_at)) changed.push_back(std::move(name));
  }
  if (changed.empty()) return {};
  bump(topics_.mutable_version(), command);
  notify([&](Listener& listener) { listener.on_topics_changed(changed); });
  return {};
}

void StateMachine::apply_delete_topics(const proto::Command& command) {
  std::vector<std::string> deleted;
  std::vector<std::string> named;
  for (const std::string& name : command.delete_topics().names()) {
    if (topics_.erase(name)) deleted.push_back(name);
    if (name.empty()) continue;
    named.push_back(name);
    if (const LiteTable::Topics* lites = lites_.of(name)) {
      std::vector<std::string> queues;
      for (const auto& [lite, of_lite] : *lites) queues.push_back(protocol::lite_queue(name, lite));
      lites_.erase_topic(name);
      forget_progress(queues);
    }
    request_modes_.modes.erase(name);
    quotas_.erase_creator(protocol::QuotaKind::kTopic, name);
  }
  for (const std::string& name : deleted) expire_light_queues_of(name);
  note_deleted_topics(deleted, command.timestamp_ms());
  subscriptions_.forget_starts(named);
  if (forget_progress(named)) bump(offsets_.mutable_version(), command);
  if (!deleted.empty()) bump(topics_.mutable_version(), command);
  if (!deleted.empty()) {
    notify([&](Listener& listener) { listener.on_topics_changed(deleted); });
  }
}

Result<void> StateMachine::apply_put_groups(const proto::Command& command) {
  std::vector<protocol::SubscriptionGroupConfig> configs;
  for (const proto::GroupConfig& in : command.put_groups().groups()) {
    configs.push_back(GANTRY_TRY(from_proto(in)));
  }
  std::vector<std::string> changed;
  for (protocol::SubscriptionGroupConfig& config : configs) {
    std::string name = config.group_name;
    if (groups_.put(std::move(config))) changed.push_back(std::move(name));
  }
  if (changed.empty()) return {};
  bump(groups_.mutable_version(), command);
  notify([&](Listener& listener) { listener.on_groups_changed(changed); });
  return {};
}

void StateMachine::apply_delete_group(const proto::Command& command) {
  const proto::DeleteGroup& body = command.delete_group();
  const std::vector<std::string> names = {body.name()};
  const bool deleted = groups_.erase(body.name());
  locks_.remove(body.name());
  quotas_.erase_creator(protocol::QuotaKind::kGroup, body.name());
  subscriptions_.remove(body.name());
  for (auto& [topic, groups] : request_modes_.modes) groups.erase(body.name());
  std::erase_if(request_modes_.modes, [](const auto& of_topic) { return of_topic.second.empty(); });
  if (deleted) bump(groups_.mutable_version(), command);
  if (!body.name().empty()) pops_.drop(body.name(), "");
  lite_subscriptions_.erase_group(body.name());
  if (body.clean_offsets() && !body.name().empty()) {
    if (offsets_.remove(body.name(), "")) bump(offsets_.mutable_version(), command);
    notify([&](Listener& listener) { listener.on_offsets_removed(body.name(), ""); });
  }
  if (deleted) {
    notify([&](Listener& listener) { listener.on_groups_changed(names); });
  }
}

Result<void> StateMachine::apply_commit_offsets(const proto::Command& command) {
  const proto::CommitOffsets& body = command.commit_offsets();
  for (const proto::QueueOffsets& offsets : body.offsets()) GANTRY_TRY(check_parallel(offsets));
  for (const proto::QueueSet& set : body.consumed_resets()) {
    for (const std::int32_t queue_id : set.queue_ids()) {
      offsets_.consume_reset(set.group(), set.topic(), queue_id);
    }
  }
  for (const proto::QueueOffsets& offsets : body.offsets()) {
    for (int i = 0; i < offsets.queue_ids_size(); ++i) {
      offsets_.commit(offsets.group(), offsets.topic(), offsets.queue_ids(i),
                      QueueOffset(offsets.offsets(i)));
    }
  }
  bump(offsets_.mutable_version(), command);
  return {};
}

Result<void> StateMachine::apply_reset_offsets(const proto::Command& command) {
  const proto::ResetOffsets& body = command.reset_offsets();
  for (const proto::QueueOffsets& offsets : body.offsets()) GANTRY_TRY(check_parallel(offsets));
  for (const proto::QueueOffsets& offsets : body.offsets()) {
    for (int i = 0; i < offsets.queue_ids_size(); ++i) {
      offsets_.reset(offsets.group(), offsets.topic(), offsets.queue_ids(i),
                     QueueOffset(offsets.offsets(i)), body.pending());
      pops_.drop(offsets.group(), offsets.topic(), offsets.queue_ids(i));
    }
  }
  bump(offsets_.mutable_version(), command);
  return {};
}

Result<void> StateMachine::apply_delete_offsets(const proto::Command& command) {
  const proto::DeleteOffsets& body = command.delete_offsets();
  if (body.group().empty() && body.topic().empty()) {
    return make_error(ErrorCode::kCorrupt, "deletion of offsets names neither group nor topic");
  }
  if (offsets_.remove(body.group(), body.topic())) bump(offsets_.mutable_version(), command);
  pops_.drop(body.group(), body.topic());
  notify([&](Listener& listener) { listener.on_offsets_removed(body.group(), body.topic()); });
  return {};
}

Result<void> StateMachine::apply_clone_offsets(const proto::Command& command) {
  const proto::CloneOffsets& body = command.clone_offsets();
  if (body.source_group().empty() || body.target_group().empty()) {
    return make_error(ErrorCode::kCorrupt, "clone of offsets without source or target group");
  }
  offsets_.clone(body.source_group(), body.target_group(), body.topic());
  pops_.drop(body.target_group(), body.topic());
  bump(offsets_.mutable_version(), command);
  return {};
}

void StateMachine::apply_set_forbidden(const proto::Command& command) {
  std::vector<std::string> changed;
  for (const proto::Forbidden& entry : command.set_forbidden().entries()) {
    if (groups_.set_forbidden(entry.group(), entry.topic(), entry.bits())) {
      changed.push_back(entry.group());
    }
  }
  if (changed.empty()) return;
  bump(groups_.mutable_version(), command);
  notify([&](Listener& listener) { listener.on_groups_changed(changed); });
}

void StateMachine::apply_set_delay_offsets(const proto::Command& command) {
  for (const proto::DelayOffset& entry : command.set_delay_offsets().offsets()) {
    delays_.set(entry.level(), QueueOffset(entry.offset()));
  }
  bump(delays_.mutable_version(), command);
}

Result<void> StateMachine::apply_set_feature_level(LogPosition record_end,
                                                   const proto::Command& command) {
  const std::int32_t level = command.set_feature_level().level();
  if (level > supported_level_) {
    return make_error(ErrorCode::kUnsupported,
                      release_too_old("the broker set", level, supported_level_));
  }
  if (level <= feature_level_) return {};
  if (feature_level_ < kSafeDefaultsLevel && level >= kSafeDefaultsLevel)
    exact_begins_after_ = record_end;
  feature_level_ = level;
  return {};
}

void StateMachine::apply_trim_log(const proto::Command& command) {
  const LogPosition position(command.trim_log().position());
  if (position <= trim_ || (tier_.is_enabled() && position > tier_.offloaded_end())) return;
  trim_ = position;
  epochs_.trim(position);
  transactions_.remove_before(position);
  clock_steps_.remove_before(retained_from());
  if (feature_level_ >= kLightRetentionLevel) lites_.raise_first_light_offset(retained_from());
  forget_progress(lites_.trim(retained_from()));
  notify([&](Listener& listener) { listener.on_trim(position); });
}

void StateMachine::apply_lock_queues(const proto::Command& command) {
  const proto::LockQueues& body = command.lock_queues();
  locks_.drop_expired(body.expired_before_ms());
  for (const proto::LockedQueue& queue : body.queues()) {
    locks_.put(body.group(), from_proto(queue), {body.client(), command.timestamp_ms()});
  }
}

void StateMachine::apply_unlock_queues(const proto::Command& command) {
  const proto::UnlockQueues& body = command.unlock_queues();
  for (const proto::LockedQueue& queue : body.queues()) {
    locks_.release(body.group(), body.client(), from_proto(queue));
  }
}

Result<void> StateMachine::apply_put_subscriptions(const proto::Command& command) {
  const proto::GroupSubscriptions& body = command.put_subscriptions().subscriptions();
  auto subscriptions = GANTRY_TRY(from_proto(body));
  if (groups_.find(body.group()) == nullptr) return {};
  subscriptions_.put(body.group(), std::move(subscriptions));
  return {};
}

Result<void> StateMachine::apply_pop(const proto::Command& command) {
  std::vector<PopStep> steps;
  for (const proto::PopStep& in : command.pop().steps()) {
    steps.push_back(GANTRY_TRY(from_proto(in)));
  }
  for (const PopStep& step : steps) {
    const auto& [group, topic, queue_id] = step.of;
    const bool is_light = feature_level_ >= kLightQueuesLevel && protocol::has_light_prefix(group);
    if ((groups_.find(group) == nullptr && !is_light) || !has_queues_of(topic)) continue;
    const auto committed = offsets_.committed(group, topic, queue_id);
    const auto begin = pops_.apply(step, committed);
    if (!begin) continue;
    offsets_.consume_reset(group, topic, queue_id);
    offsets_.commit(group, topic, queue_id, *begin);
    assert(offsets_.committed(group, topic, queue_id) == begin);  // or the window is invalid
  }
  bump(offsets_.mutable_version(), command);
  return {};
}

Result<void> StateMachine::apply_put_request_mode(const proto::Command& command) {
  auto mode = GANTRY_TRY(from_proto(command.put_request_mode().mode()));
  const auto is_light = [this](std::string_view name) {
    return feature_level_ >= kLightModesLevel && protocol::is_valid_light_queue_name(name);
  };
  if ((topics_.find(mode.topic) == nullptr && !is_light(mode.topic)) ||
      (groups_.find(mode.consumer_group) == nullptr && !is_light(mode.consumer_group))) {
    return {};
  }
  request_modes_.modes[mode.topic].insert_or_assign(mode.consumer_group, mode);
  return {};
}

bool StateMachine::has_queues_of(std::string_view topic) const {
  return topics_.find(topic) != nullptr || lites_.find_queue(topic) != nullptr;
}

void StateMachine::apply_lite(LogPosition record_end, const LiteMessage& message) {
  applied_ = std::max(applied_, record_end);
  constexpr QueueOffset kOffsetMax(std::int64_t{1} << 56);  // only a forged record has more
  if (message.offset >= kOffsetMax) return;
  keep_row(Table::kLites, message.topic, message.lite);
  if (message.topic == LiteTable::kLightQueues) {
    if (feature_level_ >= kLightQueuesLevel && protocol::is_valid_light_queue_name(message.lite)) {
      // Without the link, the table keeps the place of the queue's last message before the fork.
      LiteMessage added = message;
      if (!forks_.forks().empty() && added.previous < forks_.forks().back().position)
        added.previous = LiteMessage::kNoPrevious;
      if (feature_level_ < kLightSourcesLevel) added.source = {};
      lites_.add(added);
    }
    return;
  }
  const protocol::TopicConfig* const topic = topics_.find(message.topic);
  if (feature_level_ < kLiteLevel || topic == nullptr || !topic->has_lites()) return;
  if (protocol::is_valid_lite_name(message.lite)) lites_.add(message);
}

void StateMachine::apply_change_lite_subscriptions(const proto::Command& command) {
  for (const proto::LiteSubscriptionChange& in : command.change_lite_subscriptions().changes()) {
    if (topics_.find(in.topic()) == nullptr || groups_.find(in.group()) == nullptr) continue;
    lite_subscriptions_.change(from_proto(in));
  }
}

void StateMachine::apply_delete_lites(const proto::Command& command) {
  const proto::DeleteLites& body = command.delete_lites();
  std::vector<std::string> queues;
  for (const std::string& name : body.names()) {
    if (!lites_.erase(body.topic(), name, LogPosition(body.before()))) continue;
    queues.push_back(
        body.topic() == LiteTable::kLightQueues ? name : protocol::lite_queue(body.topic(), name));
  }
  forget_progress(queues);
}

Result<void> StateMachine::apply_change_user(const proto::Command& command) {
  const auto change = GANTRY_TRY(from_proto(command.change_user()));
  users_.change(change);
  return {};
}

Result<void> StateMachine::apply_change_rules(const proto::Command& command) {
  const auto change = GANTRY_TRY(from_proto(command.change_rules()));
  users_.change(change);
  return {};
}

bool StateMachine::forget_progress(std::span<const std::string> topics) {
  if (topics.empty()) return false;
  const TopicNames names(topics.begin(), topics.end());
  keep_progress(names);
  const bool had_offsets = offsets_.remove(names);
  pops_.drop(names);
  // Also without committed offsets: a leader may hold some that are not in the log yet.
  notify([&](Listener& listener) { listener.on_topics_forgotten(names); });
  return had_offsets;
}

Result<void> StateMachine::apply_import(LogPosition record_end, const proto::Command& command) {
  const proto::ImportState& body = command.import_state();
  if (body.part() < 0 || body.part() >= body.part_count()) {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("import part {} of {}", body.part(), body.part_count()));
  }
  // A part is missing because its append failed. Ignore the rest; the leader restarts the import.
  if (body.part() != 0 && body.part() != import_next_part_) return {};

  std::vector<protocol::TopicConfig> topics;
  for (const proto::TopicConfig& in : body.topics()) {
    topics.push_back(GANTRY_TRY(from_proto(in)));
  }
  std::vector<protocol::SubscriptionGroupConfig> groups;
  for (const proto::GroupConfig& in : body.groups()) {
    groups.push_back(GANTRY_TRY(from_proto(in)));
  }
  for (const proto::QueueOffsets& offsets : body.offsets()) GANTRY_TRY(check_parallel(offsets));
  std::vector<protocol::SetMessageRequestMode> modes;
  for (const proto::RequestMode& in : body.request_modes()) {
    modes.push_back(GANTRY_TRY(from_proto(in)));
  }
  std::vector<PopHeld> pops;
  for (const proto::PopWindow& in : body.pop_windows()) {
    pops.push_back(GANTRY_TRY(from_proto(in)));
  }

  if (body.part() == 0) begin_import(command);
  for (protocol::TopicConfig& config : topics) topics_.put(std::move(config));
  for (protocol::SubscriptionGroupConfig& config : groups) groups_.put(std::move(config));
  for (const proto::Forbidden& entry : body.forbidden()) {
    groups_.set_forbidden(entry.group(), entry.topic(), entry.bits());
  }
  for (const proto::QueueOffsets& offsets : body.offsets()) {
    for (int i = 0; i < offsets.queue_ids_size(); ++i) {
      offsets_.commit(offsets.group(), offsets.topic(), offsets.queue_ids(i),
                      QueueOffset(offsets.offsets(i)));
    }
  }
  for (const proto::DelayOffset& entry : body.delay_offsets()) {
    delays_.set(entry.level(), QueueOffset(entry.offset()));
  }
  for (const proto::OpenTransaction& open : body.transactions()) {
    transactions_.put(from_proto(open));
  }
  for (const protocol::SetMessageRequestMode& mode : modes) {
    request_modes_.modes[mode.topic].insert_or_assign(mode.consumer_group, mode);
  }
  for (PopHeld& held : pops) {
    offsets_.commit(held.of.group, held.of.topic, held.of.queue_id, held.leases.begin()->first);
    pops_.restore(std::move(held));
  }
  for (const proto::ReplacedTimer& timer : body.replaced_timers()) {
    timers_.replaced_.insert({timer.out_ms(), LogPosition(timer.position())});
  }
  import_next_part_ = body.part() + 1 == body.part_count() ? 0 : body.part() + 1;
  if (import_next_part_ == 0 && feature_level_ >= kTransactionsLevel) last_import_ = record_end;
  notify([](Listener& listener) { listener.on_reload(); });
  return {};
}

void StateMachine::begin_import(const proto::Command& command) {
  const proto::ImportState& body = command.import_state();
  topics_.clear();
  groups_.clear();
  subscriptions_.clear();
  offsets_.clear();
  delays_.clear();
  transactions_.clear();
  outcomes_ = {};
  pops_.clear();
  if (feature_level_ >= kLightRetentionLevel)
    lites_.raise_first_light_offset(LogPosition(INT64_MAX));
  lites_.clear();
  forks_ = {};
  tier_ = {};  // the objects remain, and keep a new catalog from using their prefix
  lite_subscriptions_ = {};
  quotas_.clear_creators();
  request_modes_.modes.clear();
  timers_.delivered_ = {body.timers().out_ms(), LogPosition(body.timers().position())};
  timers_.moved_below_ = LogPosition(0);
  timers_.replaced_.clear();
  const auto take = [&](protocol::DataVersion& version, const proto::DataVersion& imported) {
    version = from_proto(imported);
    bump(version, command);
  };
  take(topics_.mutable_version(), body.topics_version());
  take(groups_.mutable_version(), body.groups_version());
  take(offsets_.mutable_version(), body.offsets_version());
  take(delays_.mutable_version(), body.delay_version());
}

StateMachine::StepResult StateMachine::apply_delay_step(LogPosition record_end, std::int32_t level,
                                                        QueueOffset next) {
  if (record_end <= applied_) return StepResult::kAlreadyApplied;
  applied_ = record_end;
  assert(level >= 1 && next > QueueOffset(0));
  if (!delays_.advance(level, next)) return StepResult::kDuplicate;
  ++delays_.mutable_version().counter;
  return StepResult::kApplied;
}

StateMachine::StepResult StateMachine::apply_timer_step(LogPosition record_end,
                                                        const TimerKey& timer) {
  if (record_end <= applied_) return StepResult::kAlreadyApplied;
  applied_ = record_end;
  keep_table(Table::kReplacedTimers);
  return timers_.deliver(timer) ? StepResult::kApplied : StepResult::kDuplicate;
}

StateMachine::StepResult StateMachine::apply_timer_move(LogPosition record_end,
                                                        LogPosition position) {
  if (record_end <= applied_) return StepResult::kAlreadyApplied;
  applied_ = record_end;
  return timers_.move(position) ? StepResult::kApplied : StepResult::kDuplicate;
}

void StateMachine::apply_term_start(LogPosition record_end, const Epoch& epoch,
                                    LogPosition apache_from, std::int64_t begun_ms,
                                    std::string_view leader) {
  if (record_end <= applied_) return;
  applied_ = record_end;
  if (apache_from >= LogPosition(0) && apache_from < epoch.start) {
    epochs_.append(Epoch{epoch.term - 1, apache_from, kEpochApache});
    clock_steps_.set_ahead_ms(0);  // Apache RocketMQ uses the wall clock as store time
    timers_.stepped_ms_ = 0;
  }
  if (epochs_.append(epoch)) note_term({epoch.term, epoch.start, begun_ms, std::string(leader)});
}

void StateMachine::apply_membership(const raft::MembershipLog::Entry& entry) {
  if (entry.end <= applied_) return;
  applied_ = entry.end;
  membership_ = entry;
}

void StateMachine::apply_compare_state(LogPosition record_end, const proto::Command& command) {
  const StateDigest own = last_digest();
  last_digest_ = {record_end, 0};
  hasher_ = std::make_unique<StateHasher>(*this);
  notify([](Listener& listener) { listener.on_digest_begun(); });
  if (own.position.v == 0 || own.position.v != command.compare_state().position()) return;
  const std::uint64_t leaders = command.compare_state().digest();
  notify([&](Listener& listener) { listener.on_state_compared(own, leaders); });
}

Result<void> StateMachine::apply_set_topic_begins(LogPosition record_end,
                                                  const proto::Command& command) {
  for (const proto::TopicBegin& entry : command.set_topic_begins().begins()) {
    if (entry.begin() <= 0 || entry.begin() > record_end.v) {
      return make_error(ErrorCode::kCorrupt,
                        fmt::format("topic {} cannot begin at {}", entry.topic(), entry.begin()));
    }
  }
  for (const proto::TopicBegin& entry : command.set_topic_begins().begins()) {
    topics_.set_begin(entry.topic(), LogPosition(entry.begin()));
  }
  if (feature_level_ >= kSafeDefaultsLevel) exact_begins_after_ = record_end;
  return {};
}

bool StateMachine::was_created_after(std::string_view topic, LogPosition position) const {
  return feature_level_ >= kSafeDefaultsLevel &&
         topics_.begin(topic) > std::max(position, exact_begins_after_);
}

Result<void> StateMachine::apply_set_queue_ends(const proto::Command& command) {
  const proto::SetQueueEnds& body = command.set_queue_ends();
  for (const proto::QueueEnd& entry : body.ends()) {
    GANTRY_TRY(TopicTable::check_queue_end(entry.queue_id(), QueueOffset(entry.end())));
  }
  for (const proto::QueueEnd& entry : body.ends()) {
    if (topics_.begin(entry.topic()) > LogPosition(body.seen_at())) continue;
    topics_.set_queue_end(entry.topic(), entry.queue_id(), QueueOffset(entry.end()));
  }
  return {};
}

void StateMachine::restart_at(LogPosition end) {
  keep_all_tables();
  topics_.restart_at(end);
  tier_.restart_at(end);
  exact_begins_after_ = std::min(exact_begins_after_, end);
  applied_ = std::min(applied_, end);
  if (last_digest().position > end) last_digest_ = {};
  epochs_.truncate(end);
  std::erase_if(terms_, [end](const lineage::TermBegin& term) { return term.start >= end; });
}

void StateMachine::advance(LogPosition end) { applied_ = std::max(applied_, end); }

}  // namespace gantry::state

// SPDX-License-Identifier: Apache-2.0
#include "state/commands.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/bytes.h"
#include "state.pb.h"
#include "state/arena_command.h"
#include "state/proto_codec.h"

namespace gantry::state {
namespace {

EncodedCommand seal(proto::Command& command, const CommandStamp& stamp,
                    std::int32_t level = kBaseFeatureLevel) {
  EncodedCommand out;
  out.feature_level = level;
  command.set_feature_level(out.feature_level);
  command.set_timestamp_ms(stamp.timestamp_ms);
  command.set_state_version(stamp.term.v);
  command.SerializeToString(&out.body);
  return out;
}

using ByQueue = std::map<std::int32_t, std::int64_t>;
using ByTopic = std::map<std::pair<std::string_view, std::string_view>, ByQueue>;

ByTopic group_offsets(std::span<const OffsetEntry> offsets) {
  ByTopic grouped;
  for (const OffsetEntry& entry : offsets) {
    grouped[{entry.group, entry.topic}].insert_or_assign(entry.queue_id, entry.offset.v);
  }
  return grouped;
}

void fill_entry(proto::QueueOffsets& out, const ByTopic::value_type& in) {
  out.set_group(std::string(in.first.first));
  out.set_topic(std::string(in.first.second));
  for (const auto& [queue_id, offset] : in.second) {
    out.add_queue_ids(queue_id);
    out.add_offsets(offset);
  }
}

void fill_entry(proto::Forbidden& out, const ForbiddenEntry& in) {
  out.set_group(in.group);
  out.set_topic(in.topic);
  out.set_bits(in.bits);
}

void fill_entry(proto::DelayOffset& out, const DelayOffsetEntry& in) {
  out.set_level(in.level);
  out.set_offset(in.next.v);
}

void fill_entry(proto::QueueEnd& out, const QueueEnd& in) {
  out.set_topic(in.topic);
  out.set_queue_id(in.queue_id);
  out.set_end(in.end.v);
}

// Splits an import into parts of at most kCommandBytesMax.
class ImportPacker {
 public:
  explicit ImportPacker(const ImportedState& imported) {
    proto::ImportState& part = parts_.emplace_back();
    to_proto(imported.topics_version, *part.mutable_topics_version());
    to_proto(imported.groups_version, *part.mutable_groups_version());
    to_proto(imported.offsets_version, *part.mutable_offsets_version());
    to_proto(imported.delay_version, *part.mutable_delay_version());
    if (imported.timers_delivered != TimerKey{}) {
      part.mutable_timers()->set_out_ms(imported.timers_delivered.out_ms);
      part.mutable_timers()->set_position(imported.timers_delivered.position.v);
    }
    bytes_ = part.ByteSizeLong();
  }

  // Returns the part that should take an item of `item_bytes`.
  proto::ImportState& part_for(std::size_t item_bytes) {
    constexpr std::size_t kItemOverhead = 8;    // tag and length
    constexpr std::size_t kPartOverhead = 256;  // command header, part numbers
    if (bytes_ + item_bytes + kItemOverhead + kPartOverhead > kCommandBytesMax) {
      parts_.emplace_back();
      bytes_ = 0;
    }
    bytes_ += item_bytes + kItemOverhead;
    return parts_.back();
  }

  std::vector<EncodedCommand> finish_all(const CommandStamp& stamp) {
    std::vector<EncodedCommand> out;
    for (proto::ImportState& part : parts_) {
      part.set_part(static_cast<std::int32_t>(out.size()));
      part.set_part_count(static_cast<std::int32_t>(parts_.size()));
      proto::Command command;
      command.mutable_import_state()->Swap(&part);
      out.push_back(seal(command, stamp, level_of(command.import_state())));
    }
    return out;
  }

 private:
  static std::int32_t level_of(const proto::ImportState& part) {
    if (std::ranges::any_of(part.topics(), &proto::TopicConfig::has_mapping))
      return kStaticTopicsLevel;
    if (part.replaced_timers_size() > 0) return kReplacedTimersLevel;
    if (part.request_modes_size() > 0 || part.pop_windows_size() > 0) return kPopLevel;
    if (part.has_timers()) return kTimersLevel;
    return part.transactions_size() > 0 ? kTransactionsLevel : kBaseFeatureLevel;
  }

  std::vector<proto::ImportState> parts_;
  std::size_t bytes_ = 0;
};

}  // namespace

EncodedCommand put_topics_command(const CommandStamp& stamp,
                                  std::span<const protocol::TopicConfig> topics) {
  proto::Command command;
  command.mutable_put_topics();
  for (const auto& topic : topics) to_proto(topic, *command.mutable_put_topics()->add_topics());
  const bool has_static =
      std::ranges::any_of(command.put_topics().topics(), &proto::TopicConfig::has_mapping);
  return seal(command, stamp, has_static ? kStaticTopicsLevel : kBaseFeatureLevel);
}

EncodedCommand delete_topics_command(const CommandStamp& stamp,
                                     std::span<const std::string> names) {
  proto::Command command;
  command.mutable_delete_topics();
  for (const std::string& name : names) command.mutable_delete_topics()->add_names(name);
  return seal(command, stamp);
}

EncodedCommand put_groups_command(const CommandStamp& stamp,
                                  std::span<const protocol::SubscriptionGroupConfig> groups) {
  proto::Command command;
  command.mutable_put_groups();
  for (const auto& group : groups) to_proto(group, *command.mutable_put_groups()->add_groups());
  return seal(command, stamp);
}

EncodedCommand delete_group_command(const CommandStamp& stamp, std::string_view name,
                                    CleanOffsets clean) {
  proto::Command command;
  command.mutable_delete_group()->set_name(std::string(name));
  command.mutable_delete_group()->set_clean_offsets(clean == CleanOffsets::kYes);
  return seal(command, stamp);
}

EncodedCommand commit_offsets_command(const CommandStamp& stamp,
                                      std::span<const OffsetEntry> offsets,
                                      std::span<const QueueKey> consumed_resets) {
  ArenaCommand held;
  proto::Command& command = held.get();
  proto::CommitOffsets& commit = *command.mutable_commit_offsets();
  std::map<std::pair<std::string_view, std::string_view>, std::vector<std::int32_t>> consumed;
  for (const QueueKey& key : consumed_resets)
    consumed[{key.group, key.topic}].push_back(key.queue_id);
  for (const auto& [names, queue_ids] : consumed) {
    proto::QueueSet& set = *commit.add_consumed_resets();
    set.set_group(std::string(names.first));
    set.set_topic(std::string(names.second));
    for (const std::int32_t queue_id : queue_ids) set.add_queue_ids(queue_id);
  }
  proto::QueueOffsets* last = nullptr;
  for (const OffsetEntry& entry : offsets) {
    if (last == nullptr || !same_text(last->topic(), entry.topic) ||
        !same_text(last->group(), entry.group)) {
      last = commit.add_offsets();
      last->set_group(entry.group);
      last->set_topic(entry.topic);
    }
    last->add_queue_ids(entry.queue_id);
    last->add_offsets(entry.offset.v);
  }
  return seal(command, stamp);
}

EncodedCommand reset_offsets_command(const CommandStamp& stamp,
                                     std::span<const OffsetEntry> offsets, PendingReset pending) {
  proto::Command command;
  proto::ResetOffsets& reset = *command.mutable_reset_offsets();
  reset.set_pending(pending == PendingReset::kYes);
  for (const auto& entry : group_offsets(offsets)) fill_entry(*reset.add_offsets(), entry);
  return seal(command, stamp);
}

EncodedCommand delete_offsets_command(const CommandStamp& stamp, std::string_view group,
                                      std::string_view topic) {
  proto::Command command;
  command.mutable_delete_offsets()->set_group(std::string(group));
  command.mutable_delete_offsets()->set_topic(std::string(topic));
  return seal(command, stamp);
}

EncodedCommand clone_offsets_command(const CommandStamp& stamp, std::string_view source_group,
                                     std::string_view target_group, std::string_view topic) {
  proto::Command command;
  command.mutable_clone_offsets()->set_source_group(std::string(source_group));
  command.mutable_clone_offsets()->set_target_group(std::string(target_group));
  command.mutable_clone_offsets()->set_topic(std::string(topic));
  return seal(command, stamp);
}

EncodedCommand set_forbidden_command(const CommandStamp& stamp,
                                     std::span<const ForbiddenEntry> entries) {
  proto::Command command;
  command.mutable_set_forbidden();
  for (const ForbiddenEntry& entry : entries) {
    fill_entry(*command.mutable_set_forbidden()->add_entries(), entry);
  }
  return seal(command, stamp);
}

EncodedCommand set_delay_offsets_command(const CommandStamp& stamp,
                                         std::span<const DelayOffsetEntry> offsets) {
  proto::Command command;
  command.mutable_set_delay_offsets();
  for (const DelayOffsetEntry& entry : offsets) {
    fill_entry(*command.mutable_set_delay_offsets()->add_offsets(), entry);
  }
  return seal(command, stamp);
}

EncodedCommand set_feature_level_command(const CommandStamp& stamp, std::int32_t level) {
  proto::Command command;
  command.mutable_set_feature_level()->set_level(level);
  return seal(command, stamp);
}

EncodedCommand trim_log_command(const CommandStamp& stamp, LogPosition position) {
  proto::Command command;
  command.mutable_trim_log()->set_position(position.v);
  return seal(command, stamp);
}

EncodedCommand lock_queues_command(const CommandStamp& stamp, std::string_view group,
                                   std::string_view client, std::span<const LockedQueue> queues,
                                   std::int64_t expired_before_ms) {
  proto::Command command;
  proto::LockQueues& lock = *command.mutable_lock_queues();
  lock.set_group(std::string(group));
  lock.set_client(std::string(client));
  lock.set_expired_before_ms(expired_before_ms);
  for (const LockedQueue& queue : queues) to_proto(queue, *lock.add_queues());
  return seal(command, stamp);
}

EncodedCommand unlock_queues_command(const CommandStamp& stamp, std::string_view group,
                                     std::string_view client, std::span<const LockedQueue> queues) {
  proto::Command command;
  proto::UnlockQueues& unlock = *command.mutable_unlock_queues();
  unlock.set_group(std::string(group));
  unlock.set_client(std::string(client));
  for (const LockedQueue& queue : queues) to_proto(queue, *unlock.add_queues());
  return seal(command, stamp);
}

EncodedCommand compare_state_command(const CommandStamp& stamp, const StateDigest& last) {
  proto::Command command;
  command.mutable_compare_state()->set_position(last.position.v);
  command.mutable_compare_state()->set_digest(last.digest);
  return seal(command, stamp, kCompareStateLevel);
}

EncodedCommand put_subscriptions_command(const CommandStamp& stamp, std::string_view group,
                                         const GroupSubscriptions& subscriptions) {
  proto::Command command;
  to_proto(group, subscriptions, *command.mutable_put_subscriptions()->mutable_subscriptions());
  return seal(command, stamp,
              subscriptions.starts.empty() ? kSubscriptionsLevel : kGroupStartsLevel);
}

EncodedCommand count_checks_command(const CommandStamp& stamp,
                                    std::span<const LogPosition> positions) {
  proto::Command command;
  command.mutable_count_checks();
  for (const LogPosition position : positions) {
    command.mutable_count_checks()->add_positions(position.v);
  }
  return seal(command, stamp, kTransactionsLevel);
}

EncodedCommand step_clock_command(const CommandStamp& stamp, const ClockStep& step) {
  proto::Command command;
  command.mutable_step_clock()->set_before(step.before.v);
  command.mutable_step_clock()->set_by_ms(step.by_ms);
  command.mutable_step_clock()->set_ahead_ms(step.ahead_ms);
  return seal(command, stamp, kClockStepsLevel);
}

EncodedCommand set_topic_begins_command(const CommandStamp& stamp,
                                        std::span<const TopicBegin> begins) {
  proto::Command command;
  command.mutable_set_topic_begins();
  for (const TopicBegin& entry : begins) {
    proto::TopicBegin& out = *command.mutable_set_topic_begins()->add_begins();
    out.set_topic(entry.topic);
    out.set_begin(entry.begin.v);
  }
  return seal(command, stamp, kTopicBeginsLevel);
}

EncodedCommand set_queue_ends_command(const CommandStamp& stamp, std::span<const QueueEnd> ends,
                                      LogPosition seen_at) {
  proto::Command command;
  proto::SetQueueEnds& body = *command.mutable_set_queue_ends();
  body.set_seen_at(seen_at.v);
  for (const QueueEnd& entry : ends) fill_entry(*body.add_ends(), entry);
  return seal(command, stamp, kQueueEndsLevel);
}

EncodedCommand set_site_retention_command(const CommandStamp& stamp,
                                          const SiteRetention& retention) {
  proto::Command command;
  to_proto(retention, *command.mutable_set_site_retention());
  return seal(command, stamp, kLineageLevel);
}

EncodedCommand add_fork_command(const CommandStamp& stamp, std::span<const QueueEnd> ends,
                                LogPosition position) {
  proto::Command command;
  proto::ForkPart& body = *command.mutable_add_fork();
  body.set_position(position.v);
  body.set_wall_ms(stamp.timestamp_ms);
  for (const QueueEnd& entry : ends) fill_entry(*body.add_ends(), entry);
  return seal(command, stamp, kForksLevel);
}

EncodedCommand set_topic_starts_command(const CommandStamp& stamp, const TopicStarts& starts) {
  proto::Command command;
  proto::SetTopicStarts& body = *command.mutable_set_topic_starts();
  for (const auto& [topic, start] : starts) {
    proto::TopicStart& out = *body.add_starts();
    out.set_topic(topic);
    to_proto(start, out);
  }
  return seal(command, stamp, kTieringLevel);
}

EncodedCommand change_tier_command(const CommandStamp& stamp, const TierChange& change) {
  proto::Command command;
  proto::ChangeTier& body = *command.mutable_change_tier();
  body.set_kind(std::to_underlying(change.kind));
  for (const std::string& name : change.names) body.add_names(name);
  body.set_position(change.position.v);
  if (change.segment) to_proto(*change.segment, *body.mutable_segment());
  body.set_passed_ms(change.passed_ms);
  if (!change.settings) return seal(command, stamp, kTieringLevel);
  for (const std::int64_t number : change.settings->numbers()) body.add_settings(number);
  return seal(command, stamp, kTierSettingsLevel);
}

EncodedCommand put_quota_command(const CommandStamp& stamp, const protocol::Quota& quota) {
  proto::Command command;
  to_proto(quota, *command.mutable_put_quota());
  return seal(command, stamp, kQuotasLevel);
}

EncodedCommand set_creator_command(const CommandStamp& stamp, protocol::QuotaKind kind,
                                   std::string_view user, std::span<const std::string> names) {
  proto::Command command;
  proto::Creator& body = *command.mutable_set_creator();
  body.set_kind(std::to_underlying(kind));
  body.set_user(std::string(user));
  for (const std::string& name : names) body.add_names(name);
  return seal(command, stamp, kQuotasLevel);
}

EncodedCommand pop_command(const CommandStamp& stamp, std::span<const PopStep> steps) {
  ArenaCommand held;
  proto::Command& command = held.get();
  command.mutable_pop();
  for (const PopStep& step : steps) to_proto(step, *command.mutable_pop()->add_steps());
  return seal(command, stamp, kPopLevel);
}

EncodedCommand put_request_mode_command(const CommandStamp& stamp,
                                        const protocol::SetMessageRequestMode& mode) {
  proto::Command command;
  to_proto(mode, *command.mutable_put_request_mode()->mutable_mode());
  return seal(command, stamp, kPopLevel);
}

EncodedCommand change_lite_subscriptions_command(const CommandStamp& stamp,
                                                 std::span<const LiteSubscriptionChange> changes) {
  proto::Command command;
  command.mutable_change_lite_subscriptions();
  for (const LiteSubscriptionChange& change : changes) {
    to_proto(change, *command.mutable_change_lite_subscriptions()->add_changes());
  }
  return seal(command, stamp, kLiteLevel);
}

EncodedCommand delete_lites_command(const CommandStamp& stamp, std::string_view topic,
                                    std::span<const std::string> lites, LogPosition before) {
  proto::Command command;
  proto::DeleteLites& body = *command.mutable_delete_lites();
  body.set_topic(std::string(topic));
  for (const std::string& lite : lites) body.add_names(lite);
  body.set_before(before.v);
  return seal(command, stamp, kLiteLevel);
}

EncodedCommand change_user_command(const CommandStamp& stamp, const UserChange& change) {
  proto::Command command;
  to_proto(change, *command.mutable_change_user());
  return seal(command, stamp, kUsersLevel);
}

EncodedCommand delete_user_command(const CommandStamp& stamp, std::string_view name) {
  proto::Command command;
  command.mutable_delete_user()->set_name(std::string(name));
  return seal(command, stamp, kUsersLevel);
}

EncodedCommand change_rules_command(const CommandStamp& stamp, const RulesChange& change) {
  proto::Command command;
  to_proto(change, *command.mutable_change_rules());
  return seal(command, stamp, kUsersLevel);
}

std::vector<EncodedCommand> import_state_commands(const CommandStamp& stamp,
                                                  const ImportedState& imported) {
  ImportPacker packer(imported);
  for (const auto& topic : imported.topics) {
    proto::TopicConfig item;
    to_proto(topic, item);
    packer.part_for(item.ByteSizeLong()).add_topics()->Swap(&item);
  }
  for (const auto& group : imported.groups) {
    proto::GroupConfig item;
    to_proto(group, item);
    packer.part_for(item.ByteSizeLong()).add_groups()->Swap(&item);
  }
  for (const ForbiddenEntry& entry : imported.forbidden) {
    proto::Forbidden item;
    fill_entry(item, entry);
    packer.part_for(item.ByteSizeLong()).add_forbidden()->Swap(&item);
  }
  for (const auto& entry : group_offsets(imported.offsets)) {
    proto::QueueOffsets item;
    fill_entry(item, entry);
    packer.part_for(item.ByteSizeLong()).add_offsets()->Swap(&item);
  }
  for (const DelayOffsetEntry& entry : imported.delay_offsets) {
    proto::DelayOffset item;
    fill_entry(item, entry);
    packer.part_for(item.ByteSizeLong()).add_delay_offsets()->Swap(&item);
  }
  for (const OpenTransaction& open : imported.transactions) {
    proto::OpenTransaction item;
    to_proto(open, item);
    packer.part_for(item.ByteSizeLong()).add_transactions()->Swap(&item);
  }
  for (const protocol::SetMessageRequestMode& mode : imported.request_modes) {
    proto::RequestMode item;
    to_proto(mode, item);
    packer.part_for(item.ByteSizeLong()).add_request_modes()->Swap(&item);
  }
  for (const PopHeld& held : imported.pops) {
    proto::PopWindow item;
    to_proto(held, item);
    packer.part_for(item.ByteSizeLong()).add_pop_windows()->Swap(&item);
  }
  for (const TimerKey& timer : imported.replaced_timers) {
    proto::ReplacedTimer item;
    item.set_out_ms(timer.out_ms);
    item.set_position(timer.position.v);
    packer.part_for(item.ByteSizeLong()).add_replaced_timers()->Swap(&item);
  }
  return packer.finish_all(stamp);
}

}  // namespace gantry::state

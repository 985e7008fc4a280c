// SPDX-License-Identifier: Apache-2.0
// The part of StateMachine that tells running encoders which rows are about to change. Naming too
// many rows only costs time. Missing one breaks a snapshot.
#include <algorithm>

#include "state.pb.h"
#include "state/state_machine.h"

namespace gantry::state {

void StateMachine::keep_row(Table table, std::string_view name, std::string_view second) {
  for (StateEncoder* encoder : encoders_) encoder->keep(table, {name, second, 0});
}

void StateMachine::keep_transaction(LogPosition half) {
  for (StateEncoder* encoder : encoders_)
    encoder->keep(Table::kTransactions, {std::string_view(), {}, half.v});
}

void StateMachine::keep_table(Table table) {
  for (StateEncoder* encoder : encoders_) encoder->keep(table);
}

void StateMachine::keep_all_tables() {
  for (StateEncoder* encoder : encoders_) encoder->keep_all();
}

void StateMachine::keep_progress(std::string_view group, std::string_view topic) {
  keep_row(Table::kOffsets, group, topic);
  keep_row(Table::kPops, group, topic);
}

void StateMachine::keep_progress(const TopicNames& topics) {
  if (encoders_.empty()) return;
  const auto keep = [this](std::string_view group, std::string_view topic) {
    keep_progress(group, topic);
  };
  offsets_.tree().for_each_of(topics, keep);
  pops_.tree().for_each_of(topics, keep);
}

void StateMachine::keep_rows_of_deleted_topics(const proto::Command& command) {
  const auto& listed = command.delete_topics().names();
  const TopicNames names(listed.begin(), listed.end());
  for (const std::string& name : listed) {
    keep_row(Table::kTopics, name);
    keep_row(Table::kCreators, name);
  }
  const auto is_deleted = [&](const auto& start) { return names.contains(start.first); };
  for (const auto& [group, subscriptions] : subscriptions_.all()) {
    if (std::ranges::any_of(subscriptions.starts, is_deleted))
      keep_row(Table::kSubscriptions, group);
  }
  for (const Table table : {Table::kLites, Table::kRequestModes, Table::kForks}) keep_table(table);
}

void StateMachine::keep_rows_of_deleted_group(std::string_view group) {
  for (const Table table : {Table::kGroups, Table::kLocks, Table::kSubscriptions, Table::kCreators})
    keep_row(table, group);
  keep_table(Table::kRequestModes);
  if (lite_subscriptions_.of(group) != nullptr) keep_table(Table::kLiteSubscriptions);
  const auto keep_topics = [&](const auto* topics) {
    if (topics == nullptr) return;
    for (const auto& entry : *topics) keep_progress(group, entry.first);
  };
  keep_topics(offsets_.tree().topics(group));
  keep_topics(pops_.tree().topics(group));
}

// forget_progress() keeps its rows itself.
void StateMachine::keep_rows_for(const proto::Command& command) {
  if (encoders_.empty()) return;
  const auto keep_topics = [this](const auto& entries) {
    for (const auto& entry : entries) keep_row(Table::kTopics, entry.topic());
  };
  const auto keep_each_progress = [this](const auto& entries) {
    for (const auto& entry : entries) keep_progress(entry.group(), entry.topic());
  };
  switch (command.body_case()) {
    case proto::Command::kPutTopics:
      for (const auto& in : command.put_topics().topics()) keep_row(Table::kTopics, in.name());
      return;
    case proto::Command::kDeleteTopics:
      return keep_rows_of_deleted_topics(command);
    case proto::Command::kSetTopicBegins:
      return keep_topics(command.set_topic_begins().begins());
    case proto::Command::kSetQueueEnds:
      return keep_topics(command.set_queue_ends().ends());
    case proto::Command::kSetTopicStarts:
      keep_table(Table::kLites);
      return keep_topics(command.set_topic_starts().starts());
    case proto::Command::kPutGroups:
      for (const auto& in : command.put_groups().groups()) keep_row(Table::kGroups, in.name());
      return;
    case proto::Command::kDeleteGroup:
      return keep_rows_of_deleted_group(command.delete_group().name());
    case proto::Command::kSetForbidden:
      return keep_table(Table::kForbidden);
    case proto::Command::kCommitOffsets:
      keep_each_progress(command.commit_offsets().consumed_resets());
      return keep_each_progress(command.commit_offsets().offsets());
    case proto::Command::kResetOffsets:
      return keep_each_progress(command.reset_offsets().offsets());
    case proto::Command::kPop:
      return keep_each_progress(command.pop().steps());
    case proto::Command::kDeleteOffsets:
    case proto::Command::kCloneOffsets:
      keep_table(Table::kOffsets);
      return keep_table(Table::kPops);
    case proto::Command::kTrimLog:
      for (const auto& [position, open] : transactions_.all()) {
        if (position.v >= command.trim_log().position()) break;
        keep_transaction(position);
      }
      return keep_table(Table::kLites);
    case proto::Command::kLockQueues: {
      const auto expires = [&](const auto& lock) {
        return lock.second.renewed_ms < command.lock_queues().expired_before_ms();
      };
      for (const auto& [group, locks] : locks_.all()) {
        if (locks.empty() || std::ranges::any_of(locks, expires)) keep_row(Table::kLocks, group);
      }
      return keep_row(Table::kLocks, command.lock_queues().group());
    }
    case proto::Command::kUnlockQueues:
      return keep_row(Table::kLocks, command.unlock_queues().group());
    case proto::Command::kPutSubscriptions:
      return keep_row(Table::kSubscriptions, command.put_subscriptions().subscriptions().group());
    case proto::Command::kCountChecks:
      for (const std::int64_t position : command.count_checks().positions())
        keep_transaction(transactions_.current(LogPosition(position)));
      return;
    case proto::Command::kPutRequestMode:
      return keep_table(Table::kRequestModes);
    case proto::Command::kChangeLiteSubscriptions:
      for (const auto& change : command.change_lite_subscriptions().changes())
        keep_row(Table::kLiteSubscriptions, change.group(), change.client());
      return;
    case proto::Command::kDeleteLites:
      for (const std::string& name : command.delete_lites().names())
        keep_row(Table::kLites, command.delete_lites().topic(), name);
      return;
    case proto::Command::kChangeUser:
    case proto::Command::kDeleteUser:
    case proto::Command::kChangeRules:
      return keep_table(Table::kUsers);
    case proto::Command::kPutQuota:
      return keep_table(Table::kQuotas);
    case proto::Command::kSetCreator:
      for (const auto& name : command.set_creator().names()) keep_row(Table::kCreators, name);
      return;
    case proto::Command::kAddFork:
      return keep_table(Table::kForks);
    case proto::Command::kChangeTier:
      return keep_table(Table::kTier);
    case proto::Command::kSetDelayOffsets:
    case proto::Command::kSetFeatureLevel:
    case proto::Command::kStepClock:
    case proto::Command::kCompareState:
    case proto::Command::kSetSiteRetention:
      return;
    default:
      return keep_all_tables();
  }
}

}  // namespace gantry::state

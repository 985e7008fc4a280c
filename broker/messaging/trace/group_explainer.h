// SPDX-License-Identifier: Apache-2.0
// Explains from the current state why a consumer group lags, or has not got a certain message. It
// needs no recorded history. Log shard only; only the leader knows enough.
#pragma once

#include <optional>
#include <set>

#include "broker/common/topic_check.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/client/pull_rules.h"
#include "broker/messaging/lag/lag_service.h"
#include "broker/messaging/lock/lock_service.h"
#include "broker/messaging/quota/read_quota.h"
#include "broker/messaging/trace/message_copy.h"
#include "broker/messaging/trace/progress_sampler.h"
#include "broker/messaging/trace/subscription_conflict.h"
#include "protocol/message_history.h"

namespace gantry::broker {

class GroupExplainer {
 public:
  GroupExplainer(MessagingContext& context, const ClientManager& clients, LagService& lag,
                 const LockService& locks, const PullRules& rules, const ReadQuota& quota)
      : context_(context),
        clients_(clients),
        lag_(lag),
        locks_(locks),
        rules_(rules),
        quota_(quota) {}

  // The groups that subscribe to this topic, lite topic or light message queue, or have read it.
  std::set<std::string> groups_of(const std::string& queue) const;
  // Returns why the group's current filter rejects the message, or nullopt if it matches.
  std::optional<std::string> mismatch(const std::string& group, const std::string& queue,
                                      std::string_view properties) const;
  // Returns a state if different subscriptions of the members have lost the message, or can lose
  // it, or if its consumer's own filter may have dropped it.
  std::optional<protocol::TraceState> conflict(const std::string& group, const std::string& queue,
                                               std::string_view properties,
                                               const Handling& handling) const;
  // Whether the message is leased to the group, or is below the offset up to which it has pulled.
  bool is_held(const std::string& group, const QueuePlace& place) const;
  // Returns nullopt if the group has moved past the message.
  std::optional<protocol::TraceState> state_of(const std::string& group, const QueuePlace& place,
                                               std::string_view properties) const;
  // Covers the topics that `may` allows. The result is valid only if lookup.complete() is true.
  protocol::GroupExplanation explain(LogLookup& lookup, const std::string& group,
                                     const TopicCheck& may) const;

 private:
  class Survey;

  // Returns what keeps the group from reading any message of the queue.
  std::optional<protocol::TraceState> obstacle(const std::string& group,
                                               const std::string& queue) const;
  bool is_ordered(const state::QueueKey& of) const;
  std::optional<std::string> rejection(const std::string& queue, const FilterText& text,
                                       std::string_view properties) const;
  MessageFilter filter_of(const std::string& topic, const FilterText& text) const;

  MessagingContext& context_;
  const ClientManager& clients_;
  LagService& lag_;
  const LockService& locks_;
  const PullRules& rules_;
  const ReadQuota& quota_;
  ProgressSampler progress_{context_, clients_, lag_};
};

}  // namespace gantry::broker

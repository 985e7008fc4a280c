// SPDX-License-Identifier: Apache-2.0
// Explains from the current state why a consumer group lags, or has not got a certain message. It
// needs no recorded history. Log shard only; only the leader knows enough.
#pragma once

#include <optional>
#include <set>

#include "broker/common/recent_table.h"
#include "broker/common/topic_check.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/client/pull_rules.h"
#include "broker/messaging/lag/lag_service.h"
#include "broker/messaging/lock/lock_service.h"
#include "broker/messaging/quota/read_quota.h"
#include "broker/messaging/trace/message_copy.h"
#include "protocol/message_history.h"
#include "runtime/slices.h"

namespace gantry::broker {

class GroupExplainer final : private LifecycleListener {
 public:
  GroupExplainer(MessagingContext& context, const ClientManager& clients, LagService& lag,
                 const LockService& locks, const PullRules& rules, const ReadQuota& quota)
      : LifecycleListener(context.lifecycle, Stage::kBackground),
        context_(context),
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
  // Whether the message is leased to the group, or is below the offset up to which it has pulled.
  bool is_held(const std::string& group, const QueuePlace& place) const;
  // Returns nullopt if the group has moved past the message.
  std::optional<protocol::TraceState> state_of(const std::string& group, const QueuePlace& place,
                                               std::string_view properties) const;
  // Covers the topics that `may` allows. The result is valid only if lookup.complete() is true.
  protocol::GroupExplanation explain(LogLookup& lookup, const std::string& group,
                                     const TopicCheck& may) const;

 private:
  struct Progress {
    QueueOffset oldest{-1};  // the oldest unconsumed offset
    std::int64_t since_ms = 0, sampled_ms = 0;
  };
  class Survey;

  void on_leading(Term term) override;
  void on_following() override { timer_.reset(); }
  void on_stopping() override { timer_.reset(); }

  // Notes where each online group is, so that a stuck group can be told from a slow one.
  // `count` is the number of queues in this period so far. Returns true after the last slice.
  bool sample(std::size_t& count, WorkBudget& budget);
  // Returns what keeps the group from reading any message of the queue.
  std::optional<protocol::TraceState> obstacle(const std::string& group,
                                               const std::string& queue) const;
  bool is_ordered(const state::QueueKey& of) const;
  MessageFilter filter_of(const std::string& topic, const FilterText& text) const;

  MessagingContext& context_;
  const ClientManager& clients_;
  LagService& lag_;
  const LockService& locks_;
  const PullRules& rules_;
  const ReadQuota& quota_;
  RecentTable<Progress> progress_;
  std::string next_group_;  // where the next sample continues
  runtime::Slices sampling_{context_.loop, context_.clock};
  std::unique_ptr<runtime::Timer> timer_;
};

// Shortens a user's text for a sentence, at a character boundary.
std::string excerpt(std::string_view text);

}  // namespace gantry::broker

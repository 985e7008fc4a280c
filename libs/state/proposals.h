// SPDX-License-Identifier: Apache-2.0
// Proposes the leader's changes to the replicated tables, and keeps its view of them: the applied
// state plus its own in-flight commands, so that decisions see their own writes. A send that
// creates a topic can be appended directly after the command that creates it.
//
// One per StateMachine, used on the log shard only. The caller decides whether a change is allowed
// (names, system topics, permissions); see name_rules.h and topic_rules.h.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "memory/memory_budget.h"
#include "replog/command_log.h"
#include "state/commands.h"
#include "state/footprint.h"
#include "state/offset_manager.h"
#include "state/state_machine.h"

namespace gantry::state {

class Proposals {
 public:
  // Runs on the log shard once the change has been applied here, or with kUnavailable (not the
  // leader, or no longer), kDiskFull, kUnsupported (needs a higher replicated feature level),
  // kInvalidArgument (larger than kCommandBytesMax), kBusy (over the memory budget, see limit()).
  using Done = replog::CommandLog::Done;

  // All references must outlive this object.
  Proposals(StateMachine& machine, replog::CommandLog& log, OffsetManager& offsets, Clock& clock);
  Proposals(const Proposals&) = delete;
  Proposals& operator=(const Proposals&) = delete;
  ~Proposals();

  // Call when this member's term-start record has been applied; also begins the offsets' term.
  void begin_term(Term term);
  // Call when leadership ends. Resets the view to the applied tables, and ends the offsets' term.
  void end_term();
  bool leading() const { return leading_; }

  // Sets the tables' memory budgets. By default, there is no limit.
  void limit(TableBudgets shares);
  // Groups named %LMQ%… then exist with default settings, unless they have been created.
  void enable_light_groups() { has_light_groups_ = true; }
  enum class For : std::uint8_t {
    kClient,
    kReturnedMessage,  // its topic may use the reserve of the memory budget
    kBroker,           // the broker's own topics are never rejected
  };
  // Checks whether they would fit the memory budget.
  Result<void> admit(std::span<const protocol::TopicConfig> topics, For whom = For::kClient);
  Result<void> admit(std::span<const protocol::SubscriptionGroupConfig> groups);
  Result<void> admit_request_mode();  // checks the budget for one more

  // The leader's view. Pointers are valid until the next change of the view.
  const protocol::TopicConfig* find_topic(std::string_view name) const;
  // Whether the topic's creation or deletion is uncommitted, so that its first position is unknown.
  bool is_topic_unsettled(std::string_view name) const;
  const protocol::SubscriptionGroupConfig* find_group(std::string_view name) const;
  const GroupSubscriptions* find_subscriptions(std::string_view group) const;
  // Grows whenever a change enters or leaves the view, and with every term.
  std::uint64_t view_version() const;

  // Configs equal to the applied ones (and not being changed) are left out; when none is left,
  // `done` runs at once.
  void put_topics(std::vector<protocol::TopicConfig> topics, Done done, For whom = For::kClient);
  // Also removes every group's offsets of them. Names that do not exist are harmless.
  void delete_topics(std::vector<std::string> names, Done done);
  void put_groups(std::vector<protocol::SubscriptionGroupConfig> groups, Done done,
                  For whom = For::kClient);
  void delete_group(std::string_view name, CleanOffsets clean, Done done);
  void set_forbidden(std::vector<ForbiddenEntry> entries, Done done);
  void set_feature_level(std::int32_t level, Done done);
  // The level at which commands may be written: the applied one, or one that is in flight.
  std::int32_t feature_level() const;
  void trim_log(LogPosition position, Done done);
  void set_delay_offset(const DelayOffsetEntry& entry, Done done);
  // Makes the members compare their state with this member's, as of the last comparison.
  void compare_state(Done done);
  // The caller has decided that `client` may own them, and keeps the leader's view of the locks.
  void lock_queues(std::string_view group, std::string_view client,
                   std::span<const LockedQueue> queues, std::int64_t now_ms,
                   std::int64_t expired_before_ms, Done done);
  void unlock_queues(std::string_view group, std::string_view client,
                     std::span<const LockedQueue> queues, Done done);
  // Replaces the group's subscriptions. If `subscriptions` has no topics, deletes them.
  void put_subscriptions(std::string_view group, GroupSubscriptions subscriptions, Done done);
  // Counts one more transaction check for each half message at `positions`.
  void count_checks(std::span<const LogPosition> positions, Done done);
  // Sets the first log position of topics that lack one. The caller derives it from its queues.
  void set_topic_begins(std::span<const TopicBegin> begins, Done done);
  // Records the end offsets of queues whose messages are all deleted, as the caller sees them.
  void set_queue_ends(std::span<const QueueEnd> ends, LogPosition seen_at, Done done);
  void add_fork(std::span<const QueueEnd> ends, LogPosition position, Done done);
  void set_site_retention(const SiteRetention& retention, Done done);
  void set_topic_starts(const TopicStarts& starts, Done done);
  void change_tier(const TierChange& change, Done done);
  // Records a step of store time that is about to happen; see ClockSteps.
  void step_clock(const ClockStep& step, Done done);
  // The caller has asked OffsetManager::admit() for queues in which the group has no offset.
  void pop(std::span<const PopStep> steps, Done done);
  void put_request_mode(const protocol::SetMessageRequestMode& mode, Done done);
  void change_lite_subscriptions(std::span<const LiteSubscriptionChange> changes, Done done);
  // Deletes the lite topics that have no message at or after `before`, with all their offsets.
  void delete_lites(std::string_view topic, std::span<const std::string> lites, LogPosition before,
                    Done done);
  void change_user(const UserChange& change, Done done);
  void delete_user(std::string_view name, Done done);
  void change_rules(const RulesChange& change, Done done);
  void put_quota(const protocol::Quota& quota, Done done);
  void set_creator(protocol::QuotaKind kind, std::string_view user,
                   std::span<const std::string> names, Done done);
  // Replaces the tables, see import_state_commands(). Not visible before it is applied.
  void import(const ImportedState& imported, Done done);

 private:
  struct Overlays;

  void clear_view();
  CommandStamp stamp() const;
  // Fails with the reason if `command` may not be appended now.
  Result<void> check(const EncodedCommand& command) const;
  // Appends a command that changes nothing in the view.
  void append(EncodedCommand command, Done done);
  // The same for a command that adds `more` bytes to a table that uses `used` bytes.
  void append_setting(EncodedCommand command, memory::MemoryBudget& share, std::size_t used,
                      std::size_t more, Done done);

  StateMachine& machine_;
  replog::CommandLog& log_;
  OffsetManager& offsets_;
  Clock& clock_;
  memory::MemoryBudget topic_budget_{"topics"}, group_budget_{"groups"},
      subscription_budget_{"subscriptions"};
  memory::MemoryBudget user_budget_{"users and rules"}, ban_budget_{"read bans"},
      mode_budget_{"request modes"};
  std::function<std::size_t()> stored_queues_ = TableBudgets().stored_queues;
  Term term_;
  bool leading_ = false;
  bool has_light_groups_ = false;
  mutable protocol::SubscriptionGroupConfig light_group_;  // the last one that was found
  std::uint64_t next_id_ = 1;
  std::shared_ptr<Overlays> overlays_;  // replaced at every term, so late callbacks do nothing
};

}  // namespace gantry::state

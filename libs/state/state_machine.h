// SPDX-License-Identifier: Apache-2.0
// The replicated tables of a broker set, such as topics, consumer groups, offsets, timers, open
// transactions and users. They change only by applying committed records in log order, so members
// at the same position hold equal tables and have the same digest().
//
// Owned by the broker, one per broker set member, used on the log shard only. Applying reads no
// clock, no randomness and no file.
//
// Every apply call takes record_end = start + size. A call with record_end <= applied() is ignored,
// so replaying a log over a newer snapshot is harmless.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "io/spool.h"
#include "lineage/lineage.h"
#include "raft/membership.h"
#include "state/clock_steps.h"
#include "state/commands.h"
#include "state/delay_table.h"
#include "state/epoch_table.h"
#include "state/fork_table.h"
#include "state/group_table.h"
#include "state/lite_subscriptions.h"
#include "state/lite_table.h"
#include "state/lock_table.h"
#include "state/offset_table.h"
#include "state/outcome_table.h"
#include "state/pop_table.h"
#include "state/quota_table.h"
#include "state/state_encoder.h"
#include "state/subscription_table.h"
#include "state/tier_table.h"
#include "state/timer_table.h"
#include "state/topic_table.h"
#include "state/transaction_table.h"
#include "state/user_table.h"

namespace gantry::state {

namespace proto {
class Command;
class Creator;
class ForkPart;
class LiteTopics;
class Quota;
class Snapshot;
}  // namespace proto

class StateMachine {
 public:
  // Listeners run after a record is applied, on the log shard, in the order of registration. They
  // must not modify the state machine. The on_*_changed() calls also report deletions.
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void on_topics_changed(std::span<const std::string> /*names*/) {}
    virtual void on_groups_changed(std::span<const std::string> /*names*/) {}
    // Consumer offsets were removed. An empty `group` means all groups, an empty `topic` all
    // topics.
    virtual void on_offsets_removed(std::string_view /*group*/, std::string_view /*topic*/) {}
    // All groups' consumer offsets for these topics or lite topics were removed.
    virtual void on_topics_forgotten(const TopicNames& /*names*/) {}
    virtual void on_trim(LogPosition /*position*/) {}
    // The state is being hashed for a comparison. See continue_digest().
    virtual void on_digest_begun() {}
    // Reports the hashes of this member's state and of the leader's, both taken at `own.position`.
    virtual void on_state_compared(const StateDigest& /*own*/, std::uint64_t /*leaders*/) {}
    // Any table might have changed: a snapshot was loaded, or Apache RocketMQ's metadata imported.
    virtual void on_reload() {}
  };

  enum class StepResult : std::uint8_t {
    kApplied,         // the state has changed: add the record's message to its queue
    kDuplicate,       // another record already made this change: do not enqueue the message
    kAlreadyApplied,  // record_end <= applied(): nothing was changed
  };

  // `supported_level` is the highest feature level that can be applied. Only tests override it.
  explicit StateMachine(std::int32_t supported_level = kSupportedFeatureLevel);
  StateMachine(const StateMachine&) = delete;
  StateMachine& operator=(const StateMachine&) = delete;

  // `listener` must outlive this object or be removed.
  void add_listener(Listener* listener);
  void remove_listener(Listener* listener);

  // Sets a callback that runs periodically while much of the state is encoded at once, which can
  // take long. `call` must not change the state.
  void while_encoding(std::function<void()> call) { while_encoding_ = std::move(call); }

  // Applies a command record's body. Fails with kUnsupported if the command needs a higher feature
  // level than this build supports, and with kCorrupt if the body is not a command. After any
  // error, the member must stop applying records.
  Result<void> apply(LogPosition record_end, std::string_view command_body);

  // Applies a record that delivers a delayed message. `next` is the offset after that message in
  // its delay level's queue. Requires level >= 1 and next >= 1.
  StepResult apply_delay_step(LogPosition record_end, std::int32_t level, QueueOffset next);

  // Applies a record that delivers this timer.
  StepResult apply_timer_step(LogPosition record_end, const TimerKey& timer);
  // Applies a record that copies the timer message at `position` to the end of the log, so that its
  // old log file can be deleted.
  StepResult apply_timer_move(LogPosition record_end, LogPosition position);

  // Adds a message to its lite topic or light message queue. Does nothing if the feature level is
  // too low or the parent topic is not of type LITE.
  // Call it only once per record: it does not detect replays. If the record also needs
  // apply_delay_step() or apply_timer_step(), call that first.
  void apply_lite(LogPosition record_end, const LiteMessage& message);

  // Opens the transaction of a half message. Below kTransactionsLevel, does nothing and returns
  // kDuplicate. Such half messages come from Apache RocketMQ, and the metadata import opens them.
  // A `half` with a former place reopens that transaction, unless it is open or finally ended.
  StepResult apply_half(LogPosition record_end, OpenTransaction half);
  // Applies a record that ends the transaction of the half message at `half`.
  StepResult apply_transaction_end(LogPosition record_end, LogPosition half,
                                   TransactionOutcome outcome = TransactionOutcome::kUnknown);
  // Applies a record that copies the half message at `half` to the end of the log, so that its old
  // log file can be deleted.
  StepResult apply_transaction_move(LogPosition record_end, LogPosition half, HalfPlace to);
  // Applies an op record of Apache RocketMQ, which names half messages by their queue offsets.
  void apply_transaction_ends(LogPosition record_end, std::span<const QueueOffset> halves);

  // Applies a term-start record. If `apache_from` >= 0, Apache RocketMQ wrote the log range
  // [apache_from, epoch.start). That range is assigned to the preceding term.
  void apply_term_start(LogPosition record_end, const Epoch& epoch,
                        LogPosition apache_from = LogPosition(-1), std::int64_t begun_ms = 0,
                        std::string_view leader = {});

  void apply_membership(const raft::MembershipLog::Entry& entry);

  // Moves applied() forward to `end`, past committed records that change no state. The next
  // snapshot then covers those records too.
  void advance(LogPosition end);

  // For a log that ends before applied(): moves applied() back to `end`, or new records would be
  // ignored as replays. Drops epochs and segments beyond `end`, but is not a full rollback.
  void restart_at(LogPosition end);

  const TopicTable& topics() const { return topics_; }
  const GroupTable& groups() const { return groups_; }
  const OffsetTable& offsets() const { return offsets_; }
  const ForkTable& forks() const { return forks_; }
  const DelayTable& delays() const { return delays_; }
  const TimerTable& timers() const { return timers_; }
  const LockTable& locks() const { return locks_; }
  const SubscriptionTable& subscriptions() const { return subscriptions_; }
  const TransactionTable& transactions() const { return transactions_; }
  const OutcomeTable& outcomes() const { return outcomes_; }
  // Whether the transaction whose half message was first stored at `first` is neither open nor
  // known to be committed or rolled back.
  bool may_reopen(const HalfPlace& first) const;
  // Whether the topic is known to have been created after `position`, so that a message sent there
  // was meant for a deleted predecessor. The begin of an imported topic does not prove that.
  bool was_created_after(std::string_view topic, LogPosition position) const;
  const PopTable& pops() const { return pops_; }
  const LiteTable& lites() const { return lites_; }
  const LiteSubscriptions& lite_subscriptions() const { return lite_subscriptions_; }
  const UserTable& users() const { return users_; }
  const QuotaTable& quotas() const { return quotas_; }
  const protocol::MessageRequestModeTable& request_modes() const { return request_modes_; }
  const TierTable& tier() const { return tier_; }
  const ClockSteps& clock_steps() const { return clock_steps_; }
  const EpochTable& epochs() const { return epochs_; }
  // Unlike the epochs, these outlive a trim. Empty until a term begins at kLineageLevel.
  const std::vector<lineage::TermBegin>& terms() const { return terms_; }
  const SiteRetention& site_retention() const { return site_retention_; }
  // The newest applied membership record, or an entry without members if there is no such record.
  const raft::MembershipLog::Entry& membership() const { return membership_; }
  LogPosition trim_position() const { return trim_; }
  // Returns the position before which no message is retained, in the log or in object storage.
  LogPosition retained_from() const;
  std::int32_t feature_level() const { return feature_level_; }
  std::int32_t supported_level() const { return supported_level_; }
  // Whether an import of Apache RocketMQ's metadata has begun but its last command is missing. An
  // interrupted import must be restarted.
  bool import_open() const { return import_next_part_ != 0; }
  // The log position at which the latest import of Apache RocketMQ's metadata finished, or 0. It is
  // recorded only from the feature level kTransactionsLevel on.
  LogPosition last_import() const { return last_import_; }
  // Every record that ends at or before this position has been applied.
  LogPosition applied() const { return applied_; }
  // Grows with every command and snapshot, except for commands that only record the progress of
  // consumers. Not replicated.
  std::uint64_t settings_version() const { return settings_version_; }

  // The hash of this member's state when the members last compared their states. Not replicated.
  // Its position is 0 if no comparison has happened since the state was loaded.
  // Completes the hash if continue_digest() has not.
  const StateDigest& last_digest() const;
  // Computes some more of last_digest(). Returns true when it is complete.
  bool continue_digest(WorkBudget& budget) const;
  bool is_digesting() const { return hasher_ != nullptr; }
  // Returns a hash of the contents of all tables, excluding applied(). It scans every table.
  std::uint64_t digest() const;

  // The body of a snapshot at applied(). Format: docs/internals/formats/snapshot.md.
  std::string serialize_snapshot() const;
  // Passes the snapshot's body to `take` in small pieces. Twice as fast as serialize_snapshot().
  void write_snapshot(const std::function<void(std::string_view)>& take) const;
  // Replaces all tables. On error (kCorrupt, kUnsupported, kIo), the state is unchanged.
  Result<void> load_snapshot(const io::Spool& body);
  Result<void> load_snapshot(std::string_view body) {
    return load_snapshot(io::Spool(std::string(body)));
  }
  // Loads without holding two states in memory. After an error, this object must not be used.
  Result<void> load_snapshot_in_place(const io::Spool& body);

 private:
  friend class StateEncoder;
  // Every change of a Table must be preceded by one of these calls.
  void keep_rows_for(const proto::Command& command);
  void keep_rows_of_deleted_topics(const proto::Command& command);
  void keep_rows_of_deleted_group(std::string_view group);
  void keep_row(Table table, std::string_view name, std::string_view second = {});
  void keep_transaction(LogPosition half);
  void keep_progress(std::string_view group, std::string_view topic);
  void keep_progress(const TopicNames& topics);
  void keep_table(Table table);
  void keep_all_tables();

  Result<void> apply_command(LogPosition record_end, const proto::Command& command);
  Result<void> apply_put_topics(LogPosition record_end, const proto::Command& command);
  void apply_delete_topics(const proto::Command& command);
  Result<void> apply_put_groups(const proto::Command& command);
  void apply_delete_group(const proto::Command& command);
  Result<void> apply_commit_offsets(const proto::Command& command);
  Result<void> apply_reset_offsets(const proto::Command& command);
  Result<void> apply_delete_offsets(const proto::Command& command);
  Result<void> apply_clone_offsets(const proto::Command& command);
  void apply_set_forbidden(const proto::Command& command);
  void apply_set_delay_offsets(const proto::Command& command);
  Result<void> apply_set_feature_level(LogPosition record_end, const proto::Command& command);
  void apply_trim_log(const proto::Command& command);
  void apply_lock_queues(const proto::Command& command);
  void apply_unlock_queues(const proto::Command& command);
  Result<void> apply_put_subscriptions(const proto::Command& command);
  void apply_compare_state(LogPosition record_end, const proto::Command& command);
  void note_outcome(QueueOffset half, TransactionOutcome outcome);
  void apply_count_checks(const proto::Command& command);
  Result<void> apply_pop(const proto::Command& command);
  Result<void> apply_put_request_mode(const proto::Command& command);
  void apply_change_lite_subscriptions(const proto::Command& command);
  void apply_delete_lites(const proto::Command& command);
  Result<void> apply_change_user(const proto::Command& command);
  Result<void> apply_change_rules(const proto::Command& command);
  Result<void> put_quota(const proto::Quota& in);
  Result<void> set_creators(const proto::Creator& in);
  Result<void> add_fork_part(const proto::ForkPart& part);
  void note_term(lineage::TermBegin term);
  void lineage_to_proto(proto::Snapshot& out) const;
  Result<void> load_terms(const proto::Snapshot& in);
  void note_deleted_topics(std::span<const std::string> topics, std::int64_t wall_ms);
  // Removes the consumer offsets and POP state of these topics or lite topics. Returns true if any
  // offset was removed.
  bool forget_progress(std::span<const std::string> topics);
  bool has_queues_of(std::string_view topic) const;
  Result<void> apply_set_topic_begins(LogPosition record_end, const proto::Command& command);
  Result<void> apply_set_queue_ends(const proto::Command& command);
  void expire_light_queues_of(std::string_view topic);
  Result<void> apply_set_topic_starts(const proto::Command& command);
  Result<void> apply_change_tier(LogPosition record_end, const proto::Command& command);
  Result<void> apply_import(LogPosition record_end, const proto::Command& command);
  void begin_import(const proto::Command& command);

  void take_tables(StateMachine&& from);
  Result<void> load_lists(const proto::Snapshot& in);
  Result<void> load_single_values(const proto::Snapshot& in);
  Result<void> load_configs(const proto::Snapshot& in);
  Result<void> load_progress(const proto::Snapshot& in);
  Result<void> load_pops(const proto::Snapshot& in);
  Result<void> load_lites(const proto::Snapshot& in);
  bool load_lites(const proto::LiteTopics& page);  // false if the page is inconsistent
  Result<void> load_users(const proto::Snapshot& in);
  Result<void> load_segments(const proto::Snapshot& in);
  template <class Call>
  void notify(Call&& call) {
    for (Listener* listener : listeners_) call(*listener);
  }

  std::int32_t supported_level_;
  TopicTable topics_;
  GroupTable groups_;
  OffsetTable offsets_;
  ForkTable forks_;
  DelayTable delays_;
  TimerTable timers_;
  LockTable locks_;
  SubscriptionTable subscriptions_;
  TransactionTable transactions_;
  OutcomeTable outcomes_;
  PopTable pops_;
  LiteTable lites_;
  LiteSubscriptions lite_subscriptions_;
  UserTable users_;
  QuotaTable quotas_;
  TierTable tier_;
  protocol::MessageRequestModeTable request_modes_;
  ClockSteps clock_steps_;
  EpochTable epochs_;
  std::vector<lineage::TermBegin> terms_;
  SiteRetention site_retention_;
  raft::MembershipLog::Entry membership_;
  LogPosition trim_;
  LogPosition applied_;
  std::uint64_t settings_version_ = 1;
  std::int32_t feature_level_ = kBaseFeatureLevel;
  std::int32_t import_next_part_ = 0;
  LogPosition last_import_;
  // A topic's begin after this position is that of its creation. Earlier ones may be estimates.
  LogPosition exact_begins_after_;
  mutable std::vector<StateEncoder*> encoders_;
  mutable StateDigest last_digest_;
  mutable std::unique_ptr<StateHasher> hasher_;  // set while last_digest_ lacks its hash
  std::vector<Listener*> listeners_;
  std::function<void()> while_encoding_;
};

}  // namespace gantry::state

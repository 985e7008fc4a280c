// SPDX-License-Identifier: Apache-2.0
// Builds state commands. A command is the body of a record in the command topic, which every member
// applies in log order (StateMachine). It carries everything the leader decided, including its
// time, so that applying it needs neither clock nor randomness. Format:
// docs/internals/formats/command.md.
//
// Pure functions, usable on every thread. Normally called through Proposals and OffsetManager,
// which also keep the leader's view; direct use is for tools and tests.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.h"
#include "protocol/data_version.h"
#include "protocol/query_assignment.h"
#include "protocol/quota.h"
#include "protocol/subscription_group_config.h"
#include "protocol/topic_config.h"
#include "state/clock_steps.h"
#include "state/lite_subscriptions.h"
#include "state/lock_table.h"
#include "state/pop_steps.h"
#include "state/site_retention.h"
#include "state/subscription_table.h"
#include "state/tier_table.h"
#include "state/timer_table.h"
#include "state/topic_table.h"
#include "state/transaction_table.h"
#include "state/user_table.h"

namespace gantry::state {

// The replicated feature level every group starts with.
inline constexpr std::int32_t kBaseFeatureLevel = 1;
// The highest feature level whose commands this build understands.
inline constexpr std::int32_t kSupportedFeatureLevel = 20;
// The lowest level at which a set serves: that of the previous release. A leader's first command
// raises its set to it, so only code that reads older data asks for a level below it.
inline constexpr std::int32_t kServingLevel = 19;
// From this level on, members compare their state (compare_state_command).
inline constexpr std::int32_t kCompareStateLevel = 2;
// Consumer groups' subscriptions are replicated (put_subscriptions_command).
inline constexpr std::int32_t kSubscriptionsLevel = 3;
// Half messages are accepted, and members track open transactions.
inline constexpr std::int32_t kTransactionsLevel = 4;
// Each topic's first log position is replicated (TopicTable::begin).
inline constexpr std::int32_t kTopicBeginsLevel = 5;
// Steps of store time are replicated (step_clock_command).
inline constexpr std::int32_t kClockStepsLevel = 5;
// Messages with their own delivery time are accepted (TimerTable).
inline constexpr std::int32_t kTimersLevel = 6;
// Consumers can use POP (PopTable).
inline constexpr std::int32_t kPopLevel = 7;
// Topics of the type LITE have lite topics (LiteTable).
inline constexpr std::int32_t kLiteLevel = 8;
// Users are replicated (UserTable).
inline constexpr std::int32_t kUsersLevel = 9;
// The end offsets of queues whose messages are all deleted are replicated.
inline constexpr std::int32_t kQueueEndsLevel = 9;
// An import lists the timer records that later records have replaced.
inline constexpr std::int32_t kReplacedTimersLevel = 9;
// A timer is postponed if the wall clock has not reached its time of day.
inline constexpr std::int32_t kPostponedTimersLevel = 10;
// The start positions of new consumer groups are replicated (GroupSubscriptions::starts).
inline constexpr std::int32_t kGroupStartsLevel = 11;
// Messages are added to light message queues (LiteTable::kLightQueues).
inline constexpr std::int32_t kLightQueuesLevel = 12;
// A topic may have a queue mapping.
inline constexpr std::int32_t kStaticTopicsLevel = 12;
// All members can read gRPC receipt handles that have an expiry time.
inline constexpr std::int32_t kExpiringReceiptsLevel = 12;
// Topics have a start (TopicStart), and tiered storage is available (TierTable).
inline constexpr std::int32_t kTieringLevel = 13;
// Every member has a deduplication window.
inline constexpr std::int32_t kDedupLevel = 14;
// Quotas are replicated (QuotaTable).
inline constexpr std::int32_t kQuotasLevel = 14;
// Forks are recorded (ForkTable).
inline constexpr std::int32_t kForksLevel = 15;
// Light message queues do not reuse offsets, and have POP retry topics.
inline constexpr std::int32_t kLightRetentionLevel = 15;
// The settings that delete data from the bucket are replicated (TierSettings).
inline constexpr std::int32_t kTierSettingsLevel = 16;
// Every pending record can be relocated to the end of the log.
inline constexpr std::int32_t kRelocationLevel = 16;
// A light message queue is removed when its messages have expired in their topics.
inline constexpr std::int32_t kLightSourcesLevel = 16;
// Light message queues and their groups can have a request mode.
inline constexpr std::int32_t kLightModesLevel = 16;
// Every member reports its deliveries for the message history.
inline constexpr std::int32_t kMessageHistoryLevel = 17;
// Memberships have eras, and can hand the set over to another site.
inline constexpr std::int32_t kSitesLevel = 18;
// The state remembers terms beyond a trim, and a primary site's retention.
inline constexpr std::int32_t kLineageLevel = 19;
// The formats of version 0.3 (docs/internals/formats/command.md).
inline constexpr std::int32_t kSafeDefaultsLevel = 20;

// The leader's time and term when it built the command. They go into the data version.
struct CommandStamp {
  std::int64_t timestamp_ms = 0;
  Term term;
};

// `body` is the serialised command; it may be written only while the replicated feature level is at
// least `feature_level`.
struct EncodedCommand {
  std::string body;
  std::int32_t feature_level = kBaseFeatureLevel;
};

// The digest of the tables just after a compare_state record that ends at `position`.
struct StateDigest {
  LogPosition position;
  std::uint64_t digest = 0;

  bool operator==(const StateDigest&) const = default;
};

struct OffsetEntry {
  std::string group;
  std::string topic;
  std::int32_t queue_id = 0;
  QueueOffset offset;

  bool operator==(const OffsetEntry&) const = default;
};

struct ForbiddenEntry {
  std::string group;
  std::string topic;
  std::int32_t bits = 0;  // as protocol's perm bits; 0 removes the entry

  bool operator==(const ForbiddenEntry&) const = default;
};

struct DelayOffsetEntry {
  std::int32_t level = 0;  // 1-based
  QueueOffset next;        // first message of the level that has not been delivered

  bool operator==(const DelayOffsetEntry&) const = default;
};

// Records that end at or before `begin` belong to an earlier topic of the same name.
struct TopicBegin {
  std::string topic;
  LogPosition begin;

  bool operator==(const TopicBegin&) const = default;
};

struct QueueEnd {
  std::string topic;
  std::int32_t queue_id = 0;
  QueueOffset end;
};

// Whether a deleted group's offsets are deleted too (code 207, cleanOffset).
enum class CleanOffsets : std::uint8_t { kNo, kYes };
// Whether the next pull of each reset queue gets the response OFFSET_RESET (code 222).
enum class PendingReset : std::uint8_t { kNo, kYes };

EncodedCommand put_topics_command(const CommandStamp& stamp,
                                  std::span<const protocol::TopicConfig> topics);
// Deletes the topics and every group's offsets of them.
EncodedCommand delete_topics_command(const CommandStamp& stamp, std::span<const std::string> names);
EncodedCommand put_groups_command(const CommandStamp& stamp,
                                  std::span<const protocol::SubscriptionGroupConfig> groups);
EncodedCommand delete_group_command(const CommandStamp& stamp, std::string_view name,
                                    CleanOffsets clean);
// `consumed_resets` are queues whose pending reset a pull has taken. They are applied first.
EncodedCommand commit_offsets_command(const CommandStamp& stamp,
                                      std::span<const OffsetEntry> offsets,
                                      std::span<const QueueKey> consumed_resets = {});
EncodedCommand reset_offsets_command(const CommandStamp& stamp,
                                     std::span<const OffsetEntry> offsets, PendingReset pending);
// An empty name matches any. If both are empty, the command is rejected when applied.
EncodedCommand delete_offsets_command(const CommandStamp& stamp, std::string_view group,
                                      std::string_view topic);
// An empty `topic` means all topics of the source group. Each target topic's offsets are replaced.
EncodedCommand clone_offsets_command(const CommandStamp& stamp, std::string_view source_group,
                                     std::string_view target_group, std::string_view topic);
EncodedCommand set_forbidden_command(const CommandStamp& stamp,
                                     std::span<const ForbiddenEntry> entries);
// Sets delay progress outright. For corrections and dropped messages; normal progress is carried by
// the delivered messages (StateMachine::apply_delay_step).
EncodedCommand set_delay_offsets_command(const CommandStamp& stamp,
                                         std::span<const DelayOffsetEntry> offsets);
// Raises the replicated feature level; lower values have no effect.
EncodedCommand set_feature_level_command(const CommandStamp& stamp, std::int32_t level);
// Allows every member to delete its log before `position`; lower values have no effect.
EncodedCommand trim_log_command(const CommandStamp& stamp, LogPosition position);

// Grants `client` the queues of `group`. Drops every lock last renewed before `expired_before_ms`.
EncodedCommand lock_queues_command(const CommandStamp& stamp, std::string_view group,
                                   std::string_view client, std::span<const LockedQueue> queues,
                                   std::int64_t expired_before_ms);
EncodedCommand unlock_queues_command(const CommandStamp& stamp, std::string_view group,
                                     std::string_view client, std::span<const LockedQueue> queues);

// `last` is the leader's digest at the previous command of this kind, or has position 0 if there is
// none. Every member compares it with its own digest at that position.
EncodedCommand compare_state_command(const CommandStamp& stamp, const StateDigest& last);

// Replaces the group's subscriptions. If `subscriptions` has no topics, deletes them.
EncodedCommand put_subscriptions_command(const CommandStamp& stamp, std::string_view group,
                                         const GroupSubscriptions& subscriptions);

// Counts one more transaction check for each half message at `positions`.
EncodedCommand count_checks_command(const CommandStamp& stamp,
                                    std::span<const LogPosition> positions);

// Sets the first log position of topics that lack one: created below kTopicBeginsLevel, or
// imported.
EncodedCommand set_topic_begins_command(const CommandStamp& stamp,
                                        std::span<const TopicBegin> begins);
// Records the end offsets of queues that have no message left in the log at the given position.
EncodedCommand set_queue_ends_command(const CommandStamp& stamp, std::span<const QueueEnd> ends,
                                      LogPosition seen_at);
// Records some of the queue ends at the fork at `position`.
EncodedCommand add_fork_command(const CommandStamp& stamp, std::span<const QueueEnd> ends,
                                LogPosition position);
EncodedCommand set_site_retention_command(const CommandStamp& stamp,
                                          const SiteRetention& retention);
using TopicStarts = std::vector<std::pair<std::string, TopicStart>>;
EncodedCommand set_topic_starts_command(const CommandStamp& stamp, const TopicStarts& starts);
EncodedCommand change_tier_command(const CommandStamp& stamp, const TierChange& change);
// Records a step of store time; see ClockSteps.
EncodedCommand step_clock_command(const CommandStamp& stamp, const ClockStep& step);

// Records POP operations, which are applied in this order.
EncodedCommand pop_command(const CommandStamp& stamp, std::span<const PopStep> steps);
// Sets whether a group's consumers pull or pop a topic.
EncodedCommand put_request_mode_command(const CommandStamp& stamp,
                                        const protocol::SetMessageRequestMode& mode);

EncodedCommand change_lite_subscriptions_command(const CommandStamp& stamp,
                                                 std::span<const LiteSubscriptionChange> changes);
// Lite topics that have a message at or after `before` are kept.
EncodedCommand delete_lites_command(const CommandStamp& stamp, std::string_view topic,
                                    std::span<const std::string> lites, LogPosition before);

EncodedCommand change_user_command(const CommandStamp& stamp, const UserChange& change);
EncodedCommand delete_user_command(const CommandStamp& stamp, std::string_view name);
EncodedCommand change_rules_command(const CommandStamp& stamp, const RulesChange& change);

// Without limits, the quota is deleted.
EncodedCommand put_quota_command(const CommandStamp& stamp, const protocol::Quota& quota);
// Affects only the topics or groups that exist and have no creator yet.
EncodedCommand set_creator_command(const CommandStamp& stamp, protocol::QuotaKind kind,
                                   std::string_view user, std::span<const std::string> names);

// The content of an Apache store's config/*.json, and the transactions that are open in its log.
struct ImportedState {
  protocol::DataVersion topics_version;
  std::vector<protocol::TopicConfig> topics;
  protocol::DataVersion groups_version;
  std::vector<protocol::SubscriptionGroupConfig> groups;
  std::vector<ForbiddenEntry> forbidden;
  protocol::DataVersion offsets_version;
  std::vector<OffsetEntry> offsets;
  protocol::DataVersion delay_version;
  std::vector<DelayOffsetEntry> delay_offsets;
  std::vector<OpenTransaction> transactions;
  TimerKey timers_delivered;
  std::vector<TimerKey> replaced_timers;
  std::vector<protocol::SetMessageRequestMode> request_modes;
  std::vector<PopHeld> pops;
};

// The size limit of one command, well under RocketMQ's largest message (4 MiB). A command exceeds
// it only if a single topic or group config does.
inline constexpr std::size_t kCommandBytesMax = 1048576;

// Replaces topics, groups, forbidden bits, offsets, delay progress and open transactions. Returns
// several commands if one would exceed kCommandBytesMax; append all of them in order.
// StateMachine::import_open() is true until the last is applied. An interrupted import is
// restarted.
std::vector<EncodedCommand> import_state_commands(const CommandStamp& stamp,
                                                  const ImportedState& imported);

}  // namespace gantry::state

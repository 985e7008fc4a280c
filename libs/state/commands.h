// SPDX-License-Identifier: Apache-2.0
// Builders of state commands: the body of a record in the command topic, which every member applies
// in log order (StateMachine). A command carries everything the leader decided, its clock included,
// so that applying it needs neither clock nor randomness. Format:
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
inline constexpr std::int32_t kSupportedFeatureLevel = 19;
// From here on members compare their state (compare_state_command).
inline constexpr std::int32_t kCompareStateLevel = 2;
// From here on the subscriptions of consumer groups are replicated (put_subscriptions_command).
inline constexpr std::int32_t kSubscriptionsLevel = 3;
// From here on half messages are taken, and members know which transactions are open.
inline constexpr std::int32_t kTransactionsLevel = 4;
// From here on it is replicated where in the log each topic begins (TopicTable::begin).
inline constexpr std::int32_t kTopicBeginsLevel = 5;
// From here on members know by how much store time was moved (step_clock_command).
inline constexpr std::int32_t kClockStepsLevel = 5;
// From here on messages with a delivery time of their own are taken (TimerTable).
inline constexpr std::int32_t kTimersLevel = 6;
// From here on consumers take messages by POP (PopTable).
inline constexpr std::int32_t kPopLevel = 7;
// From here on topics of the type LITE have lite topics (LiteTable).
inline constexpr std::int32_t kLiteLevel = 8;
// From here on there are users (UserTable).
inline constexpr std::int32_t kUsersLevel = 9;
// The ends of queues whose messages are all gone.
inline constexpr std::int32_t kQueueEndsLevel = 9;
// An import says which records of timers have been written again.
inline constexpr std::int32_t kReplacedTimersLevel = 9;
// From here on a timer is postponed if the wall clock has not reached its time of day.
inline constexpr std::int32_t kPostponedTimersLevel = 10;
// From here on it is replicated where new consumer groups start (GroupSubscriptions::starts).
inline constexpr std::int32_t kGroupStartsLevel = 11;
// From here on messages are added to light message queues (LiteTable::kLightQueues).
inline constexpr std::int32_t kLightQueuesLevel = 12;
// From here on a topic may have a queue mapping.
inline constexpr std::int32_t kStaticTopicsLevel = 12;
// From here on all members read gRPC receipt handles that have an expiry time.
inline constexpr std::int32_t kExpiringReceiptsLevel = 12;
// From here on topics have a start (TopicStart), and there is tiered storage (TierTable).
inline constexpr std::int32_t kTieringLevel = 13;
// From here on every member has a deduplication window.
inline constexpr std::int32_t kDedupLevel = 14;
// From here on there are quotas (QuotaTable).
inline constexpr std::int32_t kQuotasLevel = 14;
// From here on forks are recorded (ForkTable).
inline constexpr std::int32_t kForksLevel = 15;
// From here on light message queues do not reuse offsets, and have POP retry topics.
inline constexpr std::int32_t kLightRetentionLevel = 15;
// From here on the settings that delete data from the bucket are replicated (TierSettings).
inline constexpr std::int32_t kTierSettingsLevel = 16;
// From here on every pending record can be written again at the end of the log.
inline constexpr std::int32_t kRelocationLevel = 16;
// From here on a light message queue is removed when its messages have expired in their topics.
inline constexpr std::int32_t kLightSourcesLevel = 16;
// From here on light message queues and their groups can have a request mode.
inline constexpr std::int32_t kLightModesLevel = 16;
// From here on every member reports its deliveries for the message history.
inline constexpr std::int32_t kMessageHistoryLevel = 17;
// Memberships have eras, and can hand the set over to another site.
inline constexpr std::int32_t kSitesLevel = 18;
// The state remembers terms beyond a trim, and a primary site's retention.
inline constexpr std::int32_t kLineageLevel = 19;

// What the leader's clock and term were when it decided: they become the data version's.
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

// The digest of the tables right behind a compare_state record that ends at `position`.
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

// Records that end at or before `begin` are of an earlier topic of the same name.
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

// Whether a deleted group's offsets go too (code 207, cleanOffset).
enum class CleanOffsets : std::uint8_t { kNo, kYes };
// Whether a reset also answers the next pull of each queue with OFFSET_RESET (code 222).
enum class PendingReset : std::uint8_t { kNo, kYes };

EncodedCommand put_topics_command(const CommandStamp& stamp,
                                  std::span<const protocol::TopicConfig> topics);
// Deletes the topics and every group's offsets of them.
EncodedCommand delete_topics_command(const CommandStamp& stamp, std::span<const std::string> names);
EncodedCommand put_groups_command(const CommandStamp& stamp,
                                  std::span<const protocol::SubscriptionGroupConfig> groups);
EncodedCommand delete_group_command(const CommandStamp& stamp, std::string_view name,
                                    CleanOffsets clean);
// `consumed_resets`: queues whose pending reset a pull has taken; applied before the offsets.
EncodedCommand commit_offsets_command(const CommandStamp& stamp,
                                      std::span<const OffsetEntry> offsets,
                                      std::span<const QueueKey> consumed_resets = {});
EncodedCommand reset_offsets_command(const CommandStamp& stamp,
                                     std::span<const OffsetEntry> offsets, PendingReset pending);
// An empty name means any; both empty is refused when applied.
EncodedCommand delete_offsets_command(const CommandStamp& stamp, std::string_view group,
                                      std::string_view topic);
// `topic` empty: all topics of the source group. Each target topic's offsets are replaced.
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

// `client` owns the queues of `group`; every lock last renewed before `expired_before_ms` goes.
EncodedCommand lock_queues_command(const CommandStamp& stamp, std::string_view group,
                                   std::string_view client, std::span<const LockedQueue> queues,
                                   std::int64_t expired_before_ms);
EncodedCommand unlock_queues_command(const CommandStamp& stamp, std::string_view group,
                                     std::string_view client, std::span<const LockedQueue> queues);

// Every member compares `last`, the leader's digest at the command of this kind before, with its
// own there; position 0: the leader has none.
EncodedCommand compare_state_command(const CommandStamp& stamp, const StateDigest& last);

// `subscriptions` is all that is known of the group from now on; without topics, nothing is.
EncodedCommand put_subscriptions_command(const CommandStamp& stamp, std::string_view group,
                                         const GroupSubscriptions& subscriptions);

// The producers of the half messages at `positions` are asked once more.
EncodedCommand count_checks_command(const CommandStamp& stamp,
                                    std::span<const LogPosition> positions);

// Where topics begin that do not know it: made below kTopicBeginsLevel, or imported.
EncodedCommand set_topic_begins_command(const CommandStamp& stamp,
                                        std::span<const TopicBegin> begins);
// Where queues end that have no message in the log any more, as seen at that position.
EncodedCommand set_queue_ends_command(const CommandStamp& stamp, std::span<const QueueEnd> ends,
                                      LogPosition seen_at);
// Some of the queue ends at the fork at `position`.
EncodedCommand add_fork_command(const CommandStamp& stamp, std::span<const QueueEnd> ends,
                                LogPosition position);
EncodedCommand set_site_retention_command(const CommandStamp& stamp,
                                          const SiteRetention& retention);
using TopicStarts = std::vector<std::pair<std::string, TopicStart>>;
EncodedCommand set_topic_starts_command(const CommandStamp& stamp, const TopicStarts& starts);
EncodedCommand change_tier_command(const CommandStamp& stamp, const TierChange& change);
// Store time was moved, see ClockSteps.
EncodedCommand step_clock_command(const CommandStamp& stamp, const ClockStep& step);

// What consumers have done by POP, in this order.
EncodedCommand pop_command(const CommandStamp& stamp, std::span<const PopStep> steps);
// How a group's consumers ask for the messages of a topic.
EncodedCommand put_request_mode_command(const CommandStamp& stamp,
                                        const protocol::SetMessageRequestMode& mode);

EncodedCommand change_lite_subscriptions_command(const CommandStamp& stamp,
                                                 std::span<const LiteSubscriptionChange> changes);
// Those that have got a message at or behind `before` stay.
EncodedCommand delete_lites_command(const CommandStamp& stamp, std::string_view topic,
                                    std::span<const std::string> lites, LogPosition before);

EncodedCommand change_user_command(const CommandStamp& stamp, const UserChange& change);
EncodedCommand delete_user_command(const CommandStamp& stamp, std::string_view name);
EncodedCommand change_rules_command(const CommandStamp& stamp, const RulesChange& change);

// Without limits, the quota is deleted.
EncodedCommand put_quota_command(const CommandStamp& stamp, const protocol::Quota& quota);
// For those of the topics or groups that exist and have no creator yet.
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

// A bound for one command's size, well under RocketMQ's largest message (4 MiB). Only a single
// topic or group config that is larger itself makes a larger command.
inline constexpr std::size_t kCommandBytesMax = 1048576;

// Replaces topics, groups, forbidden bits, offsets, delay progress and open transactions. Several
// commands when one would exceed kCommandBytesMax: append all of them, in order;
// StateMachine::import_open() is true until the last has been applied, and an import that broke off
// is simply begun again.
std::vector<EncodedCommand> import_state_commands(const CommandStamp& stamp,
                                                  const ImportedState& imported);

}  // namespace gantry::state

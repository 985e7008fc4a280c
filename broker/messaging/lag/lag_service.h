// SPDX-License-Identifier: Apache-2.0
// Consumer lag: the messages that a group still has to consume (docs/reference/lag.md). Metrics,
// tools and autoscaling all get it from here. Log shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/lifetime.h"
#include "broker/common/log_lookup.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lag/group_filters.h"
#include "broker/messaging/lag/match_counter.h"
#include "broker/messaging/lag/topic_counters.h"
#include "broker/messaging/lag/waiting_retries.h"
#include "broker/messaging/lite/lite_lags.h"
#include "broker/messaging/offset/consumer_offsets.h"
#include "broker/messaging/queue/named_queue.h"

namespace gantry::broker {

struct QueueLag {
  std::int64_t inflight = 0;  // delivered and not acknowledged
  std::int64_t ready = 0;     // not delivered
  bool is_estimate = false;
  std::optional<QueueOffset> oldest_unacknowledged{}, oldest_undelivered{};

  std::int64_t messages() const { return inflight + ready; }
};

// A group's work in one topic, for autoscaling.
struct TopicLoad {
  std::int64_t inflight = 0, ready = 0;
  TopicCounters counters{};  // from the same moment as the lag
  std::int32_t queues = 0;
  std::optional<std::int64_t> lite_topics{};  // those with lag, if the group consumes lite topics
};

// How far the broker can follow a group's reading.
enum class GroupReading : std::uint8_t {
  kNothing,     // the group does not exist, or belongs to a tool that only looks at messages
  kOwnOffsets,  // its consumers broadcast, so the broker sees only their pulls
  kOffsets,     // the broker has its offsets
};

class LagService {
 public:
  LagService(MessagingContext& context, const ClientManager& clients,
             const ConsumerOffsets& offsets, LiteLags& lite_lags);

  // Whether the group's latest heartbeat declared broadcasting mode.
  bool broadcasts(std::string_view group) const;
  // Whether the group is online but does not subscribe to the topic. Always false for retry topics.
  bool has_left(std::string_view group, std::string_view topic) const;
  // Whether the group has left the topic, and has no backlog from the time before. It then holds
  // none of the topic's messages, whatever its offsets are.
  bool has_given_up(std::string_view group, std::string_view topic) const;
  // Whether the group has subscribed to the topic, read it or has an offset in it.
  bool consumes(std::string_view group, std::string_view topic) const;
  // The existing topics in which the group can have lag, sorted.
  std::vector<std::string> topics_of(const std::string& group) const;

  // These say what a group still has to read here. It reads its subscribed_topics() and those in
  // which it has offsets, each with its queues_through(), and each queue from first_to_read().
  GroupReading reading_of(std::string_view group) const;
  // The names need not exist, and may repeat.
  std::vector<std::string> subscribed_topics(std::string_view group) const;
  // The topic and its POP retry topics with messages. Empty if the topic does not exist, is a lite
  // topic, or the group has given it up.
  std::vector<std::string> queues_through(std::string_view group, std::string_view topic) const;
  // Returns nullopt if the group has never read the queue and cannot read it.
  std::optional<QueueOffset> first_to_read(const state::QueueKey& of, const NamedQueue& topic,
                                           const QueueBounds& queue) const;
  // Whether any of these queues has a message that the group has not passed, whatever its filter.
  bool has_backlog(std::string_view group, std::string_view topic) const;
  // Whether the group reads the lite topics of `topic` instead of its queues.
  static bool consumes_lites(const NamedQueue& topic, std::string_view group);

  // Returns the lag by queue id; empty if the topic does not exist. Lag in lite topics counts
  // toward queue 0. The result is valid only if lookup.complete() is true.
  std::vector<QueueLag> lag(LogLookup& lookup, const std::string& group, const std::string& topic);
  // Like lag(), but ignores the group's filter and lite subscriptions, and never waits.
  std::vector<QueueLag> unfiltered_lag(const std::string& group, const std::string& topic);
  // Never waits, and leaves out messages that a count which has just begun has yet to examine. A
  // retired topic has only its counters.
  TopicLoad load(const std::string& group, const std::string& topic, bool ignores_filters);

  // The group's messages from `topic` that wait for a retry. Returns nullopt on a follower, and
  // while a new leader is counting them.
  std::optional<std::int64_t> waiting_retries(LogLookup& lookup, std::string_view group,
                                              std::string_view topic);
  // The topics from which the group has sent back messages that still wait.
  std::vector<std::string> topics_with_retries(LogLookup& lookup, std::string_view group);
  bool misses_retries() const { return retries_.is_full(); }

  // Returns the group's stored offset or, failing that, the offset at which the group would start.
  QueueOffset first_unconsumed(const state::QueueKey& of, const QueueBounds& queue) const;
  GroupFilters& filters() { return filters_; }
  // Frees the lag counts that are no longer used, in slices. Returns true after the last.
  bool expire(WorkBudget& budget);

 private:
  struct LiteCount {
    LiteTally own{}, all{};
    TopicCounters counters{};
    bool is_known = false;
    bool is_running = false;
    std::int64_t next_us = 0;
  };

  // Without a `lookup`, the result is that of load().
  std::vector<QueueLag> filtered_lag(LogLookup* lookup, const std::string& group,
                                     const std::string& topic, std::int32_t queue_count);
  const LiteCount& count_lites(const std::string& group, const std::string& topic);
  bool has_counted_retries(LogLookup& lookup);
  void defer(LogLookup& lookup);
  void resume_deferred();

  MessagingContext& context_;
  const ClientManager& clients_;
  const ConsumerOffsets& offsets_;
  LiteLags& lite_lags_;
  GroupFilters filters_;
  MatchCounter matches_;
  WaitingRetries retries_;
  std::map<std::string, LiteCount> lite_counts_;  // by group
  std::vector<std::function<void()>> deferred_;
  std::unique_ptr<runtime::Timer> resume_timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

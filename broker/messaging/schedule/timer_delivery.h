// SPDX-License-Identifier: Apache-2.0
// Delivers messages that have a delivery time of their own (docs/adr/0017-timers.md). Such a
// message waits in rmq_sys_wheel_timer and goes to its real topic in a record that names the one it
// came from. They go in the order of their times, so the newest one says which have been delivered.
// Before the log file of one that waits is deleted, it is written again. Leader only, log shard
// only.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/string_hash.h"
#include "broker/common/log_lookup.h"
#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/context.h"
#include "broker/messaging/queue/retention_hold.h"
#include "broker/messaging/schedule/scheduler.h"
#include "broker/messaging/schedule/timer_census.h"
#include "broker/messaging/schedule/timer_window.h"
#include "replog/commit_queue.h"
#include "storage/real_target.h"

namespace gantry::broker {

// An entry of the timer topic's queue; time 0: Apache RocketMQ has written it, the record says
// more.
struct StoredTimer {
  QueueOffset offset;
  storage::TimerEntry timer;
};

class TimerDelivery final : private LifecycleListener,
                            private Scheduler::Source,
                            private storage::CommitObserver,
                            public RetentionHold {
 public:
  TimerDelivery(MessagingContext& context, MessageAppender& appender, Scheduler& scheduler);
  ~TimerDelivery() override;

  // The TIMER_OUT_MS of a message that comes now and waits so long.
  std::int64_t out_ms_in(std::int64_t wait_ms) const;
  // The same, but not rounded up to timerPrecisionMs.
  std::int64_t exact_out_ms_in(std::int64_t wait_ms) const;
  // Whether one with this TIMER_OUT_MS, if there is one, can still be kept from its topic.
  bool can_recall(std::int64_t out_ms) const { return out_ms > newest_.out_ms; }
  // Puts a timer, or a recall, into the log. `out_ms` is what out_ms_in() said.
  Result<Appended> append(const OutgoingMessage& timer, std::int64_t out_ms);
  // Cancels a pending timer. `text` is the recall handle that its sender got. `done` receives the
  // message's unique key.
  using WhenRecalled = std::move_only_function<void(std::expected<std::string, Refusal>)>;
  void recall(std::string_view topic, std::string_view text, WhenRecalled done);

  // Of one topic, since this process started.
  struct TopicCounts {
    std::uint64_t stored = 0, delivered = 0;
  };
  const StringMap<TopicCounts>& counts() const { return counts_; }
  void keep_counts_only(const std::function<bool(std::string_view topic)>& exists) {
    std::erase_if(counts_, [&](const auto& entry) { return !exists(entry.first); });
  }
  // How long the first one has been due; 0: none is.
  std::int64_t behind_ms() const;
  // How far it has come. RocketMQ has files of its own for timers; those fields are 0.
  protocol::TimerCheckpoint checkpoint() const;
  TimerCensus& census() { return census_; }

  // For the census.
  bool delivers() const { return active(); }
  bool waits(const storage::TimerEntry& timer) const;
  // The next ones that wait below `limit`, in the order of the log, among so many entries. `from`:
  // where to begin; moves to the first of them, or behind all that do not wait. They are fewer
  // if their records are large.
  Result<std::vector<StoredTimer>> next_stored(QueueOffset& from, LogPosition limit,
                                               std::size_t max, std::int64_t entries_max) const;

  // RetentionHold: those that wait.
  std::string_view needs() const override { return "pending timer messages"; }
  std::optional<LogPosition> needed_before(LogPosition limit) const override;
  void relocate(LogPosition limit, std::move_only_function<void()> done) override;

 private:
  // Before the clean stop of the store, when nothing is delivered any more. A broker that is alone
  // leaves its timers as Apache RocketMQ expects them.
  void on_stopping() override;
  Next begin() override;
  Next run() override;
  void on_message(const protocol::RecordView& record, std::int64_t tags_code) override;
  void on_committed(LogPosition position) override;

  // Nullopt: it is done with, and the next one can follow.
  struct Wait {
    Next next;
  };
  std::optional<Wait> take_first();
  Wait wait_for_part();
  Wait wait_until_due(std::int64_t out_ms);
  Wait fetch(const storage::TimerEntry& timer);
  std::optional<Wait> deliver(const protocol::RecordView& record, const state::TimerKey& timer);
  std::int64_t too_early_ms(const protocol::RecordView& stored) const;
  Result<void> send_to_topic(const protocol::RecordView& stored, const storage::RealTarget& target,
                             const state::TimerKey& timer);
  Result<void> postpone(const protocol::RecordView& stored, const state::TimerKey& timer,
                        std::int64_t by_ms);
  bool recalled(std::string_view topic, std::string_view unique_key) const;

  Result<std::vector<StoredTimer>> next_stored(LogPosition limit, std::size_t max) const {
    return next_stored(stored_from_, limit, max, std::numeric_limits<std::int64_t>::max());
  }
  Result<std::map<LogPosition, storage::TimerEntry>> first_waiting(std::size_t max) const;
  bool write_again(storage::TimerEntry timer, std::string_view bytes);

  MessagingContext& context_;
  MessageAppender& appender_;
  TimerWindow window_;
  // What this leader has done, committed or not.
  state::TimerKey newest_;
  LogPosition moved_below_;
  replog::CommitQueue<std::int64_t> uncommitted_;  // TIMER_OUT_MS of those that were appended
  std::int64_t uncommitted_from_ms_ = 0;           // the earliest of them, when run() began
  std::int64_t time_ms_ = 0;                       // TIMER_OUT_MS of what is being delivered
  std::set<std::pair<std::string, std::string>> recalled_;  // topics and keys of that time
  std::int64_t armed_for_ms_ = 0;  // what will be due when the scheduler calls
  bool fetching_ = false, held_ = false;
  mutable QueueOffset stored_from_;  // in the timer topic: nothing before waits
  StringMap<TopicCounts> counts_;
  TimerCensus census_{context_, *this};
  std::unique_ptr<runtime::Timer> move_timer_;
};

}  // namespace gantry::broker

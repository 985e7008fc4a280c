// SPDX-License-Identifier: Apache-2.0
// Delivers timers: messages with their own delivery time (docs/internals/adr/0017-timers.md). A
// timer waits in the topic rmq_sys_wheel_timer. Delivery appends a copy to the real topic, with the
// log position of the original. Timers fire in time order, so one watermark records which have
// fired. Pending timers are relocated before their log file is deleted. Leader only, log shard
// only.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bucket_walk.h"
#include "base/lifetime.h"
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
#include "storage/store_writer.h"

namespace gantry::broker {

// An entry of the timer topic's consume queue. If Apache RocketMQ wrote the entry, timer.key.out_ms
// is 0, and the delivery time has to be read from the message's record.
struct StoredTimer {
  QueueOffset offset;
  storage::TimerEntry timer;
};

class TimerDelivery final : private LifecycleListener,
                            private Scheduler::Source,
                            private storage::CommitObserver,
                            public RetentionHold {
 public:
  TimerDelivery(MessagingContext& context, storage::StoreWriter& writer, MessageAppender& appender,
                Scheduler& scheduler);
  ~TimerDelivery() override;

  // Returns the property TIMER_OUT_MS for a message that is due when StoreTime::passed_ms()
  // reaches `deliver_ms`: about 1 s before then.
  std::int64_t out_ms_at(std::int64_t deliver_ms) const;
  // The same for a message due in `wait_ms`, without rounding up to timerPrecisionMs.
  std::int64_t exact_out_ms_in(std::int64_t wait_ms) const;
  // Whether a timer with this TIMER_OUT_MS can still be cancelled.
  bool can_recall(std::int64_t out_ms) const { return out_ms > newest_.out_ms; }
  // Appends a timer, or a record that cancels one. Delivery must not have reached `out_ms` yet.
  Result<Appended> append(const OutgoingMessage& timer, std::int64_t out_ms);
  // Cancels a pending timer. `text` is the recall handle that its sender got. `done` receives the
  // message's unique key.
  using WhenRecalled = std::move_only_function<void(std::expected<std::string, Refusal>)>;
  void recall(std::string_view topic, std::string_view text, WhenRecalled done);

  // Counters for one topic since the process started.
  struct TopicCounts {
    std::uint64_t stored = 0, delivered = 0;
  };
  const StringMap<TopicCounts>& counts() const { return counts_; }
  bool keep_counts_only(const std::function<bool(std::string_view topic)>& exists,
                        WorkBudget& budget) {
    return counts_walk_.keep_if(counts_, budget,
                                [&](const auto& entry) { return exists(entry.first); });
  }
  // How long the earliest pending timer has been due, or 0 if none is due.
  std::int64_t behind_ms() const;
  // The delivery progress. Fields that describe RocketMQ's own timer files are 0.
  protocol::TimerCheckpoint checkpoint() const;
  TimerCensus& census() { return census_; }

  bool delivers() const { return active(); }
  bool waits(const storage::TimerEntry& timer) const;
  // Returns up to `max` pending timers stored below `limit`, in log order. Scans at most
  // `entries_max` queue entries, starting at `from`. Stops early once the timers total
  // kLookupBytesMax. Moves `from` past the leading entries that are not pending.
  Result<std::vector<StoredTimer>> next_stored(QueueOffset& from, LogPosition limit,
                                               std::size_t max, std::int64_t entries_max) const;

  std::string_view needs() const override { return "pending timer messages"; }
  bool find_needed(HoldSearch& search, WorkBudget& budget) const override;
  void relocate(LogPosition limit, std::move_only_function<void()> done) override;

 private:
  // Apache RocketMQ might take over a standalone broker's store. It would redeliver all timers
  // stored after the first pending one. So this relocates the pending timers to the log's end.
  void on_stopping() override;
  Next begin() override;
  Next run() override;
  void on_message(const protocol::RecordView& record, std::int64_t tags_code) override;
  void on_committed(LogPosition position) override;

  // Tells the delivery loop to pause until `next`.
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
  bool recalled(std::string_view topic, const protocol::RecordView& timer) const;

  Result<std::vector<StoredTimer>> next_stored(LogPosition limit, std::size_t max) const {
    return next_stored(stored_from_, limit, max, std::numeric_limits<std::int64_t>::max());
  }
  Result<std::map<LogPosition, storage::TimerEntry>> first_waiting(std::size_t max) const;
  bool write_again(storage::TimerEntry timer, std::string_view bytes);

  MessagingContext& context_;
  storage::StoreWriter& writer_;
  MessageAppender& appender_;
  TimerWindow window_;
  // newest_ is the last timer delivered. Pending timers below moved_below_ have been relocated.
  // Both include records that are not committed yet.
  state::TimerKey newest_;
  LogPosition moved_below_;
  replog::CommitQueue<std::int64_t> uncommitted_;  // TIMER_OUT_MS of the timers in flight
  std::int64_t uncommitted_from_ms_ = 0;  // The earliest time in uncommitted_; run() recomputes it.
  std::int64_t time_ms_ = 0;              // the TIMER_OUT_MS being delivered
  // For each topic and key that is recalled at time_ms_: the send_order() of its last recall.
  std::map<std::pair<std::string, std::string>, LogPosition> recalled_;
  std::int64_t armed_for_ms_ = 0;  // the TIMER_OUT_MS that the next run() is scheduled for
  bool fetching_ = false, held_ = false;
  mutable QueueOffset stored_from_;  // no timer below this offset is pending
  StringMap<TopicCounts> counts_;
  BucketWalk counts_walk_;
  TimerCensus census_{context_, *this};
  std::unique_ptr<runtime::Timer> move_timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

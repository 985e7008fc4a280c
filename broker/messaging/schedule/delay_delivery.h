// SPDX-License-Identifier: Apache-2.0
// The delay levels of a broker. Log shard only.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/context.h"
#include "broker/messaging/queue/retention_hold.h"
#include "broker/messaging/schedule/delay_level.h"
#include "broker/messaging/schedule/timer_delivery.h"

namespace gantry::broker {

class DelayDelivery final : private storage::CommitObserver, public RetentionHold {
 public:
  DelayDelivery(MessagingContext& context, MessageAppender& appender, TimerDelivery& timers,
                Scheduler& scheduler);
  ~DelayDelivery() override;

  struct LevelStatus {
    std::int32_t level = 0;
    QueueOffset next, max;
  };
  std::vector<LevelStatus> status() const;  // Omits the levels that have never had a message.

  // Implements RetentionHold. Before a log file is deleted, its undelivered messages are rewritten
  // as timers at the end of the log.
  std::string_view needs() const override { return "delayed messages and retries"; }
  bool find_needed(HoldSearch& search, WorkBudget& budget) const override;
  void relocate(LogPosition limit, std::move_only_function<void()> done) override {
    relocate_from(0, limit, std::move(done));
  }

 private:
  void on_message(const protocol::RecordView& record, std::int64_t deliver_ms) override;
  void add_levels_up_to(std::int32_t level);
  void relocate_from(std::size_t index, LogPosition limit, std::move_only_function<void()> done);

  MessagingContext& context_;
  MessageAppender& appender_;
  TimerDelivery& timers_;
  Scheduler& scheduler_;
  std::vector<std::unique_ptr<DelayLevel>> levels_;  // Level n is at index n - 1.
};

}  // namespace gantry::broker

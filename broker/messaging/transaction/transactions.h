// SPDX-License-Identifier: Apache-2.0
// Transactional messages of a broker: outcomes from producers, checks with them, and what is left
// behind for Apache RocketMQ. Half messages are stored by MessageSender; which transactions are
// open is part of the replicated state. Owned by BrokerApp, log shard only.
#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/context.h"
#include "broker/messaging/queue/retention_hold.h"
#include "broker/messaging/transaction/check_service.h"
#include "broker/messaging/transaction/end_requests.h"
#include "broker/messaging/transaction/transaction_ender.h"

namespace gantry::broker {

class Transactions final : private LifecycleListener, public RetentionHold {
 public:
  Transactions(MessagingContext& context, MessageAppender& appender, const ClientManager& clients,
               Scheduler& scheduler);

  void end(EndRequest request, WhenDone done) {
    end_requests_.take(std::move(request), std::move(done));
  }
  // Opens a transaction again that was given up: its producer is asked from the beginning.
  // `given_up` is the message's position in TRANS_CHECK_MAX_TIME_TOPIC.
  void resume(LogPosition given_up, TopicCheck check, WhenDone done);
  void note_retry(LogPosition half) { ender_.note_retry(half); }

  // RetentionHold: those that are open.
  std::string_view needs() const override { return "open transactions"; }
  std::optional<LogPosition> needed_before(LogPosition limit) const override;
  void relocate(LogPosition limit, std::move_only_function<void()> done) override {
    checks_.relocate(limit, std::move(done));
  }

  void keep_counts_only(const std::function<bool(std::string_view topic)>& exists) {
    ender_.keep_counts_only(exists);
  }
  const TransactionEnder& ender() const { return ender_; }
  const CheckService& checks() const { return checks_; }

 private:
  // This member begins to lead, or ceases to: what was not committed may have vanished.
  void on_following() override { ender_.forget_pending(); }
  // Before the clean stop of the store.
  void on_stopping() override;
  void on_leading(Term /*term*/) override { ender_.forget_pending(); }
  MessagingContext& context_;
  MessageAppender& appender_;
  TransactionEnder ender_;
  EndRequests end_requests_;
  CheckService checks_;
};

}  // namespace gantry::broker

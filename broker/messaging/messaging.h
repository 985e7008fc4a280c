// SPDX-License-Identifier: Apache-2.0
// Constructs and connects the services that handle messages, consumer groups and clients. The
// services are independent of the wire protocol, and can run without a network. Log shard only.
#pragma once

#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lag/lag_service.h"
#include "broker/messaging/lite/light_queue_sweep.h"
#include "broker/messaging/lite/lite_expiry.h"
#include "broker/messaging/lite/lite_subscribing.h"
#include "broker/messaging/lock/lock_service.h"
#include "broker/messaging/offset/stale_offsets.h"
#include "broker/messaging/pop/lite_leases.h"
#include "broker/messaging/pop/pop_service.h"
#include "broker/messaging/pop/retry_mover.h"
#include "broker/messaging/pop/stale_lease_mover.h"
#include "broker/messaging/pull/pull_service.h"
#include "broker/messaging/query/tag_queries.h"
#include "broker/messaging/quota/quotas.h"
#include "broker/messaging/retention/retention.h"
#include "broker/messaging/schedule/delay_delivery.h"
#include "broker/messaging/schedule/scheduler.h"
#include "broker/messaging/schedule/timer_delivery.h"
#include "broker/messaging/send/message_sender.h"
#include "broker/messaging/send/reply_service.h"
#include "broker/messaging/send/retry_service.h"
#include "broker/messaging/tier/tiering.h"
#include "broker/messaging/tier/topic_expiry.h"
#include "broker/messaging/trace/group_explainer.h"
#include "broker/messaging/trace/message_tracer.h"
#include "broker/messaging/transaction/transactions.h"
#include "storage/store_writer.h"

namespace gantry::broker {

class Messaging final : private LifecycleListener {
  MessagingContext& context_;
  storage::StoreWriter& writer_;

 public:
  // Construct it between Storage::open() and Storage::start(). The arguments outlive it.
  Messaging(MessagingContext& context, storage::StoreWriter& writer, replog::LogAppender log,
            index::QueueStore& queues, Buckets& buckets, SharedSettings::AskVoter ask_voter);

  // Ends the POP leases of messages that a purge or a deletion has just removed.
  void release_gone_leases();

  // A service normally depends only on those declared before it. Three callbacks are exceptions:
  // `lite_events` wakes consumers that wait in `pops`, `pops` informs `retry_mover`, and `tiering`
  // runs `retention` after an upload to the bucket.
  Quotas quotas{context_};
  GroupResolver groups{context_, quotas.creations};
  LitePlaces lite_places{context_};
  LiteEvents lite_events{context_,
                         [this](const LiteConsumer& consumer) { return pops.wake(consumer); }};
  LiteSubscribing lite_subscribing{context_, groups, lite_events};
  LiteExpiry lite_expiry{context_};
  LightQueueSweep light_queue_sweep{context_};
  LiteLags lite_lags{context_};
  MessageAppender appender;
  DeliveryRecorder deliveries{context_, appender};
  LockService locks{context_};
  ClientManager clients{context_, groups, quotas.creations,
                        [this](std::string_view group, std::string_view topic) {
                          return lag.has_backlog(group, topic);
                        }};
  PullRules pull_rules{context_, groups, clients};
  StaleOffsets stale_offsets{context_, clients};
  ConsumerOffsets offsets{context_, groups, clients, stale_offsets, deliveries};
  LagService lag{context_, clients, offsets, lite_lags};
  Scheduler scheduler{context_.loop};
  // `timers` is not constructed yet. That is safe, because `delays` only stores the reference.
  DelayDelivery delays{context_, appender, timers, scheduler};
  TimerDelivery timers{context_, writer_, appender, scheduler};
  Transactions transactions{context_, appender, clients, scheduler};
  MessageSender sender{context_, writer_, appender, quotas, groups, locks, timers, transactions};
  ReplyService replies{context_, quotas, clients, sender, appender};
  RetryService retries{context_, appender, groups, quotas.creations};
  PullService pulls{context_, quotas, groups, pull_rules, lag.filters(), stale_offsets, deliveries};
  PopService pops{context_,
                  quotas,
                  groups,
                  pull_rules,
                  lag.filters(),
                  offsets,
                  lite_events,
                  retries,
                  scheduler,
                  deliveries,
                  [this](std::string_view group, std::string_view topic) {
                    retry_mover.note_pop(group, topic);
                  }};
  RetryMover retry_mover{context_, clients, appender, quotas.creations, pops};
  LeaseRelocator relocator{context_, clients, retries};
  StaleLeaseMover stale_leases{context_, pops, relocator};
  LiteLeases lite_leases{context_, pops, relocator};
  TagQueries tags{context_};
  GroupExplainer explainer{context_, clients, lag, locks, pull_rules, quotas.reads};
  MessageTracer tracer{context_, deliveries, explainer};
  Tiering tiering;
  TopicExpiry expiry{context_, tiering, lag, stale_leases, lite_leases};
  Retention retention{
      context_, writer_,
      tiering,  lag,
      appender, {{&transactions, &delays, &timers}, &timers, {&stale_leases, &lite_leases}}};

 private:
  void on_leading(Term term) override;
  void on_following() override { scheduler.stop(); }
  void on_stopping() override { scheduler.stop(); }
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// The messaging core of a broker: what it does with messages, consumer groups and clients, whatever
// protocol these speak. Its parts find each other through the MessagingContext, where this class
// introduces them. They need a storage and a runtime::Loop but no socket, so the simulator runs the
// same core. Log shard only.
#pragma once

#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lag/lag_service.h"
#include "broker/messaging/lite/lites.h"
#include "broker/messaging/lock/queue_locks.h"
#include "broker/messaging/offset/stale_offsets.h"
#include "broker/messaging/pop/lite_leases.h"
#include "broker/messaging/pop/pop_service.h"
#include "broker/messaging/pop/stale_lease_mover.h"
#include "broker/messaging/pull/pull_service.h"
#include "broker/messaging/query/tag_queries.h"
#include "broker/messaging/quota/quotas.h"
#include "broker/messaging/retention/retention.h"
#include "broker/messaging/schedule/delay_delivery.h"
#include "broker/messaging/schedule/scheduler.h"
#include "broker/messaging/schedule/timer_delivery.h"
#include "broker/messaging/send/message_sender.h"
#include "broker/messaging/send/retry_service.h"
#include "broker/messaging/tier/tiering.h"
#include "broker/messaging/tier/topic_expiry.h"
#include "broker/messaging/transaction/transactions.h"

namespace gantry::broker {

class Messaging final : private storage::RoleObserver {
 public:
  // Between open() and start() of the storage. The context must outlive this object.
  Messaging(MessagingContext& context, replog::LogAppender log);
  ~Messaging() override;

  // After the storage has started. What only a leader does begins when this member leads.
  void start();
  // Drops the counters of topics and groups that do not exist any more. Call it now and then.
  void forget_deleted();
  // Before the clean stop of the storage: nothing is delivered any more, held pulls are answered.
  void leave();
  // After it: whoever still waits for a commit is told that none comes.
  void stop();

 private:
  void on_leading(Term term) override;
  void on_following() override;

  MessagingContext& context_;
  Quotas quotas_{context_};
  Lites lites_{context_};
  MessageAppender appender_;
  QueueLocks locks_{context_.config.lock_max_live_time_ms};
  ClientManager clients_{context_};
  LagService lag_{context_};
  MessageSender sender_{context_};
  RetryService returns_{context_};
  PullService pulls_{context_};
  Scheduler scheduler_{context_.loop};
  DelayDelivery delays_{context_, scheduler_};
  TimerDelivery timers_{context_, scheduler_};
  Transactions transactions_{context_, scheduler_};
  PopService pops_{context_, scheduler_};
  StaleLeaseMover stale_leases_{context_};
  LiteLeases lite_leases_{context_};
  Retention retention_{
      context_, {{&transactions_, &delays_, &timers_}, &timers_, {&stale_leases_, &lite_leases_}}};
  StaleOffsets stale_offsets_{context_};
  TagQueries tags_{context_};
  TopicExpiry expiry_{context_, stale_leases_, lite_leases_};
  Tiering tiering_{context_};  // goes first, with the requests that wait for the bucket
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Locks queues for orderly consumers. A lock expires unless its client renews it with lock(). It is
// granted only once it is committed to the log, so that it survives a failover. Leader only, log
// shard only.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "broker/common/refusal.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lock/queue_locks.h"
#include "protocol/message_queue.h"

namespace gantry::broker {

struct QueuesOfClient {
  std::string group;
  std::string client;
  std::vector<protocol::MessageQueue> queues;
};

using WhenLocked =
    std::move_only_function<void(std::expected<std::vector<protocol::MessageQueue>, Refusal>)>;

class LockService final : private LifecycleListener {
 public:
  explicit LockService(MessagingContext& context)
      : LifecycleListener(context.lifecycle, Stage::kTables), context_(context) {}

  // `done` receives those of the wanted queues whose lock the client has acquired or renewed.
  void lock(const QueuesOfClient& wanted, WhenLocked done);
  void unlock(const QueuesOfClient& held, WhenDone done);
  bool any_held(std::string_view group) const { return locks_.any_held(group, now_ms()); }

 private:
  void on_leading(Term /*term*/) override {
    locks_.load(context_.storage.state().locks(), now_ms());
  }
  std::int64_t now_ms() const { return context_.clock.steady_us() / 1000; }

  MessagingContext& context_;
  QueueLocks locks_{context_.config.lock_max_live_time_ms};
};

}  // namespace gantry::broker

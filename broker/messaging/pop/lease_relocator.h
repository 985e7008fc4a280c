// SPDX-License-Identifier: Apache-2.0
// Copies a popped but unacknowledged message to a retry or dead-letter topic, so that its log file
// can be deleted. Log shard only.
#pragma once

#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/send/retry_service.h"
#include "state/pop_steps.h"

namespace gantry::broker {

class LeaseRelocator {
 public:
  LeaseRelocator(MessagingContext& context, const ClientManager& clients, RetryService& retries)
      : context_(context), clients_(clients), retries_(retries) {}

  // Copies the message at `position` to a retry topic that the group reads. The copy is delayed
  // for most of the lease, so retention spares it that long. If the group consumes in order, a
  // retry would arrive out of order, so the message is dead-lettered instead. In both cases, the
  // caller must then mark the original as acknowledged.
  void relocate(const state::QueueKey& of, LogPosition position, const state::PopLease& lease,
                WhenDone done);

 private:
  MessagingContext& context_;
  const ClientManager& clients_;
  RetryService& retries_;
};

}  // namespace gantry::broker

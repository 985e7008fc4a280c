// SPDX-License-Identifier: Apache-2.0
// Decides where an unacknowledged POP message goes when it cannot stay in its queue. Log shard
// only.
#pragma once

#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/send/retry_service.h"
#include "state/pop_steps.h"

namespace gantry::broker {

class LeaseRelocator {
 public:
  LeaseRelocator(MessagingContext& context, const ClientManager& clients, RetryService& retries)
      : context_(context), clients_(clients), retries_(retries) {}

  // Copies the message to a retry topic that the group reads. A message that is consumed in order
  // is dead-lettered instead, because later ones would overtake it. The caller must then mark the
  // original as acknowledged.
  void relocate(const state::QueueKey& of, LogPosition position, std::int32_t returns,
                WhenDone done);

 private:
  MessagingContext& context_;
  const ClientManager& clients_;
  RetryService& retries_;
};

}  // namespace gantry::broker

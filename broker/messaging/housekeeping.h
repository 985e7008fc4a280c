// SPDX-License-Identifier: Apache-2.0
// Every ten seconds, and in slices: drops the counters of deleted topics and groups, reopens
// retired topics, and samples the counters for their rates. Log shard only.
#pragma once

#include <memory>

#include "broker/messaging/messaging.h"
#include "runtime/slices.h"

namespace gantry::broker {

class Housekeeping {
 public:
  Housekeeping(MessagingContext& context, Messaging& messaging);

 private:
  void begin_round();
  runtime::Slices::Step sampling();

  MessagingContext& context_;
  Messaging& messaging_;
  runtime::Slices slices_;
  std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::broker

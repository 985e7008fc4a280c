// SPDX-License-Identifier: Apache-2.0
// Removes lite topics that have been idle for lite.topic.expiration. Leader only, log shard only.
#pragma once

#include <memory>
#include <string>

#include "broker/messaging/context.h"

namespace gantry::broker {

class LiteExpiry {
 public:
  explicit LiteExpiry(MessagingContext& context);

 private:
  void look_on();

  MessagingContext& context_;
  std::string topic_, lite_;  // the scan's cursor
  std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Removes lite topics that have had no message for the time that their topic says. Leader only, log
// shard only.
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
  std::string topic_, lite_;  // where the last look has ended
  std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::broker

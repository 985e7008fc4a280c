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
  // The topic and lite topic at which the search for idle lite topics resumes.
  std::string topic_, lite_;
  std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::broker

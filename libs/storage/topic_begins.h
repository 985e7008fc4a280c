// SPDX-License-Identifier: Apache-2.0
// Records each topic's first log position, so that a recreated topic excludes its predecessor's
// messages, even when its queues are rebuilt. Topics from before kTopicBeginsLevel or from Apache
// RocketMQ lack this position, so the leader finds it in its queues. Log shard only.
#pragma once

#include <string>

#include "base/lifetime.h"
#include "state/proposals.h"
#include "state/state_machine.h"
#include "storage/parts.h"

namespace gantry::storage {

class TopicBegins {
 public:
  TopicBegins(Parts& parts, state::Proposals& proposals) : parts_(parts), proposals_(proposals) {}
  TopicBegins(const TopicBegins&) = delete;
  TopicBegins& operator=(const TopicBegins&) = delete;

  // Searches from the topic `from` on, in a later loop iteration. Has no effect on a follower.
  void find(std::string from = {});

 private:
  void propose(const std::string& from);

  Parts& parts_;
  state::Proposals& proposals_;
  Lifetime lifetime_;
};

}  // namespace gantry::storage

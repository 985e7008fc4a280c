// SPDX-License-Identifier: Apache-2.0
// Removes light message queues that have no retained message, among those whose topics the state
// does not know (state/source_topics.h). It reads a queue until it finds a retained message, and
// again only when that message has expired. Without tiered storage, trimming the log removes them
// soon enough. Leader only, log shard only.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>

#include "base/lifetime.h"
#include "broker/messaging/context.h"
#include "broker/messaging/read/lite_reader.h"

namespace gantry::broker {

class LightQueueSweep {
 public:
  explicit LightQueueSweep(MessagingContext& context);

 private:
  struct Retained {
    const std::string* topic = nullptr;  // in topics_
    LogPosition position;
  };
  // The messages of queue_ from `offset` to `end` are still to be read.
  struct Reading {
    QueueOffset offset, end;
    LogPosition last;  // of the queue's newest message when the reading began
    bool is_at_newest = true;
  };

  void step();
  bool begin_next(int& budget);
  bool read_on(Reading& reading);

  MessagingContext& context_;
  LiteReader reader_;
  std::string queue_;
  std::optional<Reading> reading_;
  bool is_fetching_ = false;
  // By the hash of the queue's name, for this pass and the last. A collision only delays a removal.
  std::unordered_map<std::size_t, Retained> retained_, retained_before_;
  std::set<std::string> topics_;
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

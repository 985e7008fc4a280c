// SPDX-License-Identifier: Apache-2.0
// Removes light message queues whose messages have all expired. It handles only the queues for
// which the replicated state does not record the topics of their messages (state/source_topics.h).
// It reads a queue until it finds a retained message, and again only when that message has expired.
// It runs only with tiered storage; otherwise trimming the log removes such queues soon enough.
// Leader only, log shard only.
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
    const std::string* topic = nullptr;  // points into topics_
    LogPosition position;
  };
  // The messages of queue_ from `offset` to `end` are still to be read.
  struct Reading {
    QueueOffset offset, end;
    LogPosition last;  // the position of the queue's newest message when the reading began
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
  // Each map leads from the hash of a queue's name to an unexpired message of that queue: one for
  // the current pass over all queues, one for the previous pass. A hash collision only delays the
  // removal of a queue.
  std::unordered_map<std::size_t, Retained> retained_, retained_before_;
  std::set<std::string> topics_;
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Gives each message of a lite topic its place in the queue of that: behind what is committed and
// what is on its way. Leader only, log shard only.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/string_hash.h"
#include "broker/messaging/context.h"
#include "replog/commit_queue.h"

namespace gantry::broker {

// The lite topic that a message to `topic` is for; empty: none.
std::string_view lite_of(const MessagingContext& context, std::string_view topic,
                         std::string_view properties);

class LitePlaces final : private LifecycleListener, private storage::CommitObserver {
 public:
  explicit LitePlaces(MessagingContext& context);
  ~LitePlaces() override;

  struct Place {
    QueueOffset offset;
    LogPosition previous;  // of the message before; state::LiteMessage::kNoPrevious: there is none
  };
  Place next(std::string_view queue) const;
  // It has been given to the record at [position, end).
  void take(std::string_view queue, QueueOffset offset, LogPosition position, LogPosition end);

 private:
  // What was on its way has been committed, or never will be.
  void on_following() override;
  void on_leading(Term /*term*/) override { on_following(); }
  struct Newest {
    QueueOffset offset;
    LogPosition position;
  };
  struct OnItsWay {
    std::string queue;
    LogPosition position;
  };
  void on_committed(LogPosition committed) override;

  MessagingContext& context_;
  StringMap<Newest> newest_;  // of those with something on its way
  replog::CommitQueue<OnItsWay> on_their_way_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Copies unacknowledged messages of lite topics and light message queues to a retry or dead-letter
// topic before retention deletes them. Leader only, log shard only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/lifetime.h"
#include "broker/messaging/context.h"
#include "broker/messaging/pop/lease_relocator.h"
#include "broker/messaging/pop/pop_service.h"
#include "broker/messaging/queue/retention_hold.h"
#include "broker/messaging/read/lite_reader.h"
#include "state/pop_steps.h"

namespace gantry::broker {

class LiteLeases final : public RetentionHold {
 public:
  LiteLeases(MessagingContext& context, PopService& pops, LeaseRelocator& relocator)
      : context_(context), pops_(pops), relocator_(relocator), reader_(context) {}

  std::string_view needs() const override {
    return "unacknowledged messages of lite topics and light message queues";
  }
  bool find_needed(HoldSearch& search, WorkBudget& budget) const override;
  void relocate(LogPosition limit, std::move_only_function<void()> done) override;
  // Like relocate(), but only for `topic`, whose messages before `limit` are about to expire.
  // `done` gets true if all were moved.
  void move_before(const std::string& topic, LogPosition limit,
                   std::move_only_function<void(bool)> done);
  // Ends the leases of messages that were purged, or deleted with their topic. A light message
  // queue can have such messages between those of other topics.
  void release_gone();

 private:
  struct Lease {
    state::QueueKey of;
    QueueOffset offset;
    LogPosition not_before;  // A lower bound on the message's log position.
  };
  struct Found {
    LogPosition position;
    std::string topic;  // empty if the record could not be read
  };
  // A walk over the unacknowledged messages of `topic` (of all topics if empty), except those known
  // to lie at or after `limit`.
  struct Walk {
    std::string topic;
    LogPosition limit;
    state::RowCursor next{};
    bool is_complete = false;
  };
  using Message = std::pair<state::QueueKey, QueueOffset>;
  struct Round {
    Walk walk;
    LogPosition moves_before;
    std::move_only_function<void()> done;
    std::vector<Lease> left{};  // of the current slice
    // The disk or bucket reads made so far for the current message, left.back().
    int fetches = 0;
    // A round first drops acknowledged messages from the cache. This is the next one to check.
    std::optional<Message> unchecked = Message();
  };

  std::vector<Lease> next_slice(Walk& walk, WorkBudget& budget) const;
  void check_moved(Walk walk, std::move_only_function<void(bool)> done);
  void forget_acked(std::optional<Message>& next);
  void go_on(Round round);
  void go_on_later(Round round);

  MessagingContext& context_;
  PopService& pops_;
  LeaseRelocator& relocator_;
  LiteReader reader_;
  // Caches each message's position and topic, which take a log read to find out.
  std::map<Message, Found> found_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

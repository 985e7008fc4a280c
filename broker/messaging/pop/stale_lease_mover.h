// SPDX-License-Identifier: Apache-2.0
// Moves popped messages that stay unacknowledged for too long to a retry topic. Left in their
// queue, they would block the deletion of their log file and hold back the group's offset.
// Leader only, log shard only.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/lifetime.h"
#include "broker/messaging/context.h"
#include "broker/messaging/pop/lease_relocator.h"
#include "broker/messaging/pop/pop_service.h"
#include "broker/messaging/queue/retention_hold.h"
#include "runtime/slices.h"
#include "state/pop_steps.h"

namespace gantry::broker {

class StaleLeaseMover final : public RetentionHold {
 public:
  // An unacknowledged message is moved to a retry topic once its consumer group has popped this
  // many later messages from the same queue.
  static constexpr std::int64_t kSpanMax = 1'000'000;

  StaleLeaseMover(MessagingContext& context, PopService& pops, LeaseRelocator& relocator);

  std::string_view needs() const override { return "unacknowledged POP messages"; }
  bool find_needed(HoldSearch& search, WorkBudget& budget) const override;
  void relocate(LogPosition limit, std::move_only_function<void()> done) override;
  // Moves the topic's popped, unacknowledged messages below start.offsets to retry topics, because
  // they are about to expire. `done` gets true if all were moved.
  void move_before(const std::string& topic, const state::TopicStart& start,
                   std::move_only_function<void(bool)> done);

 private:
  struct StaleLease {
    state::QueueKey of;
    QueueOffset offset;
    std::optional<LogPosition> position;  // nullopt until locate() has looked it up
  };
  // One pass that moves unacknowledged messages to retry topics. After a failed move, the message's
  // group joins `stuck_groups` and is skipped, so that it cannot block other groups.
  struct Round {
    std::vector<StaleLease> left;
    std::set<std::string> stuck_groups;
    state::RowCursor next;  // where find_old() continues
  };
  using WhenMoved = std::move_only_function<void(Round)>;
  // Visits popped, unacknowledged messages until `visit` returns false. A message qualifies if:
  // - it is stored before `limit`, or
  // - it is over `span` offsets behind the newest popped message, or
  // - it was first popped over a day ago (not checked with kAnySpan).
  // Works in slices, and returns true after the last.
  template <class Visit>
  bool visit_old(LogPosition limit, std::int64_t span, const std::set<std::string>& but_groups,
                 Visit&& visit, state::RowCursor& next, WorkBudget& budget) const;
  // Searches one slice, and puts the next batch of messages to move into round.left. Returns false
  // if the search has ended without any.
  bool find_old(LogPosition limit, std::int64_t span, Round& round) const;
  bool find_before(const std::string& topic, const state::TopicStart& start, Round& round) const;
  void move_all(std::function<bool(Round&)> find, Round round,
                std::move_only_function<void()> done);
  void locate(Round round, WhenMoved done);
  void move(Round round, WhenMoved done);
  // Returns null if the message no longer awaits an ack.
  const state::PopLease* lease_of(const StaleLease& stale) const;
  void ack(const StaleLease& moved, Round round, WhenMoved done);
  void move_far_behind();

  MessagingContext& context_;
  PopService& pops_;
  LeaseRelocator& relocator_;
  bool moving_ = false;
  runtime::Slices slices_{context_.loop, context_.clock};
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Moves messages out of the way that consumers have taken by POP and never acknowledge. Normally
// such a message comes back where it is. But its log file may have to be deleted, and a single one
// of them keeps its group's offset from moving on. Then it goes to a retry topic. Leader only, log
// shard only.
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
#include "state/pop_steps.h"

namespace gantry::broker {

class StaleLeaseMover final : public RetentionHold {
 public:
  // How far consumers may get before a message that nobody acknowledges is moved.
  static constexpr std::int64_t kSpanMax = 1'000'000;

  StaleLeaseMover(MessagingContext& context, PopService& pops, LeaseRelocator& relocator);

  std::string_view needs() const override { return "unacknowledged POP messages"; }
  std::optional<LogPosition> needed_before(LogPosition limit) const override;
  void relocate(LogPosition limit, std::move_only_function<void()> done) override;
  // The same for messages that are about to expire. `done` hears whether all have been moved.
  void move_before(const std::string& topic, const state::TopicStart& start,
                   std::move_only_function<void(bool)> done);

 private:
  struct StaleLease {
    state::QueueKey of;
    QueueOffset offset;
    std::optional<LogPosition> position;  // nullopt: it has to be looked up
    std::int32_t returns = 0;
  };
  // One attempt to move messages. A group whose message cannot be moved is passed over from then
  // on, so that it holds up no others.
  struct Round {
    std::vector<StaleLease> left;
    std::set<std::string> stuck_groups;
  };
  using WhenMoved = std::move_only_function<void(Round)>;
  // Those that lie before `limit` in the log. With a `span`, also those that are more than so many
  // messages behind the newest one that was taken, and those that are overdue (PopAges).
  // visit(leftover) returns false to end.
  template <class Visit>
  void visit_old(LogPosition limit, std::int64_t span, const std::set<std::string>& but_groups,
                 Visit&& visit) const;
  // Adds some of them to the round. False: there are none.
  bool find_old(LogPosition limit, std::int64_t span, Round& round) const;
  bool find_before(const std::string& topic, const state::TopicStart& start, Round& round) const;
  void move_all(std::function<bool(Round&)> find, Round round,
                std::move_only_function<void()> done);
  void locate(Round round, WhenMoved done);
  void move(Round round, WhenMoved done);
  const state::PopLease* lease_of(const StaleLease& leftover) const;  // null: it is finished
  void ack(const StaleLease& moved, Round round, WhenMoved done);
  void move_far_behind();

  MessagingContext& context_;
  PopService& pops_;
  LeaseRelocator& relocator_;
  bool moving_ = false;
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

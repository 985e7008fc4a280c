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
#include <string_view>
#include <vector>

#include "base/lifetime.h"
#include "broker/core/context.h"
#include "broker/retention/log_user.h"
#include "state/pop_steps.h"

namespace gantry::broker {

class PopLeftovers final : public LogUser {
 public:
  // How far consumers may get before a message that nobody acknowledges is moved.
  static constexpr std::int64_t kSpanMax = 1'000'000;

  explicit PopLeftovers(BrokerContext& context);

  std::string_view needs() const override { return "messages that were taken by POP"; }
  std::optional<LogPosition> needed_before(LogPosition limit) const override;
  void make_way(LogPosition limit, std::move_only_function<void()> done) override;

 private:
  struct Leftover {
    state::QueueKey of;
    QueueOffset offset;
    LogPosition position;
  };
  // Those that lie before `limit` in the log, and those that are more than `span` messages behind
  // the newest one that was taken. visit(leftover) returns false to end.
  template <class Visit>
  void visit_old(LogPosition limit, std::int64_t span, Visit&& visit) const;
  std::vector<Leftover> some_old(LogPosition limit, std::int64_t span) const;
  // `done`: whether all of them were moved.
  void move(std::vector<Leftover> left, std::move_only_function<void(bool)> done);
  const state::PopLease* lease_of(const Leftover& leftover) const;  // null: it is finished
  void finish(const Leftover& moved, std::vector<Leftover> left,
              std::move_only_function<void(bool)> done);
  void move_far_behind();

  BrokerContext& context_;
  bool moving_ = false;
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

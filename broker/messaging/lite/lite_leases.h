// SPDX-License-Identifier: Apache-2.0
// Dead-letters unacknowledged messages of lite topics before their log file is deleted. They are
// consumed in order, so they cannot move to a retry topic. Leader only, log shard only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/lifetime.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lite/lite_reader.h"
#include "broker/messaging/retention/log_user.h"
#include "state/pop_steps.h"

namespace gantry::broker {

class LiteLeases final : public LogUser {
 public:
  explicit LiteLeases(MessagingContext& context) : context_(context), reader_(context) {}

  std::string_view needs() const override { return "unacknowledged messages of lite topics"; }
  std::optional<LogPosition> needed_before(LogPosition limit) const override;
  void make_way(LogPosition limit, std::move_only_function<void()> done) override {
    make_way_in({}, limit, std::move(done));
  }
  // The same for the lite topics of one topic, whose messages before `limit` are about to expire.
  void make_way_in(std::string_view topic, LogPosition limit, std::move_only_function<void()> done);
  bool needs_before(std::string_view topic, LogPosition limit) const {
    return !maybe_before(topic, limit).empty();
  }

 private:
  struct Lease {
    state::QueueKey of;
    QueueOffset offset;
    LogPosition not_before;  // a bound for the position of its record
  };
  struct Round {
    LogPosition limit;
    std::vector<Lease> left;  // the next one is the last
    int fetches = 0;          // for the next one
    std::move_only_function<void()> done;
  };

  std::vector<Lease> maybe_before(std::string_view topic, LogPosition limit) const;  // empty: any
  void go_on(Round round);
  void go_on_later(Round round);

  MessagingContext& context_;
  LiteReader reader_;
  // The state knows the positions of few lite messages. These were read in the last round.
  std::map<std::pair<std::string, QueueOffset>, LogPosition> positions_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

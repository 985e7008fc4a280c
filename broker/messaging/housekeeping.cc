// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/housekeeping.h"

#include <chrono>
#include <string>
#include <string_view>

#include "broker/common/memory_budgets.h"
#include "broker/common/stats.h"
#include "broker/messaging/lag/retired_topics.h"
#include "protocol/light_queue.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {
constexpr std::chrono::seconds kHousekeepingPeriod{10};
}  // namespace

Housekeeping::Housekeeping(MessagingContext& context, Messaging& messaging)
    : context_(context),
      messaging_(messaging),
      slices_(context.loop, context.clock),
      timer_(context.loop.every(kHousekeepingPeriod, [this] { begin_round(); })) {
  context_.stats.limit(rate_bytes(runtime::process_limits().memory_bytes));
  slices_.start({sampling()});
}

runtime::Slices::Step Housekeeping::sampling() {
  return [this, now_ms = context_.clock.wall_ms()](WorkBudget& budget) {
    return context_.stats.sample(now_ms, context_.config.broker_cluster_name, budget);
  };
}

void Housekeeping::begin_round() {
  if (slices_.is_running()) return;
  const auto has_topic = [&storage = context_.storage](std::string_view topic) {
    return storage.proposals().find_topic(topic) != nullptr ||
           storage.system_topics().is_system_topic(topic) || topic == protocol::kLightPrefix;
  };
  const auto has_group = [&storage = context_.storage](std::string_view group) {
    return storage.proposals().find_group(group) != nullptr;
  };
  slices_.start({
      [=, this](WorkBudget& budget) { return context_.stats.keep_topics(has_topic, budget); },
      [=, this](WorkBudget& budget) {
        return context_.stats.keep_groups(has_topic, has_group, budget);
      },
      sampling(),
      [this](WorkBudget& budget) { return messaging_.lag.filters().forget_deleted(budget); },
      [this](WorkBudget& budget) { return messaging_.lag.expire(budget); },
      [=, this](WorkBudget& budget) {
        return messaging_.timers.keep_counts_only(has_topic, budget);
      },
      [=, this](WorkBudget& budget) {
        return messaging_.transactions.keep_counts_only(has_topic, budget);
      },
      [this, next = std::string()](WorkBudget& budget) mutable {
        return reopen_retired_topics(context_, messaging_.lag, next, budget);
      },
  });
}

}  // namespace gantry::broker

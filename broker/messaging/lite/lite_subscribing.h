// SPDX-License-Identifier: Apache-2.0
// Manages subscriptions to lite topics. They are replicated, so they survive a failover. The
// subscriptions of an inactive client expire. Leader only, log shard only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/lifetime.h"
#include "broker/common/refusal.h"
#include "broker/messaging/client/client_session.h"
#include "broker/messaging/client/group_resolver.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lite/lite_events.h"
#include "memory/memory_pressure.h"
#include "protocol/lite.h"
#include "runtime/slices.h"

namespace gantry::broker {

class LiteSubscribing final : private LifecycleListener {
 public:
  LiteSubscribing(MessagingContext& context, GroupResolver& groups, LiteEvents& events);

  // `session` is notified when another client takes over one of the lite topics.
  void change(const std::vector<protocol::LiteSubscription>& wanted,
              const std::shared_ptr<ClientSession>& session, std::string_view user, WhenDone done);
  void note_alive(const LiteConsumer& client);
  // The wall time of the client's last activity, or nullopt if it had none in this term.
  std::optional<std::int64_t> alive_ms(const LiteConsumer& client) const;

 private:
  void on_following() override;
  void on_leading(Term /*term*/) override { on_following(); }
  struct Alive {
    std::int64_t steady_us = 0;
    std::int64_t wall_ms = 0;
    std::shared_ptr<ClientSession> session;
  };
  struct Plan;
  Verdict admit_consumer(const protocol::LiteSubscription& wanted) const;
  Verdict plan(const protocol::LiteSubscription& wanted, Plan& plan);
  void plan_adding(const protocol::LiteSubscription& wanted,
                   const protocol::SubscriptionGroupConfig& group, Plan& plan);
  void plan_replacing(const protocol::LiteSubscription& wanted,
                      const protocol::SubscriptionGroupConfig& group, Plan& plan);
  void take_over(const protocol::LiteSubscription& wanted, const std::string& lite,
                 const protocol::SubscriptionGroupConfig& group, Plan& plan);
  void carry_out(Plan plan, WhenDone done);
  std::int64_t silent_before_us() const;
  // Each returns true after the last consumer, and otherwise sets `next`.
  bool unsubscribe_silent(LiteConsumer& next, WorkBudget& budget);
  bool forget_silent(LiteConsumer& next, WorkBudget& budget);

  MessagingContext& context_;
  GroupResolver& groups_;
  LiteEvents& events_;
  std::map<LiteConsumer, Alive> alive_;
  memory::PressureLimit subscription_pressure_limit_,
      consumer_pressure_limit_{memory::Holds::kOfConnections};
  std::int64_t began_us_ = 0;  // the start of this term
  runtime::Slices expiry_{context_.loop, context_.clock};
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

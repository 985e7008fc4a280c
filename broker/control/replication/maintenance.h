// SPDX-License-Identifier: Apache-2.0
// Takes this member out of service gracefully: before a restart, a drain of its node, or its
// removal. It hands over leadership, and leads again only if no other member does. If no member can
// take over, it refuses new messages and announces its topics as read-only, while consumers
// continue. Maintenance ends with a restart. Log shard only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "broker/control/context.h"
#include "broker/control/registration/namesrv_registrar.h"
#include "broker/control/replication/membership_manager.h"

namespace gantry::broker {

class Maintenance final : private LifecycleListener {
 public:
  Maintenance(BrokerContext& context, NamesrvRegistrar& registrar, MembershipManager& members);

  void begin();
  void end();
  bool on() const { return on_; }
  // Nothing depends on this member any more: it leads nothing, or takes no message and has none
  // that is not committed.
  bool finished() const;
  // Why it still leads; empty: it does not, or has not tried yet.
  const std::string& obstacle() const { return obstacle_; }

 private:
  void on_following() override;
  void drive();
  void leads_on(const std::string& why);
  void refuse_messages(bool refuse);

  BrokerContext& context_;
  NamesrvRegistrar& registrar_;
  MembershipManager& members_;
  bool on_ = false;
  std::string obstacle_;
  std::int64_t obstacle_since_us_ = 0;
  std::unique_ptr<runtime::Timer> drive_timer_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Drains this member before a restart, a node drain or its removal. It transfers leadership, and
// leads again only if no other member does. If none can take over, it rejects new messages and
// registers its topics as read-only, while consumers continue. A restart ends maintenance. Log
// shard only.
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
  // Whether the member is drained: it does not lead, or it rejects messages and has committed its
  // whole log.
  bool finished() const;
  // Why the leadership transfer failed; empty if none has failed or this member no longer leads.
  const std::string& obstacle() const { return obstacle_; }

 private:
  void on_following() override;
  void drive();
  void on_transfer_failed(const std::string& why);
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

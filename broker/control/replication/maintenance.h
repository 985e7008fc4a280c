// SPDX-License-Identifier: Apache-2.0
// Maintenance mode drains this member before it stops. The member transfers leadership, and leads
// again only as a last resort. A restart ends the mode. Log shard only.
//
// If nobody can take over, the member remains the leader. It then serves consumers, but rejects new
// messages and registers its topics as read-only.
//
// A leader whose disk becomes full also transfers leadership, but stays out of maintenance mode.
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
  // Whether draining is complete. In maintenance, a follower is drained at once. A leader is
  // drained once it rejects new messages and has committed its whole log.
  bool finished() const;
  // Why the leadership transfer failed; empty if none has failed or this member no longer leads.
  const std::string& obstacle() const { return obstacle_; }

 private:
  void on_following() override;
  void watch_disk();
  void drive();
  void on_transfer_failed(const std::string& why);
  void refuse_messages(bool refuse);

  BrokerContext& context_;
  NamesrvRegistrar& registrar_;
  MembershipManager& members_;
  bool on_ = false, was_disk_full_ = false;
  std::string obstacle_;
  std::int64_t obstacle_since_us_ = 0;
  std::unique_ptr<runtime::Timer> drive_timer_, disk_timer_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Raises the replicated feature level as soon as every member's build supports a higher level.
// During a rolling upgrade, the broker set thus writes nothing that an old member cannot read, and
// the upgrade can be undone until the last member is upgraded. The leader learns each member's
// level from the connection handshake, and does not raise the level while a member is disconnected.
// Log shard only.
#pragma once

#include "base/lifetime.h"
#include "broker/control/context.h"

namespace gantry::broker {

class RaftPeers;

class FeatureLevel final : private LifecycleListener {
 public:
  FeatureLevel(const BrokerContext& context, RaftPeers& peers);
  ~FeatureLevel() override;

 private:
  void on_leading(Term term) override;
  void on_raft_changed() override;
  // Returns the highest level that all members support, or 0 if any member is disconnected.
  std::int32_t supported_by_all() const;
  void raise_if_possible();

  storage::StoreView& storage_;
  RaftPeers& peers_;
  bool raising_ = false;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

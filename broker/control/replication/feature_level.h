// SPDX-License-Identifier: Apache-2.0
// Raises the replicated feature level as soon as every member's build supports a higher one. While
// members are upgraded one by one, the set writes nothing that a member cannot read, and it can be
// rolled back until the last one is upgraded. The leader decides: it knows each member's level from
// its hello. While a member is not connected the level stays. Log shard only.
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
  // The highest level that all members support; 0: a member is not connected.
  std::int32_t supported_by_all() const;
  void raise_if_possible();

  storage::StoreView& storage_;
  RaftPeers& peers_;
  bool raising_ = false;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Raises the feature level once every member supports a higher one. Until then, old members can
// read everything that is written, so a rolling upgrade can be undone. Members report their level
// when they connect, so all of them must be connected. Log shard only.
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

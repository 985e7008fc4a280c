// SPDX-License-Identifier: Apache-2.0
// Copies the cluster's users, topics and consumer groups once to each new broker set, so that
// clients can use it. ResourceReconciler keeps those that have a resource on every set anyway.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/broker.h"
#include "client/connections.h"
#include "operator/common/broker_sets.h"
#include "operator/resources/resource_reconciler.h"

namespace gantry::ops {

// Copies the entries that `to` lacks. Existing entries are not changed.
Result<void> equip(client::Broker& from, client::Broker& to);

class NewSets {
 public:
  explicit NewSets(client::Connections& connections) : connections_(connections) {}

  // Restores the names of the sets that need no copy from the status of the GantryCluster.
  void restore(Names equipped) { equipped_ = std::move(equipped); }
  const Names& equipped() const { return equipped_; }

  // Returns false if work remains and the pass should be repeated soon.
  bool pass(const std::vector<BrokerSet>& sets);

 private:
  client::Connections& connections_;
  Names equipped_;
};

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
// Broker sets that join a cluster get the users, topics and consumer groups that the others have,
// once, so that these use them. What has a resource is kept on every set anyway, see
// resource_keeper.h.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/broker.h"
#include "client/connections.h"
#include "operator/common/broker_sets.h"
#include "operator/resources/resource_reconciler.h"

namespace gantry::ops {

// Makes what `from` has and `to` lacks; changes nothing that is there.
Result<void> equip(client::Broker& from, client::Broker& to);

class NewSets {
 public:
  explicit NewSets(client::Connections& connections) : connections_(connections) {}

  // Sets that have been seen to, as the status of the GantryCluster says.
  void restore(Names equipped) { equipped_ = std::move(equipped); }
  const Names& equipped() const { return equipped_; }

  // False: another pass soon may do what this one could not.
  bool pass(const std::vector<BrokerSet>& sets);

 private:
  client::Connections& connections_;
  Names equipped_;
};

}  // namespace gantry::ops

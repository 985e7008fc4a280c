// SPDX-License-Identifier: Apache-2.0
// Copies the cluster's users, topics and consumer groups once to each new broker set, so that
// clients can use the set. ResourceReconciler alone is not enough: it creates only the users,
// topics and groups that have a Kubernetes custom resource.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/broker.h"
#include "client/connections.h"
#include "operator/common/broker_sets.h"
#include "operator/resources/resource_reconciler.h"

namespace gantry::ops {

// Copies the users, ACL rules, topics, groups and quotas that `to` lacks. Overwrites nothing.
Result<void> equip(client::Broker& from, client::Broker& to);

class NewSets {
 public:
  explicit NewSets(client::Connections& connections) : connections_(connections) {}

  // `equipped` names the broker sets that are already initialized, as saved in the GantryCluster's
  // status.
  void restore(Names equipped) { equipped_ = std::move(equipped); }
  const Names& equipped() const { return equipped_; }

  // Copies users, topics and groups to each of `sets` that has not received them yet. Returns false
  // if some set still lacks them, in which case the caller should try again soon.
  bool pass(const std::vector<BrokerSet>& sets);

 private:
  client::Connections& connections_;
  Names equipped_;
};

}  // namespace gantry::ops

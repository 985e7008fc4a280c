// SPDX-License-Identifier: Apache-2.0
// Gives each new broker set, once, the cluster's users, consumer groups, topics and quotas.
// ResourceReconciler alone is not enough: it knows only those that have a custom resource.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/connections.h"
#include "client/placement.h"
#include "operator/common/managed_kind.h"

namespace gantry::ops {

class NewSets {
 public:
  explicit NewSets(client::Connections& connections) : connections_(connections) {}

  // `equipped` names the broker sets that are already initialized, as saved in the GantryCluster's
  // status.
  void restore(Names equipped) { equipped_ = std::move(equipped); }
  const Names& equipped() const { return equipped_; }

  // Copies users and groups, which clients need as soon as a set has topics. Returns `sets`,
  // without the leaders of those that still lack them.
  std::vector<BrokerSet> admit(std::vector<BrokerSet> sets);

  struct Extended {
    bool is_complete = true;             // if false, the caller should retry soon
    std::vector<std::string> remarks{};  // about topics that stay where they are
  };
  // Lets the topics that are not `claimed` join the new sets, and copies the quotas. `sets` is the
  // result of admit(), and `placer` has read them.
  Extended extend(const std::vector<BrokerSet>& sets, client::TopicPlacer& placer,
                  const Claimed& claimed);

 private:
  const BrokerSet* model_among(const std::vector<BrokerSet>& sets) const;
  // Returns the number of topics that do not join.
  Result<std::size_t> extend_topics(const std::string& set, client::TopicPlacer& placer,
                                    const Claimed& claimed);

  client::Connections& connections_;
  Names equipped_;
  Names caught_up_;  // new sets whose existing topics have received the groups' offsets
};

}  // namespace gantry::ops

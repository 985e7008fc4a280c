// SPDX-License-Identifier: Apache-2.0
// Reads the load of consumer groups from one broker set. Lag is computed from committed progress,
// so it is known while no consumer is online, and includes the messages in flight.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/broker.h"
#include "client/connections.h"
#include "operator/autoscaling/group_meter.h"
#include "operator/common/broker_sets.h"

namespace gantry::ops {

struct GroupTopics {
  std::string group;
  std::vector<std::string> topics;

  bool operator==(const GroupTopics&) const = default;
};

// Whether the group consumes the lite topics of `topic` instead of its queues. Fails if the leader
// does not respond.
Result<bool> consumes_lites(client::Broker& leader, const std::string& group,
                            const protocol::TopicConfig& topic);

// Returns one reading for each group, with its time unset. Sends one request for every 200 groups
// or topics.
Result<std::vector<LoadReading>> read_loads(client::Connections& connections, const BrokerSet& set,
                                            std::span<const GroupTopics> groups);

}  // namespace gantry::ops

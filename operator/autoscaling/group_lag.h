// SPDX-License-Identifier: Apache-2.0
// Reads the load of consumer groups from one broker set. Lag follows from what is committed, so it
// is known while no consumer is online, and includes the messages that are being worked on.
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

// Whether the group consumes the lite topics of that topic instead of its queues. Errors: the
// leader does not answer.
Result<bool> consumes_lites(client::Broker& leader, const std::string& group,
                            const protocol::TopicConfig& topic);

// One reading for each group, without its time. It takes one request for every 200 groups or
// topics, or several for each group if the leader runs an earlier release.
Result<std::vector<LoadReading>> read_loads(client::Connections& connections, const BrokerSet& set,
                                            std::span<const GroupTopics> groups);

}  // namespace gantry::ops

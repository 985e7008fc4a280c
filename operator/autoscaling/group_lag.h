// SPDX-License-Identifier: Apache-2.0
// How many messages a consumer group has not consumed yet, from what is committed: also while none
// of its members is online. What is being worked on is not committed, and counts.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/broker.h"
#include "client/connections.h"
#include "operator/common/broker_sets.h"

namespace gantry::ops {

struct GroupLag {
  std::int64_t messages = 0;
  // More consumers than that have nothing to do: those of the topic with the most, on all sets.
  // Each lite topic with messages that wait counts as a queue. While a quota limits the group, it
  // is at most the number of its consumers.
  std::int64_t queues = 0;
  bool of_lites = false;  // brokers have looked at all lite topics, which can take long

  bool operator==(const GroupLag&) const = default;
};

// Whether its members keep their offsets themselves, so that nobody else knows the lag. Errors: the
// leader does not answer.
Result<bool> broadcasts(client::Broker& leader, const std::string& group);

// Whether the group consumes the lite topics of that topic instead of its queues. Errors: the
// leader does not answer.
Result<bool> consumes_lites(client::Broker& leader, const std::string& group,
                            const protocol::TopicConfig& topic);

// Of these topics and the retries. Errors: a set does not answer, so the number would be too low,
// or the group broadcasts.
Result<GroupLag> lag_of(const std::string& group, const std::vector<std::string>& topics,
                        const std::vector<BrokerSet>& sets, client::Connections& connections);

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
// Long-polling POP requests, by topic and group. A message goes to one consumer of each group, so
// it wakes one pop per group. It also wakes all notification requests, which only ask whether there
// are messages. Log shard only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/messaging/pop/pop_place.h"
#include "broker/messaging/pull/held_requests.h"

namespace gantry::broker {

// Long polls are normally keyed by topic. Those for lite topics use this per-consumer key instead.
// The '$' prevents collisions with topic names.
inline std::string lite_wakeup_key(std::string_view consumer) {
  return std::string("$").append(consumer);
}

// In each line, NOTIFICATION requests come first, then POP requests in order of arrival.
class HeldPops : public HeldRequests<PopPlace, std::string> {
 public:
  // The periodic look only finds cancelled requests.
  explicit HeldPops(std::size_t bytes_max) : HeldRequests(bytes_max, 1000) {}

  void hold(HeldPop pop, std::int64_t now_ms);
  // Moves the requests that this message wakes to `out`. If evaluating their filters gets too
  // expensive, all requests for the topic are woken.
  void take_matching(std::string_view topic, std::int32_t queue_id, std::int64_t tags_code,
                     std::string_view properties, std::vector<HeldPop>& out);
  // Moves one of the group's waiting pops for this queue to `out`. Also moves all of the group's
  // NOTIFICATION requests for the queue, since they consume nothing.
  void take_one(std::string_view group, std::string_view topic, std::int32_t queue_id,
                std::vector<HeldPop>& out);
  // Like take_one(), but derives the group and topic from the name of a POP retry topic.
  void take_one_for_retry(std::string_view retry_topic, std::vector<HeldPop>& out);
  // Counts the requests that wait for this queue, or for any queue if queue_id < 0.
  std::size_t count(std::string_view group, std::string_view topic, std::int32_t queue_id);

 private:
  void take_one_of(Line& line, const auto& may_get, std::vector<HeldPop>& out);
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// The place of a consumer that pops from one topic, or from one of its queues.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/messaging/pop/pop_request.h"
#include "broker/messaging/pull/consumer_place.h"

namespace gantry::broker {

// The topics that a pop reads: the group's retry topics, and then the requested one. They are valid
// while resolution_version() is `version`.
struct PopTopics {
  struct Topic {
    PopTopic kind;
    std::string name;
    std::int32_t first_queue, queues;
    bool is_linked;
    bool is_changing;  // a change of its settings is not committed yet
  };

  std::uint64_t version = 0;
  std::vector<Topic> existing;
  // The percentage of the group's unordered pops that begin with the highest-priority queue.
  std::uint32_t priority_percent = 0;
};

struct PopPlace : ConsumerPlace<PopPlace> {
  explicit PopPlace(const PlaceKey& key)
      : request{.group = std::string(key.group),
                .topic = std::string(key.topic),
                .queue_id = key.queue_id,
                .session = key.session,
                .lite_consumer = std::string(key.lite_consumer),
                .client = key.client} {}
  static PlaceKey key_of(const PopRequest& of) {
    return {of.session, of.group, of.topic, of.queue_id, of.lite_consumer, of.client};
  }
  PlaceKey key() const { return key_of(request); }

  void end_request() {
    done = nullptr;
    request.is_cancelled = nullptr;
    request.congested = nullptr;
  }
  bool is_cancelled() const { return request.is_cancelled && request.is_cancelled(); }
  bool is_congested() const { return request.congested && request.congested(); }
  std::size_t memory() const {
    return sizeof(PopPlace) + kTableBytes + request.group.capacity() + request.topic.capacity() +
           request.attempt.capacity() + request.lite_consumer.capacity() + expression.size() +
           expression_type.size() + filter.memory() +
           topics.existing.size() * (sizeof(PopTopics::Topic) + request.topic.size());
  }

  PopRequest request;
  OnPopped done;
  std::int64_t first_arrived_us = 0;
  std::string expression_type, expression;  // the source of `filter`
  PopTopics topics;
};
using HeldPop = PlacePtr<PopPlace>;

}  // namespace gantry::broker

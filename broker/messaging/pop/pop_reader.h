// SPDX-License-Identifier: Apache-2.0
// Chooses the messages that a consumer gets: those of each queue whose time is over, then new ones.
// In a priority topic, all new ones come first. Log shard only; never waits for the disk.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/messaging/context.h"
#include "broker/messaging/pop/pop_queues.h"
#include "broker/messaging/pop/pop_request.h"
#include "broker/messaging/pull/message_filter.h"
#include "broker/messaging/pull/queue_reader.h"
#include "memory/shortage.h"

namespace gantry::broker {

class PopReader {
 public:
  PopReader(MessagingContext& context, const PopQueues& queues);

  struct Outcome {
    // Not in memory: fetch it and look again. Nothing was found before it.
    std::optional<Missing> missing;
    // There may be more than was found: look again soon.
    bool more = false;
    // Those that cannot be read any more.
    std::vector<state::PopStep> gone;
    // A queue was left out, because the group has no offset there and cannot get one.
    std::optional<Error> no_room;
  };
  // Queues without messages are in the batch, too, if the group has got further in them.
  Outcome read(const PopRequest& request, const MessageFilter& filter, PopBatch& batch);
  // The batch is not handed out, so the next read has to find its messages again.
  void put_back(const PopRequest& request, const PopBatch& batch);

 private:
  struct Source {
    PopTopic kind;
    std::string topic;
    std::int32_t queue_id;
  };
  struct Pass;
  std::uint32_t redeliveries_max(const PopRequest& request) const;
  Outcome read_sources(const PopRequest& request, const MessageFilter& filter,
                       std::uint32_t redeliveries_left, PopBatch& batch);
  std::vector<Source> sources_of(const PopRequest& request);
  bool by_priority(const PopRequest& request, const protocol::TopicConfig& topic);
  void look_later(Pass& pass, std::span<Source> sources);
  void read_queue(const Source& source, Pass& pass);
  bool read_again(const PopQueues::View& view, PoppedQueue& queue, Pass& pass);
  bool read_fresh(const PopQueues::View& view, PoppedQueue& queue, Pass& pass);
  bool has_room(const PopQueues::View& view, const PoppedQueue& queue, Pass& pass);
  tier::Found<QueueOffset> begin_of(const PopRequest& request, const PoppedQueue& queue);

  MessagingContext& context_;
  const PopQueues& queues_;
  QueueReader reader_;
  const std::size_t leases_max_;  // of all groups and queues
  memory::Ceiling ceiling_;
  std::uint32_t next_queue_ = 0;  // where to look first
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Chooses the messages that a consumer gets. Queues take turns (PopRotation), except in a priority
// topic. Log shard only; never waits for the disk.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/common/recent_table.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lite/lite_events.h"
#include "broker/messaging/offset/consumer_offsets.h"
#include "broker/messaging/pop/pop_queues.h"
#include "broker/messaging/pop/pop_request.h"
#include "broker/messaging/read/message_filter.h"
#include "broker/messaging/read/queue_reader.h"
#include "memory/memory_pressure.h"

namespace gantry::broker {

class PopReader {
 public:
  PopReader(MessagingContext& context, const ConsumerOffsets& offsets, LiteEvents& lite_events,
            const PopQueues& queues);

  struct Outcome {
    // Data that the caller must fetch before it reads again. Set only if the batch has no messages.
    std::optional<Missing> missing;
    // The read stopped early, so the caller should retry soon.
    bool more = false;
    // Only messages were found that PopRequest::skips_cold leaves out.
    bool has_only_cold = false;
    // Steps that end the leases of messages which no longer exist.
    std::vector<state::PopStep> gone;
    // A queue was left out, because the group has no offset there and cannot get one.
    std::optional<Error> no_capacity;
    // For advance(): the group's rotation after this read, and where to resume after a fetch.
    std::uint64_t rotation_key = 0;
    PopRotation rotation;
    std::optional<PopRotation> resumes_at;  // nullopt follows the group's rotation
  };
  // The batch also includes queues without messages, if the group's offset advances in them.
  Outcome read(const PopRequest& request, const MessageFilter& filter, PopBatch& batch);
  // Ends the turn of the queue that was read. A read that takes nothing, such as a notification,
  // must not do so, or the pops between such reads would always skip the same queues.
  void advance(PopRequest& request, const Outcome& outcome);
  // The batch is not handed out, so the next read has to find its messages again.
  void put_back(const PopRequest& request, const PopBatch& batch);

 private:
  struct Source {
    PopTopic kind;
    std::string topic;
    std::int32_t queue_id;
  };
  struct Pass;
  enum class Wanted : std::uint8_t { kRedeliveriesFirst, kNewFirst, kOnlyNew, kOnlyRedeliveries };
  void read_topic(Pass& pass);
  void read_in_turn(std::span<const Source> sources, Pass& pass);
  void read_ahead(std::span<const Source> sources, std::size_t first, std::uint64_t reader,
                  Pass& pass);
  void read_by_priority(std::span<Source> retries, std::span<Source> own, Pass& pass);
  void read_lites(Pass& pass);
  // Returns the number of sources that were read without needing a fetch.
  std::size_t read_sources(std::span<const Source> sources, Wanted wanted, Pass& pass);
  std::uint32_t priority_percent(const PopRequest& request,
                                 const protocol::TopicConfig& topic) const;
  void read_queue(const Source& source, Wanted wanted, Pass& pass);
  bool read_again(const PopQueues::View& view, PoppedQueue& queue, Pass& pass);
  bool read_fresh(const PopQueues::View& view, PoppedQueue& queue, Pass& pass);
  bool has_capacity(const PopQueues::View& view, const PoppedQueue& queue, Pass& pass);
  tier::Found<QueueOffset> begin_of(const PopRequest& request, const PoppedQueue& queue);

  MessagingContext& context_;
  const ConsumerOffsets& offsets_;
  LiteEvents& lite_events_;
  const PopQueues& queues_;
  QueueReader reader_;
  const std::size_t leases_max_;  // of all groups and queues
  memory::PressureLimit pressure_limit_;
  RecentTable<PopRotation> rotations_;
};

}  // namespace gantry::broker

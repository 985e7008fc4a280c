// SPDX-License-Identifier: Apache-2.0
// Chooses the messages that a POP request gets. Queues are read round robin (PopRotation), except
// in a priority topic. Log shard only; never waits for the disk.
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
    // All available messages were skipped because of PopRequest::skips_cold.
    bool has_only_cold = false;
    // Acks for the caller to commit, for popped messages that no longer exist.
    std::vector<state::PopStep> gone;
    // Set if a queue was skipped because the broker cannot store another consumer offset.
    std::optional<Error> no_capacity;
    // advance() stores `rotation`, the group's round-robin state after this read, under this key.
    std::uint64_t rotation_key = 0;
    PopRotation rotation;
    // The round-robin state from which this request continues once `missing` is loaded. If unset,
    // the request uses the group's state at that time.
    std::optional<PopRotation> resumes_at;
  };
  // The batch also includes queues without messages, if the group's offset advances in them.
  Outcome read(const PopRequest& request, const MessageFilter& filter, PopBatch& batch);
  // Advances the group's round robin past the queue that was read. Notification requests leave it
  // unchanged: they consume nothing, so the queues that they moved past could starve.
  void advance(PopRequest& request, const Outcome& outcome);
  // Call if `batch` will not be delivered, so that the next read visits its lite topics again.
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
  const std::size_t leases_max_;  // Limits the unacknowledged messages of all groups together.
  memory::PressureLimit pressure_limit_;
  RecentTable<PopRotation> rotations_;
};

}  // namespace gantry::broker

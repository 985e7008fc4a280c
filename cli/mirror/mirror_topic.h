// SPDX-License-Identifier: Apache-2.0
// Copies one broker set's part of a topic from another cluster: its configuration, its messages,
// and its consumer groups with their offsets. It only reads from the source. After an error, create
// a new mirror. Owned by the main thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cli/common/group_data.h"
#include "cli/mirror/mirror_queue.h"
#include "client/pop_records.h"
#include "protocol/topic_config.h"

namespace gantry::cli {

class TopicMirror {
 public:
  // When any of this changes, the topic needs a new mirror.
  struct Plan {
    protocol::TopicConfig config;  // at the source
    std::string from_set, from_address;
    std::string to_set, to_address;
    bool operator==(const Plan&) const = default;
  };

  // Creates the topic at the target, or gives it the queues that it lacks.
  static Result<TopicMirror> open(MirroredClusters clusters, Plan plan);

  const Plan& plan() const { return plan_; }

  // Fetches the current ends of the source's queues.
  Result<void> look();
  // Whether all messages that the last look() found have been copied.
  bool caught_up() const;
  // Copies a few messages of each queue that is behind, and returns how many.
  Result<std::int64_t> copy_some();
  // Creates the topic's groups. `at_source` and `at_target` are the groups that exist.
  Result<void> create_groups(const GroupMap& at_source, const GroupMap& at_target);
  // Reads the source's offsets of those groups that have no consumer at the target.
  Result<void> read_offsets();
  // Moves those groups forward, but not past a message that is popped and unacknowledged. `pops`
  // must have been updated since read_offsets(). With `waits_for_retries`, a group that has an
  // offset keeps it while the source has POP retries for it.
  Result<void> copy_offsets(const client::PopRecords& pops, bool waits_for_retries);

 private:
  struct Queue {
    QueueMirror mirror;
    std::int64_t source_end = 0;
    std::map<std::string, std::int64_t> consumed{};  // at the source, by group
  };

  TopicMirror(MirroredClusters clusters, Plan plan);
  client::Broker source() const { return clusters_.source.broker(plan_.from_address); }
  client::Broker target() const { return clusters_.target.broker(plan_.to_address); }
  Result<void> prepare_topic();
  Result<bool> has_pop_retries(const std::string& group);

  MirroredClusters clusters_;
  Plan plan_;
  std::vector<Queue> queues_;
  std::vector<std::string> groups_;
};

}  // namespace gantry::cli

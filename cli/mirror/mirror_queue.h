// SPDX-License-Identifier: Apache-2.0
// Copies one queue of another cluster, in order. It needs no state of its own, because every copy
// identifies its original (ADR 0024). Owned by the main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "cli/common/context.h"
#include "client/message.h"
#include "client/topic_queues.h"

namespace gantry::cli {

// The referenced objects must outlive the mirror.
struct MirroredClusters {
  Context& source;
  Context& target;
  std::span<const std::string> skipped;  // ids of messages that the user wants skipped
};

class QueueMirror {
 public:
  QueueMirror(MirroredClusters clusters, client::QueueAddress from, client::QueueAddress to);

  const protocol::MessageQueue& from() const { return from_.queue; }
  const protocol::MessageQueue& to() const { return to_.queue; }

  // Copies the next few messages and returns their number. `source_end` is a recent end of the
  // source queue. After an error, create a new mirror, because the last send may have been stored.
  Result<std::int64_t> copy_some(std::int64_t source_end);
  bool has_reached(std::int64_t source_offset) const {
    return target_end_ && next_ >= source_offset;
  }

  // Returns the target offset for a group that has consumed the source up to `source_offset`. The
  // result never skips an unconsumed message.
  Result<std::int64_t> translate(std::int64_t source_offset);

 private:
  struct Mark {
    std::int64_t source_offset = 0;
    std::int64_t number = 0;  // how many copies came before this one
    std::int64_t born_ms = 0;
    std::string id;
  };

  // Returns nullopt if a producer has sent the message directly.
  Result<std::optional<Mark>> mark_of(const client::Message& message) const;
  Result<std::optional<Mark>> last_mark(std::int64_t begin, std::int64_t end);
  Result<void> find_place();
  Result<void> check_original(const Mark& mark);
  Result<std::string> marked_properties(const client::Message& message, std::int64_t number) const;
  // Sends as many messages as fit into one request, and returns their number.
  Result<std::size_t> send(std::span<const client::Message> messages);

  MirroredClusters clusters_;
  client::QueueAddress from_, to_;
  std::optional<std::int64_t> target_end_;  // the copies below it have been accounted for
  std::int64_t next_ = 0;                   // offset at the source
  std::int64_t copies_ = 0;
};

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// The consume queues of a RocketMQ store. Only they show which records belong to a deleted topic,
// and where a queue ends whose messages have all expired.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "base/result.h"
#include "io/file_system.h"
#include "protocol/record.h"

namespace gantry::cli {

class SourceQueues {
 public:
  static Result<SourceQueues> read(io::FileSystem& files, const std::string& root);

  struct Queue {
    LogPosition first_position;  // of its oldest entry
    QueueOffset end;
    std::int64_t file_bytes = 0;
  };
  using Key = std::pair<std::string, std::int32_t>;  // topic and queue id
  const std::map<Key, Queue>& all() const { return queues_; }

  // The end of the newest record that any queue refers to.
  LogPosition dispatched_end() const { return dispatched_end_; }
  bool is_of_deleted_topic(const protocol::RecordView& record) const;

 private:
  Result<void> add(io::FileSystem& files, const std::string& directory, Key key);

  std::map<Key, Queue> queues_;
  LogPosition dispatched_end_;
};

}  // namespace gantry::cli

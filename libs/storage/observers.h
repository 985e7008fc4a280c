// SPDX-License-Identifier: Apache-2.0
// Who is told what happens to the log and to this member. Both are called on the shard and belong
// to whoever registers them.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/types.h"
#include "protocol/record.h"

namespace gantry::storage {

class CommitObserver {
 public:
  virtual ~CommitObserver() = default;
  // A message became visible in (topic, queue_id) at `offset`.
  virtual void on_message(const protocol::RecordView& /*record*/, std::int64_t /*tags_code*/) {}
  // The same message became visible in a light message queue.
  virtual void on_light_message(std::string_view /*queue*/, QueueOffset /*offset*/,
                                const protocol::RecordView& /*record*/,
                                std::int64_t /*tags_code*/) {}
  // Everything below is committed, applied and visible.
  virtual void on_committed(LogPosition /*position*/) {}
};

class RoleObserver {
 public:
  virtual ~RoleObserver() = default;
  // This member leads its broker set and may decide: everything before its term is applied.
  virtual void on_leading(Term /*term*/) {}
  // It does not any more. What was not committed may vanish.
  virtual void on_following() {}
  // Role, leader, term or membership are not what they were.
  virtual void on_raft_changed() {}
};

}  // namespace gantry::storage

// SPDX-License-Identifier: Apache-2.0
// Interfaces that report commits and changes of this member's role. They are called on the shard.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/types.h"
#include "protocol/record.h"
#include "replog/known_records.h"

namespace gantry::storage {

class CommitObserver {
 public:
  virtual ~CommitObserver() = default;
  // A message became visible in its queue.
  virtual void on_message(const protocol::RecordView& /*record*/, std::int64_t /*tags_code*/) {}
  // The same message became visible in a light message queue.
  virtual void on_light_message(std::string_view /*queue*/, QueueOffset /*offset*/,
                                const protocol::RecordView& /*record*/,
                                std::int64_t /*tags_code*/) {}
  // Plain messages became visible in their queues. on_message() is not called for them.
  virtual void on_plain_messages(std::span<const replog::PlainMessage> /*messages*/) {}
  // All records below the position are committed, applied and visible.
  virtual void on_committed(LogPosition /*position*/) {}
};

class RoleObserver {
 public:
  virtual ~RoleObserver() = default;
  // This member leads its broker set and has applied all earlier terms. It may accept writes.
  virtual void on_leading(Term /*term*/) {}
  // This member no longer leads. Its uncommitted records may be truncated.
  virtual void on_following() {}
  // The role, the leader, the term or the membership has changed.
  virtual void on_raft_changed() {}
};

}  // namespace gantry::storage

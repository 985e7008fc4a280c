// SPDX-License-Identifier: Apache-2.0
// Queue locks of orderly consumers (codes 41 and 42): (group, queue) belongs to one client for a
// lease that each lock request renews. This is the leader's view: what is committed (LockTable)
// when its term begins, and what it has decided since; every grant is answered when it is
// committed. Leases are counted by the monotonic clock of the leader, and all of them begin anew
// with its term: how long they had run by the clock of the leader before is not known here.
// Log shard only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "memory/memory_pressure.h"
#include "protocol/message_queue.h"
#include "state/lock_table.h"

namespace gantry::broker {

class QueueLocks {
 public:
  // Of all groups together: some 350 bytes each. Nobody gets a further one until others end.
  static constexpr std::size_t kMax = 100'000;

  explicit QueueLocks(std::int64_t lease_ms) : lease_ms_(lease_ms) {}

  // A term begins: forgets everything else. `now_ms` is monotonic here and below.
  void load(const state::LockTable& committed, std::int64_t now_ms);

  // When the committed table says that the next lock() happened: later than for any lock before,
  // whatever the clocks say.
  std::int64_t next_stamp(std::int64_t store_time_ms);
  // In the committed table, locks with an earlier stamp are void.
  std::int64_t void_before(std::int64_t now_ms);

  // The queues of `wanted` that `client` holds now.
  std::vector<protocol::MessageQueue> lock(std::string_view group, std::string_view client,
                                           const std::vector<protocol::MessageQueue>& wanted,
                                           std::int64_t now_ms);
  void unlock(std::string_view group, std::string_view client,
              const std::vector<protocol::MessageQueue>& queues);
  // Whether anybody holds an unexpired lock of the group.
  bool any_held(std::string_view group, std::int64_t now_ms) const;

 private:
  struct Owner {
    std::string client;
    std::int64_t renewed_ms = 0;
    std::int64_t stamp_ms = 0;  // in the committed table
  };
  using Queues = std::map<state::LockedQueue, Owner>;
  bool expired(const Owner& owner, std::int64_t now_ms) const {
    return now_ms - owner.renewed_ms > lease_ms_;
  }

  const std::int64_t lease_ms_;
  std::map<std::string, Queues, std::less<>> groups_;
  std::size_t count_ = 0;  // of queues in them
  memory::PressureLimit pressure_limit_;
  std::int64_t last_stamp_ms_ = 0;
  std::int64_t void_before_ms_ = 0;
  std::int64_t swept_ms_ = 0;  // when that was found out
};

state::LockedQueue locked_queue(const protocol::MessageQueue& queue);

}  // namespace gantry::broker

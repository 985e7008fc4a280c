// SPDX-License-Identifier: Apache-2.0
// The receiving side of a snapshot that is sent in pieces. Assembles the pieces of one snapshot in
// order, even if messages are lost, duplicated or delayed. The content is dropped when it has been
// taken, when another snapshot begins, or when nothing has arrived for a while.
//
// Owned by the replica, log shard only. The caller must check that the sender is the leader.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "io/spool.h"
#include "raft/message.h"

namespace gantry::replog {

class SnapshotInbox {
 public:
  // A partial snapshot is dropped after `idle_ticks_max` ticks without a piece or an offer.
  SnapshotInbox(int idle_ticks_max, std::function<io::Spool()> make_spool)
      : idle_ticks_max_(idle_ticks_max), make_spool_(std::move(make_spool)) {}

  // Both return the response to send. An offer of a different snapshot discards the current one and
  // starts receiving the new one.
  raft::SnapshotAnswer on_offer(const raft::Message& message, const raft::SnapshotId& snapshot);
  raft::SnapshotAnswer on_piece(const raft::Message& message, const raft::SnapshotPiece& piece,
                                std::string_view bytes);
  // Whether all of this sender's `snapshot` has arrived, with the correct checksum.
  bool complete(const raft::Message& message, const raft::SnapshotId& snapshot) const;
  // Returns the received bytes and empties the inbox.
  io::Spool take();
  void clear();
  void tick();

  std::int64_t held_bytes() const { return bytes_.size(); }

 private:
  bool is(const raft::Message& message, const raft::SnapshotId& snapshot) const;
  void begin(const raft::Message& message, const raft::SnapshotId& snapshot);

  const int idle_ticks_max_;
  const std::function<io::Spool()> make_spool_;
  int idle_ticks_ = 0;
  // Identifies the sender's process, because a leader's snapshot may differ after a restart.
  raft::MemberId sender_;
  std::uint64_t sender_start_ = 0;
  raft::SnapshotId snapshot_;
  io::Spool bytes_;
};

}  // namespace gantry::replog

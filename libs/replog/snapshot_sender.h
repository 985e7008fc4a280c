// SPDX-License-Identifier: Apache-2.0
// Sends the leader's state snapshot to members that cannot catch up from the log. A snapshot goes
// in one message if it fits into one piece, or if the member's release does not support pieces.
// Otherwise the leader offers it, the member responds with how much it has, and the remaining
// pieces follow in a sliding window. A final offer makes the member install it. After a response
// timeout, another offer finds out where to resume.
//
// All members share one image, which stays loaded while any of them needs it. raft::Core decides
// whether a member needs a snapshot.
//
// Owned by the replica, log shard only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/lifetime.h"
#include "raft/core.h"
#include "replog/peer_transport.h"
#include "replog/replica_listener.h"
#include "replog/snapshot_image.h"

namespace gantry::replog {

struct SnapshotOptions {
  std::int64_t piece_bytes = 256 << 10;
  std::int64_t window_bytes = 1 << 20;  // limits the bytes in flight to one member
};

class SnapshotSender {
 public:
  struct Progress {
    std::int64_t bytes = 0;     // 0 while the snapshot is being loaded
    std::int64_t received = 0;  // bytes that the member has confirmed
  };

  // Data in flight counts as lost after `quiet_ticks` without a response.
  SnapshotSender(const raft::Core& core, PeerTransport& transport, ReplicaListener& listener,
                 SnapshotOptions options, int quiet_ticks);
  SnapshotSender(const SnapshotSender&) = delete;
  SnapshotSender& operator=(const SnapshotSender&) = delete;

  // Starts sending a snapshot to `to`, at the core's request.
  void begin(const raft::MemberId& to);
  // Call after the core has processed the message.
  void on_answer(const raft::Message& message, const raft::SnapshotAnswer& answer);
  void tick();
  // Ends the transfers to members that need no snapshot, and frees the image with the last one.
  // Call after the core has changed.
  void settle();

  // Returns nullopt if no snapshot is being sent to the member.
  std::optional<Progress> progress(const raft::MemberId& to) const;
  bool holds_image() const { return image_ != nullptr; }

 private:
  struct Transfer {
    std::int64_t received = 0, sent = 0;
    bool offered = false;  // an offer is in flight; pieces wait for its response
    int quiet = 0;         // ticks without a response
  };

  bool wanted(const raft::MemberId& to) const;
  bool usable() const;
  void load();
  void loaded(LogPosition asked, Result<SnapshotImagePtr> image);
  void start(const raft::MemberId& to, Transfer& transfer);
  void offer(const raft::MemberId& to, Transfer& transfer);
  void send_pieces(const raft::MemberId& to, Transfer& transfer);
  std::optional<std::string> read(std::int64_t offset, std::int64_t bytes_max);
  void send(const raft::MemberId& to, raft::Message message, std::string_view bytes);

  const raft::Core& core_;
  PeerTransport& transport_;
  ReplicaListener& listener_;
  const SnapshotOptions options_;
  const int quiet_ticks_;
  std::map<raft::MemberId, Transfer> transfers_;
  SnapshotImagePtr image_;
  std::uint64_t loads_ = 0;  // counts loads, so that the result of an earlier one is ignored
  bool loading_ = false, unreadable_ = false;
  Lifetime lifetime_;
};

}  // namespace gantry::replog

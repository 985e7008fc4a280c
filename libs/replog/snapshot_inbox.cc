// SPDX-License-Identifier: Apache-2.0
#include "replog/snapshot_inbox.h"

#include <utility>

#include "logging/log.h"

namespace gantry::replog {
namespace {

constexpr Logger kLog("raft");

}  // namespace

bool SnapshotInbox::is(const raft::Message& message, const raft::SnapshotId& snapshot) const {
  return sender_ == message.from && sender_start_ == message.start && snapshot_ == snapshot;
}

void SnapshotInbox::begin(const raft::Message& message, const raft::SnapshotId& snapshot) {
  clear();
  sender_ = message.from;
  sender_start_ = message.start;
  snapshot_ = snapshot;
  bytes_ = make_spool_();
  kLog.info("receiving a snapshot of the leader {} position={} bytes={}", message.from,
            snapshot.position.v, snapshot.size);
}

raft::SnapshotAnswer SnapshotInbox::on_offer(const raft::Message& message,
                                             const raft::SnapshotId& snapshot) {
  if (!is(message, snapshot)) begin(message, snapshot);
  idle_ticks_ = 0;
  return {snapshot, bytes_.size(), true};
}

raft::SnapshotAnswer SnapshotInbox::on_piece(const raft::Message& message,
                                             const raft::SnapshotPiece& piece,
                                             std::string_view bytes) {
  // Ignore a late piece of an obsolete snapshot. Only an offer starts a new one.
  if (!is(message, piece.snapshot)) return {piece.snapshot, 0, false};
  idle_ticks_ = 0;
  const std::int64_t received = bytes_.size();
  const auto size = static_cast<std::int64_t>(bytes.size());
  if (piece.offset != received || size > snapshot_.size - received) {
    return {snapshot_, received, false};
  }
  bytes_.append(bytes);
  if (!bytes_.status()) {
    static RateLimit limit(10000);
    kLog.warn(limit, "a snapshot of the leader {} cannot be stored and is received again: {}",
              message.from, bytes_.status().error().message);
    bytes_ = make_spool_();
  } else if (received + size == snapshot_.size && bytes_.checksum() != snapshot_.checksum) {
    kLog.warn(
        "a snapshot of the leader {} is corrupt and is received again position={} bytes={} "
        "checksum={:08x} expected={:08x}",
        message.from, snapshot_.position.v, snapshot_.size, bytes_.checksum(), snapshot_.checksum);
    bytes_ = make_spool_();
  }
  return {snapshot_, bytes_.size(), false};
}

bool SnapshotInbox::complete(const raft::Message& message, const raft::SnapshotId& snapshot) const {
  return is(message, snapshot) && bytes_.size() == snapshot.size &&
         bytes_.checksum() == snapshot.checksum;
}

io::Spool SnapshotInbox::take() {
  io::Spool bytes = std::move(bytes_);
  clear();
  return bytes;
}

void SnapshotInbox::clear() {
  sender_.clear();
  sender_start_ = 0;
  snapshot_ = {};
  bytes_ = io::Spool();
  idle_ticks_ = 0;
}

void SnapshotInbox::tick() {
  if (sender_.empty() || ++idle_ticks_ <= idle_ticks_max_) return;
  kLog.info("a snapshot of the leader {} timed out and is discarded bytes={}/{}", sender_,
            bytes_.size(), snapshot_.size);
  clear();
}

}  // namespace gantry::replog

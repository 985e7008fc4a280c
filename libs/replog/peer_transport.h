// SPDX-License-Identifier: Apache-2.0
// Carries a replica's messages to other members: over TCP in a broker, over a simulated network in
// tests. Messages may be lost, delayed or duplicated, but never altered. Used on the log shard.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "io/file_system.h"
#include "raft/membership.h"
#include "raft/message.h"
#include "replog/repair_message.h"

namespace gantry::replog {

class PeerTransport {
 public:
  virtual ~PeerTransport() = default;
  // `bytes` is the payload: an append's records, or snapshot data. It is valid only during the
  // call.
  virtual void send(const raft::Member& to, const raft::Message& message,
                    std::span<const io::Slice> bytes) = 0;
  // Dropped if the member is not connected.
  virtual void send_repair(const raft::MemberId& /*to*/, const RepairMessage& /*message*/,
                           std::string_view /*bytes*/) {}
  // Sends queued messages now, instead of at the end of the loop iteration.
  virtual void flush() {}
};

}  // namespace gantry::replog

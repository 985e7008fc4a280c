// SPDX-License-Identifier: Apache-2.0
// The Raft messages that members exchange. The core creates and reads these values. Record bytes
// and snapshot data are a separate payload, which the core's driver handles.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/types.h"
#include "raft/epoch_table.h"
#include "raft/membership.h"

namespace gantry::raft {

// Elections compare logs by the term of the last byte, and then by length.
struct LogEnd {
  Term last_term;
  LogPosition end;
  auto operator<=>(const LogEnd&) const = default;
};

// Message.term is the candidate's term, or for a pre-vote the term that it would start.
struct VoteRequest {
  bool pre = false;
  bool transfer = false;  // the leader requested this election, so stickiness does not apply
  LogEnd log;
  LogEnd committed{};  // as far as the sender knows
  bool operator==(const VoteRequest&) const = default;
};

struct VoteAnswer {
  bool pre = false;
  bool granted = false;
  // The voter may have lost acknowledged bytes: its vote counts only when every voter grants.
  bool recovering = false;
  LogEnd log;
  LogEnd committed{};
  bool operator==(const VoteAnswer&) const = default;
};

// Carries the leader's log range [from, to), which is empty in a heartbeat. `epochs` and
// `memberships` start within the range. As an exception, a membership that starts at or after `to`
// is the newest committed one, and takes effect at once.
struct Append {
  LogPosition from, to;
  Term term_before;        // of the byte before `from`
  LogPosition commit;      // the leader's commit position
  LogPosition leader_end;  // the position that a recovering member must reach
  std::vector<Epoch> epochs;
  std::vector<MembershipLog::Entry> memberships;
  bool operator==(const Append&) const = default;
};

// The positions up to which the sender's log matches that of this term's leader.
struct AppendAnswer {
  LogPosition matched;  // in memory
  LogPosition written;  // in the page cache
  LogPosition durable;  // on disk
  bool recovering = false;
  bool passive = false;  // see Core::set_passive()
  bool operator==(const AppendAnswer&) const = default;
};

// Rejects an append that does not match the sender's log at `from`, and describes that log.
struct AppendRefusal {
  LogPosition from;           // of the rejected append
  LogPosition end;            // of the sender's log
  LogPosition commit;         // both logs are equal below this position
  std::vector<Epoch> epochs;  // the sender's newest epochs
  bool recovering = false;
  bool operator==(const AppendRefusal&) const = default;
};

// Identifies an encoded snapshot. All three fields are compared, so pieces of two never get mixed.
struct SnapshotId {
  LogPosition position;
  std::int64_t size = 0;       // bytes
  std::uint32_t checksum = 0;  // CRC-32 of the whole snapshot
  bool operator==(const SnapshotId&) const = default;
};

// Sent if the leader's log begins after the member's log ends. A state snapshot and the log from
// `begin` on replace the member's data. A small snapshot is this message's payload. A large one is
// sent in pieces: this message then offers it, and the member responds with how much it has. The
// member installs it when it is offered again after the last piece.
struct InstallSnapshot {
  LogPosition begin;     // where the log will begin; everything below it is committed
  LogPosition position;  // of the state snapshot
  LogPosition leader_end;
  std::vector<Epoch> epochs;  // of the log before `begin`
  MembershipLog::Entry membership;
  std::optional<SnapshotId> pieces;  // nullopt if the snapshot is this message's payload
  bool operator==(const InstallSnapshot&) const = default;
};

// The payload of this message is the snapshot's data from `offset` on.
struct SnapshotPiece {
  SnapshotId snapshot;
  std::int64_t offset = 0;
  bool operator==(const SnapshotPiece&) const = default;
};

// Reports how many bytes of the snapshot have arrived, counted from its start without a gap.
struct SnapshotAnswer {
  SnapshotId snapshot;
  std::int64_t received = 0;
  bool to_offer = false;  // responds to an offer, so no earlier piece is still in flight
  bool operator==(const SnapshotAnswer&) const = default;
};

struct InstallAnswer {
  LogPosition begin;
  bool operator==(const InstallAnswer&) const = default;
};

// Tells the recipient to start an election at once, without a pre-vote.
struct TimeoutNow {
  bool operator==(const TimeoutNow&) const = default;
};

// Tells the recipient that the sender knows a later term.
struct StaleTerm {
  bool operator==(const StaleTerm&) const = default;
};

struct Message {
  MemberId from;
  MemberId to;
  Term term;
  // How many times the sender has started. Responses from an earlier start are stale.
  std::uint64_t start = 0;
  // The receiver's latest `start` that the leader has seen in its term; 0 if none, or if the sender
  // is not a leader. A recovering member takes no catch-up target from a message to an earlier
  // start.
  std::uint64_t receiver_start = 0;
  std::variant<VoteRequest, VoteAnswer, Append, AppendAnswer, AppendRefusal, InstallSnapshot,
               InstallAnswer, TimeoutNow, StaleTerm, SnapshotPiece, SnapshotAnswer>
      body;
  bool operator==(const Message&) const = default;
};

}  // namespace gantry::raft

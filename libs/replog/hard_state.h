// SPDX-License-Identifier: Apache-2.0
// A member's persistent Raft state: its identity, its term, its vote, and whether bytes that it has
// acknowledged may be missing. Stored in store/raft/hardstate, in two checksummed slots; every
// change is durable before the member acts on it. Log shard only.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/types.h"
#include "io/two_slot_file.h"
#include "raft/core.h"
#include "raft/membership.h"

namespace gantry::replog {

// The durable state of a member that copies committed records instead of taking part in Raft.
struct StandbyState {
  // The last era in which this member voted. It must never vote in that era again.
  std::int64_t left_era = 0;
  // If not negative, the log beyond this position is not committed and must be truncated.
  LogPosition truncate_at{-1};
  // Another site was promoted while this one was the primary. The log's tail may be uncommitted.
  bool is_fenced = false;
  bool is_installing = false;  // a snapshot is replacing the store, which is unusable meanwhile
  std::int32_t level = 0;      // the feature level that applying the log needs
};

struct HardState {
  std::string member_uuid;  // 32 hex digits, generated when the store is created
  Term term;
  std::string voted_for;        // a member uuid; empty if no vote was cast in `term`
  std::int64_t file_bytes = 0;  // CommitLog file size of the store
  std::int64_t starts = 0;      // how often the store has been started
  bool recovering = false;      // until it catches up, its vote counts only if all agree
  // As in raft::HardState.
  raft::Membership recovered;
  bool given_up = false;
  // Set once all voters have proved that they know the group's secret. Peers without a proof are
  // then rejected.
  bool proofs_required = false;
  // The group's initial membership, which applies before any membership record. Empty for a group
  // of one, or if the group is not formed yet.
  raft::Membership formed;
  // While this is set, `recovered` is the membership of the group whose log this member copies.
  std::optional<StandbyState> standby;
  bool was_standby = false;  // the store began as an empty standby, and then formed or joined a set
};

class HardStateFile {
 public:
  // Sets `created` if the store is new. The member then gets `new_uuid` as its identity.
  static Result<std::unique_ptr<HardStateFile>> open(io::FileSystem& fs, const std::string& path,
                                                     std::int64_t file_bytes,
                                                     const std::string& new_uuid, bool* created);
  const HardState& state() const { return state_; }
  // Returns the fields that the Raft core uses.
  raft::HardState of_core() const;
  Result<void> save(HardState state);

 private:
  std::unique_ptr<io::TwoSlotFile> file_;
  HardState state_;
};

// 32 random hex digits.
std::string make_member_uuid();

}  // namespace gantry::replog

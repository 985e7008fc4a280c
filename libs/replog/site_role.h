// SPDX-License-Identifier: Apache-2.0
// Switches a Replica between Raft and the role of a standby (ADR 0054). A standby's Raft core is
// idle, and its log grows only by ranges that are already committed elsewhere. Log shard only.
#pragma once

#include "replog/replica.h"

namespace gantry::replog {

// A view of the replica; it has no state of its own. Its changes must not be called from one of the
// replica's callbacks. A change that cannot be stored ends the process.
class SiteRole {
 public:
  // An era's terms begin this far above Era::term. NameServers compare terms, and the other site
  // may have held elections that this one never saw.
  static constexpr std::int64_t kTermsAhead = 1000;

  explicit SiteRole(Replica& replica) : replica_(replica), log_(replica.log()) {}

  bool is_fenced() const { return replica_.is_standby() && state().is_fenced; }
  // The feature level that a standby's records need, and whether this release lacks it.
  std::int32_t level() const { return state().level; }
  bool is_outdated() const { return level() > replica_.options_.supported_level; }
  // The records below this position are committed and written.
  LogPosition shared_end() const;

  // --- Leaving Raft ---

  // Becomes a standby if this member knows that its group's hand-over is committed.
  void finish_handover();
  // Becomes a standby, because `newer` is the membership of a later era.
  void yield_to(const raft::Membership& newer);

  // --- As a standby ---

  void resume();  // completes any change that a crash interrupted, and applies the log
  // Requires that this log is a prefix of the log of `membership`.
  void follow(const raft::Membership& membership, std::int32_t level);
  // Verifies and appends the committed range that ends at `to`. Returns its last store time.
  Result<std::int64_t> accept(std::string_view bytes, LogPosition to,
                              const std::vector<Epoch>& epochs);
  struct Install {
    const raft::Membership& membership;
    LogPosition begin, end;     // the part of the log to keep; it can be empty
    std::vector<Epoch> epochs;  // the epochs that start before `begin`
    const io::Spool& snapshot;
  };
  // Replaces the state, and rebuilds the queues and indexes from what remains of the log.
  void install(const Install& install);

  // --- Entering Raft ---

  // Whether the membership names this member, which has the whole log that the era has inherited.
  bool is_called() const;
  void enter(const raft::Membership& membership);
  // Turns an empty standby into a new store, which can form or join a set.
  void release(bool is_alone);
  void campaign();

 private:
  StandbyState state() const { return log_.hard_state().state().standby.value_or(StandbyState()); }
  void save(HardState hard);
  void leave(raft::Membership membership, StandbyState standby);

  Replica& replica_;
  Log& log_;
};

}  // namespace gantry::replog

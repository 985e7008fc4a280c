// SPDX-License-Identifier: Apache-2.0
// Records which term wrote each part of the log, as an ordered list of (term, start position). It
// is derived from the term-start records, and kept in the state snapshot so that it survives
// retention. Used to find a position's term, the point where two logs diverge, and whether a record
// has a checksum property.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "base/types.h"

namespace gantry::raft {

struct Epoch {
  Term term;
  LogPosition start;
  // Set if Apache RocketMQ wrote the records, before the first term or while the store was given
  // back to it. Such records have no checksum property, so their body CRC is verified instead.
  bool apache = false;
  bool operator==(const Epoch&) const = default;
};

class EpochTable {
 public:
  EpochTable() = default;
  explicit EpochTable(std::vector<Epoch> epochs) : epochs_(std::move(epochs)) {}

  // Starts must not decrease. If the last epoch has the same start, it is empty and is replaced.
  void add(const Epoch& epoch);
  // Drops epochs that start at or beyond `end`.
  void truncate(LogPosition end);
  // Drops epochs that end below `begin`. The epoch of the byte before `begin` stays, for a follower
  // whose log ends there.
  void trim(LogPosition begin);
  const Epoch* find(LogPosition position) const;
  bool apache_at(LogPosition position) const;
  // Term of the byte before `position`; 0 when no known epoch holds it.
  Term term_before(LogPosition position) const;
  Term last_term() const { return epochs_.empty() ? Term(0) : epochs_.back().term; }
  std::span<const Epoch> all() const { return epochs_; }
  // The epochs that start in [from, to).
  std::vector<Epoch> starting_in(LogPosition from, LogPosition to) const;

 private:
  std::vector<Epoch> epochs_;
};

// Returns the largest position up to which the epochs prove two logs equal. An epoch with the same
// term and start in both was written by one leader, and everything before it is equal too. Returns
// `fallback` if there is no such epoch.
LogPosition common_end(std::span<const Epoch> a, LogPosition a_end, std::span<const Epoch> b,
                       LogPosition b_end, LogPosition fallback);

}  // namespace gantry::raft

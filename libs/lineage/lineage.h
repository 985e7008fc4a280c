// SPDX-License-Identifier: Apache-2.0
// The lineage (branches and terms) of a copy of a broker set's log, and how two copies relate
// (docs/internals/adr/0056-lineage.md). A copy is a store, a backup or a recovery point. Pure
// functions.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/types.h"
#include "raft/membership.h"

namespace gantry::lineage {

// A restore, a recovery, a promotion or a drill. The newest branch's id names the lineage.
struct Branch {
  std::string id;
  // A recovery or promotion ends the log that it branches from. After a restore or drill, that log
  // may still be in use.
  bool supersedes = false;
  std::optional<LogPosition> at{};  // if unknown, it is derived from the terms
};

// A store that starts from an older copy of itself cannot detect that. But it begins a term that
// its original never had, so every term is a possible branch.
struct TermBegin {
  Term term;
  LogPosition start;
  std::int64_t begun_ms = 0;  // the born time of its first record; 0 if unknown
  std::string leader{};       // empty unless the replicated state has recorded the term
  bool operator==(const TermBegin&) const = default;
};
inline constexpr std::size_t kTermsMax = 1000;

struct Lineage {
  std::set<std::string> names{};   // copies of one broker set share at least one of these ids
  std::vector<Branch> branches{};  // the oldest first
  std::vector<TermBegin> terms{};  // the latest ones, without a gap, sorted by start
  LogPosition end{};
};

// Leaves out the terms that start at or after `end`.
Lineage lineage_of(const raft::Membership& membership, std::vector<TermBegin> terms,
                   LogPosition end);
// Merges `more`, which describes the same log, into `terms`.
void merge_terms(std::vector<TermBegin>& terms, std::span<const TermBegin> more);
std::string encode_terms(std::span<const TermBegin> terms, std::size_t latest = kTermsMax);
Result<std::vector<TermBegin>> decode_terms(std::string_view text);

struct Relation {
  enum class Kind : std::uint8_t {
    kContinues,  // it contains the other's whole log, or equals it
    kPrecedes,   // the other continues it
    kDiverged,
    kForeign,  // they are copies of different broker sets
  };
  Kind kind = Kind::kForeign;
  LogPosition shared{};  // both logs are equal below this position
  // Whether it has a branch that the other lacks, and the reverse.
  bool has_branched = false, other_has_branched = false;
  // Whether one of those branches, on either side, is a restore or a drill.
  bool is_copy = false;

  bool continues() const { return kind == Kind::kContinues; }
};

// Returns how `one` relates to `other`. `compared` ends a range known to be identical in both.
Relation relate(const Lineage& one, const Lineage& other, LogPosition compared = {});

}  // namespace gantry::lineage

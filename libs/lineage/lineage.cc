// SPDX-License-Identifier: Apache-2.0
#include "lineage/lineage.h"

#include <algorithm>
#include <ranges>

#include "base/decimal.h"

namespace gantry::lineage {
namespace {

// Summarizes the branches that one lineage has and another lacks.
struct OwnBranches {
  bool any = false, has_copy = false, has_unplaced = false;
  LogPosition first_at{INT64_MAX};
};

OwnBranches own_branches(const Lineage& one, const Lineage& other) {
  OwnBranches own;
  for (const Branch& branch : one.branches) {
    if (std::ranges::count(other.branches, branch.id, &Branch::id) > 0) continue;
    own.has_unplaced = own.has_unplaced || !branch.at;
    own.first_at = std::min(own.first_at, branch.at.value_or(own.first_at));
    own.has_copy = own.has_copy || !branch.supersedes;
    own.any = true;
  }
  return own;
}

bool is_same_term(const TermBegin& a, const TermBegin& b) {
  return a.term == b.term && a.start == b.start &&
         (a.begun_ms == 0 || b.begun_ms == 0 || a.begun_ms == b.begun_ms) &&
         (a.leader.empty() || b.leader.empty() || a.leader == b.leader);
}

// Returns the position up to which both have the same terms, or nullopt if the terms cannot tell.
// The logs share nothing beyond `limit`.
std::optional<LogPosition> end_of_shared_terms(const Lineage& one, const Lineage& other,
                                               LogPosition limit) {
  if (one.terms.empty() || other.terms.empty()) return std::nullopt;
  const bool is_one_earlier = one.terms.front().start <= other.terms.front().start;
  const Lineage &early = is_one_earlier ? one : other, &late = is_one_earlier ? other : one;
  const LogPosition first = late.terms.front().start;
  if (first >= limit) {
    // A log that continues a recorded term remembers it, for kTermsMax terms.
    return early.terms.back().leader.empty() ? std::nullopt : std::optional(LogPosition(0));
  }
  const auto from = std::ranges::lower_bound(early.terms, first, {}, &TermBegin::start);
  const auto [in_early, in_late] = std::ranges::mismatch(
      std::ranges::subrange(from, early.terms.end()), late.terms, is_same_term);
  if (in_late == late.terms.begin()) return LogPosition(0);
  return std::min(in_early == early.terms.end() ? early.end : in_early->start,
                  in_late == late.terms.end() ? late.end : in_late->start);
}

bool share_a_name(const Lineage& one, const Lineage& other) {
  return std::ranges::any_of(one.names,
                             [&](const auto& name) { return other.names.contains(name); });
}

}  // namespace

Lineage lineage_of(const raft::Membership& membership, std::vector<TermBegin> terms,
                   LogPosition end) {
  Lineage lineage{.names = {membership.origin}, .end = end};
  for (const raft::Member& member : membership.members) lineage.names.insert(member.id);
  for (const TermBegin& term : terms) lineage.names.insert(term.leader);
  for (const raft::Recovery& recovery : membership.recoveries) {
    lineage.names.insert(recovery.id);
    lineage.names.insert(recovery.given_up.begin(), recovery.given_up.end());
    const auto era = std::ranges::find(membership.eras, recovery.id, &raft::Era::id);
    lineage.branches.push_back(
        {recovery.id, !recovery.given_up.empty(),
         era == membership.eras.end() ? std::nullopt : std::optional(era->fork)});
  }
  lineage.names.erase("");
  std::erase_if(terms, [end](const TermBegin& term) { return term.start >= end; });
  lineage.terms = std::move(terms);
  return lineage;
}

void merge_terms(std::vector<TermBegin>& terms, std::span<const TermBegin> more) {
  for (const TermBegin& term : more) {
    const auto known = std::ranges::lower_bound(terms, term.start, {}, &TermBegin::start);
    if (known == terms.end() || known->start != term.start) {
      terms.insert(known, term);
    } else if (known->begun_ms == 0) {
      *known = term;
    }
  }
}

std::string encode_terms(std::span<const TermBegin> terms, std::size_t latest) {
  std::string text;
  for (const TermBegin& term : terms.last(std::min(terms.size(), latest))) {
    for (const std::int64_t number : {term.term.v, term.start.v, term.begun_ms})
      text += std::to_string(number) + ',';
    text += term.leader + ';';
  }
  return text;
}

Result<std::vector<TermBegin>> decode_terms(std::string_view text) {
  const auto take_until = [&text](char end) -> std::optional<std::string_view> {
    const std::size_t at = text.find(end);
    if (at == std::string_view::npos) return std::nullopt;
    return std::exchange(text, text.substr(at + 1)).substr(0, at);
  };
  const auto malformed = make_error(ErrorCode::kCorrupt, "the list of terms is malformed");
  std::vector<TermBegin> terms;
  while (!text.empty()) {
    TermBegin term;
    for (std::int64_t* const number : {&term.term.v, &term.start.v, &term.begun_ms}) {
      if (!read_decimal(take_until(',').value_or(""), *number) || *number < 0) return malformed;
    }
    const auto leader = take_until(';');
    if (!leader || terms.size() == kTermsMax ||
        (!terms.empty() && term.start <= terms.back().start))
      return malformed;
    term.leader = *leader;
    terms.push_back(std::move(term));
  }
  return terms;
}

Relation relate(const Lineage& one, const Lineage& other, LogPosition compared) {
  using enum Relation::Kind;
  const auto is_blank = [](const Lineage& lineage) {
    return lineage.names.empty() && lineage.end.v == 0;
  };
  if (compared.v == 0 && !share_a_name(one, other) && !is_blank(one) && !is_blank(other)) return {};
  const OwnBranches ours = own_branches(one, other), theirs = own_branches(other, one);
  const LogPosition limit = std::min({one.end, other.end, ours.first_at, theirs.first_at});
  const LogPosition by_terms =
      end_of_shared_terms(one, other, limit)
          .value_or(ours.has_unplaced || theirs.has_unplaced ? LogPosition(0) : limit);
  Relation relation{.kind = kDiverged,
                    .shared = std::min(limit, std::max(by_terms, compared)),
                    .has_branched = ours.any,
                    .other_has_branched = theirs.any,
                    .is_copy = ours.has_copy || theirs.has_copy};
  if (relation.is_copy) return relation;
  if (relation.shared == other.end && !theirs.any) {
    relation.kind = kContinues;
  } else if (relation.shared == one.end && !ours.any) {
    relation.kind = kPrecedes;
  }
  return relation;
}

}  // namespace gantry::lineage

// SPDX-License-Identifier: Apache-2.0
#include "broker/control/site/site_rules.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/decimal.h"

namespace gantry::broker {

Result<raft::Membership> decode_membership(std::string_view text) {
  return text.empty() ? raft::Membership() : raft::Membership::decode(text);
}

std::string encode_epochs(std::span<const raft::Epoch> epochs) {
  std::string text;
  for (const raft::Epoch& epoch : epochs)
    text += fmt::format("{},{},{:d};", epoch.term.v, epoch.start.v, epoch.apache);
  return text;
}

Result<std::vector<raft::Epoch>> decode_epochs(std::string_view text) {
  std::vector<raft::Epoch> epochs;

  while (!text.empty()) {
    raft::Epoch epoch;
    std::int64_t apache = 0;
    for (std::int64_t* const number : {&epoch.term.v, &epoch.start.v, &apache}) {
      if (!take_separated(text, *number) || *number < 0)
        return make_error(ErrorCode::kCorrupt, "the list of epochs is malformed");
    }
    if (!epochs.empty() && epoch.start < epochs.back().start)
      return make_error(ErrorCode::kCorrupt, "the epochs are out of order");
    epoch.apache = apache != 0;
    epochs.push_back(epoch);
  }
  return epochs;
}

Result<void> check_same_set(const SitePeer& own, const SitePeer& other) {
  const auto differs = [&](std::string_view key, const auto& theirs, const auto& ours,
                           std::string_view advice = "") {
    return make_error(ErrorCode::kConflict, fmt::format("{} is {} at site {}, but {} here{}", key,
                                                        theirs, other.member.site, ours, advice));
  };
  if (own.member.cluster != other.member.cluster)
    return differs("brokerClusterName", other.member.cluster, own.member.cluster);
  if (own.member.set != other.member.set)
    return differs("brokerName", other.member.set, own.member.set);
  const std::string &ours = own.membership.origin, &theirs = other.membership.origin;
  if (!ours.empty() && !theirs.empty() && ours != theirs) {
    return make_error(ErrorCode::kConflict,
                      fmt::format("site {} has a foreign broker set of this name, which was "
                                  "created or restored separately",
                                  other.member.site));
  }
  if (own.file_bytes != other.file_bytes)
    return differs("mappedFileSizeCommitLog", other.file_bytes, own.file_bytes,
                   ": give the standby the primary's value and empty stores");
  if (!other.is_local && (own.membership.is_drill() || other.membership.is_drill()))
    return make_error(ErrorCode::kConflict, "a drill has no link to another site");
  return {};
}

Result<void> check_access_parity(const SitePeer& standby, const SitePeer& primary) {
  if ((primary.access_checks & ~standby.access_checks) == 0) return {};
  return make_error(ErrorCode::kConflict,
                    fmt::format("site {} has weaker access control than site {}: compare "
                                "authenticationEnabled, authorizationEnabled and anonymousAllowed",
                                standby.member.site, primary.member.site));
}

Result<LogPosition> common_prefix(const lineage::Lineage& source, const lineage::Lineage& follower,
                                  bool is_current) {
  const lineage::Relation relation = lineage::relate(source, follower);
  if (relation.kind == lineage::Relation::Kind::kForeign)
    return make_error(ErrorCode::kConflict, "the logs belong to different broker sets");
  const auto behind = make_error(ErrorCode::kBusy, "the source is behind its follower");
  if (relation.other_has_branched && !relation.has_branched) return behind;
  if (relation.shared == follower.end) return relation.shared;
  // Of two standby members, the one that has seen the later term knows which log is in use.
  const bool has_later_term = !source.terms.empty() && !follower.terms.empty() &&
                              source.terms.back().term > follower.terms.back().term;
  if (relation.shared >= source.end || (!is_current && !relation.has_branched && !has_later_term))
    return behind;
  return relation.shared;
}

}  // namespace gantry::broker

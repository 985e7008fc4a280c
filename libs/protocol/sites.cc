// SPDX-License-Identifier: Apache-2.0
#include "protocol/sites.h"

#include <algorithm>
#include <array>
#include <utility>

#include "protocol/body_codec.h"
#include "protocol/site_link.h"

namespace gantry::protocol {
namespace {

constexpr auto kSiteStateNames = std::to_array<std::string_view>(
    {"", "primary", "drill", "joining", "empty", "copying", "following", "disconnected",
     "switching", "outdated", "fenced", "rejoining"});

// Unlike other enums, this one reads an unknown name as kUnknown.
template <class F, class State>
void describe_state(F& f, std::string_view key, State& state) {
  std::string name(state_name(state));
  f(key, name);
  if constexpr (!std::is_const_v<State>) {
    const auto* const known = std::ranges::find(kSiteStateNames, name);
    state = known == kSiteStateNames.end()
                ? SiteState::kUnknown
                : static_cast<SiteState>(known - kSiteStateNames.begin());
  }
}

}  // namespace

std::string_view state_name(SiteState state) {
  return kSiteStateNames.at(std::to_underlying(state));
}

template <class F, Is<SiteDifference> T>
void describe(F& f, T& t) {
  f("blocksSwitch", t.blocks_switch);
  f("setting", t.setting);
  f("text", t.text);
}

template <class F, Is<LaterPoint> T>
void describe(F& f, T& t) {
  f("bytes", t.bytes);
  f("lineage", t.lineage);
  f("madeMs", t.made_ms);
}

template <class F, Is<SiteMember> T>
void describe(F& f, T& t) {
  f("address", t.address);
  f("asOfMs", t.as_of_ms);
  f("cluster", t.cluster);
  f("differences", t.differences);
  f("end", t.end);
  f("era", t.era);
  f("eraMs", t.era_ms);
  f("externalAddress", t.external_address);
  f("forDrill", t.is_for_drill);
  f("front", t.is_front);
  f("groupsToReset", t.groups_to_reset);
  f("id", t.id);
  f("lagBytes", t.lag_bytes);
  f("lagMs", t.lag_ms);
  f("laterRecoveryPoint", t.later_point);
  f("members", t.members);
  f("membersExpected", t.members_expected);
  f("peerPrimaries", t.peer_primaries);
  f("peerSets", t.peer_sets);
  f("peerSite", t.peer_site);
  describe_state(f, "peerState", t.peer_state);
  f("primarySite", t.primary_site);
  f("problem", t.problem);
  f("set", t.set);
  f("site", t.site);
  describe_state(f, "state", t.state);
  f("surplusFiles", t.surplus_files);
}

template <class F, Is<SiteMembers> T>
void describe(F& f, T& t) {
  f("members", t.members);
}

template <class F, Is<SiteStatus> T>
void describe(F& f, T& t) {
  f("accessChecks", t.access_checks);
  f("checkingBucket", t.is_checking_bucket);
  f("diskRoom", t.disk_room);
  f("durable", t.durable);
  f("fileBytes", t.file_bytes);
  f("hasTierPlace", t.has_tier_place);
  f("lastTerm", t.last_term);
  f("leading", t.is_leading);
  f("lineage", t.encoded_membership);
  f("member", t.member);
  f("passive", t.is_passive);
  f("permission", t.permission);
  f("raftAddress", t.raft_address);
  f("rejoinAcceptsLoss", t.rejoin.accepts_loss);
  f("rejoinEra", t.rejoin.era);
  f("rejoinMs", t.rejoin.at_ms);
  f("settings", t.settings);
  f("supportedLevel", t.supported_level);
  f("team", t.team);
  f("term", t.term);
}

std::string SiteMember::to_json() const { return encode_body(*this); }
Result<SiteMember> SiteMember::from_json(std::string_view body) {
  return decode_body<SiteMember>("SiteMember", body);
}

std::string SiteMembers::to_json() const { return encode_body(*this); }
Result<SiteMembers> SiteMembers::from_json(std::string_view body) {
  return decode_body<SiteMembers>("SiteMembers", body);
}

std::string SiteStatus::to_json() const { return encode_body(*this); }
Result<SiteStatus> SiteStatus::from_json(std::string_view body) {
  return decode_body<SiteStatus>("SiteStatus", body);
}

}  // namespace gantry::protocol

// SPDX-License-Identifier: Apache-2.0
#include "operator/common/site_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <set>
#include <tuple>
#include <utility>

namespace gantry::ops {
namespace {

SiteRole role_of_set(const protocol::SiteMember& speaker) {
  using protocol::SiteState;
  if (speaker.state == SiteState::kPrimary) return SiteRole::kPrimary;
  if (speaker.state == SiteState::kDrill) return SiteRole::kDrill;
  if (speaker.state == SiteState::kFenced || speaker.state == SiteState::kRejoining)
    return SiteRole::kFenced;
  if (speaker.state == SiteState::kSwitching) return SiteRole::kSwitching;
  const bool follows =
      speaker.is_standby() && !speaker.primary_site.empty() && speaker.primary_site != speaker.site;
  return follows ? SiteRole::kStandby : SiteRole::kUnknown;
}

}  // namespace

const char* to_string(SiteRole role) {
  constexpr std::array kNames{"None",   "Primary",   "Drill",  "Standby",
                              "Fenced", "Switching", "Unknown"};
  return kNames.at(std::to_underlying(role));
}

bool has_copy(const protocol::SiteMember& member) {
  using protocol::SiteState;
  return member.state != SiteState::kEmpty && member.state != SiteState::kCopying &&
         member.state != SiteState::kJoining;
}

std::string SiteView::why_idle() const {
  if (role == SiteRole::kUnknown)
    return fmt::format("the operator cannot tell whether site {} is the primary: {}", name,
                       problem);
  return fmt::format("site {} is {}, and only the primary's operator acts", name,
                     role == SiteRole::kStandby  ? "a standby"
                     : role == SiteRole::kFenced ? "fenced"
                                                 : "changing its role");
}

const protocol::SiteMember* SiteView::speaker(const std::string& set) const {
  const auto found = std::ranges::find(sets, set, &client::SiteSet::name);
  if (found == sets.end() || found->members.empty()) return nullptr;
  return &*std::ranges::max_element(found->members, {}, [](const protocol::SiteMember& member) {
    return std::tuple(member.era, member.is_primary(), member.is_front, member.end);
  });
}

std::int64_t SiteView::changed_ms() const {
  std::int64_t latest = 0;
  for (const client::SiteSet& set : sets) {
    for (const protocol::SiteMember& member : set.members) {
      if (member.era > 1) latest = std::max(latest, member.era_ms);
    }
  }
  return latest;
}

SiteView judge_site(std::string name, std::vector<client::SiteSet> sets) {
  using enum SiteRole;
  if (name.empty() && sets.empty()) return {};
  SiteView site{std::move(name), kUnknown, std::move(sets), "no broker reports a role"};
  std::set<SiteRole> roles;
  for (const client::SiteSet& set : site.sets) {
    const protocol::SiteMember& speaker = *site.speaker(set.name);
    if (site.name.empty()) site.name = speaker.site;
    if (speaker.site != site.name)
      return {
          site.name, kUnknown, {}, fmt::format("{} belongs to site {}", set.name, speaker.site)};
    roles.insert(role_of_set(speaker));
  }
  roles.erase(kUnknown);  // a set that is being added has no role yet
  if (roles.empty()) return site;
  site.problem.clear();
  site.role = roles.contains(kFenced) ? kFenced : roles.size() > 1 ? kSwitching : *roles.begin();
  return site;
}

// Ask the brokers even if siteName is unset, because their pods may still run with a removed value.
SiteView find_site(client::Connections& connections, const config::OperatorConfig& config) {
  auto sets = client::site_sets(connections, config.namesrv_addr, config.broker_cluster_name);
  if (!sets && config.site_name.empty()) return {};
  if (!sets) return {config.site_name, SiteRole::kUnknown, {}, sets.error().message};
  // Other releases can share the NameServers.
  std::erase_if(*sets, [&](const client::SiteSet& set) {
    return std::ranges::count(config.broker_names, set.name) == 0 &&
           std::ranges::none_of(config.leaving_brokers, [&](const std::string& entry) {
             return entry.starts_with(set.name + '=');
           });
  });
  return judge_site(config.site_name, *std::move(sets));
}

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
#include "cli/doctor/site_rules.h"

#include <fmt/core.h>

#include <algorithm>

#include "cli/common/text.h"

namespace gantry::cli {
namespace {

constexpr std::int64_t kStandbyLagMsMax = 60'000;

void check_site_link(const client::SiteSet& set, const Subject& subject,
                     std::vector<Finding>& out) {
  constexpr auto kFenced = protocol::SiteState::kFenced;
  const protocol::SiteMember& speaker = set.speaker();
  const bool is_fenced = std::ranges::count(set.members, kFenced, &protocol::SiteMember::state) > 0;
  if (is_fenced || speaker.peer_state == kFenced) {
    return out.push_back(
        {Severity::kProblem, "standby-fenced", subject,
         fmt::format("Site {} is fenced, and may have messages that the primary lacks.",
                     is_fenced ? speaker.site : speaker.peer_site),
         "Run at that site: gantry standby rejoin --save FILE"});
  }
  std::string problem = speaker.problem;
  if (speaker.state == protocol::SiteState::kDisconnected && !speaker.reaches_peer()) {
    return out.push_back(
        {Severity::kProblem, "standby-no-primary", subject,
         fmt::format("This standby does not reach its primary: {}.",
                     problem.empty() ? speaker.primary_site : problem),
         "Repair the primary or the link. If the primary is lost: gantry standby promote"});
  }
  for (const protocol::SiteMember& member : set.members) {
    if (problem.empty() && member.is_standby()) problem = member.problem;
  }
  if (problem.empty()) return;
  out.push_back({Severity::kWarning, "standby-link", subject,
                 fmt::format("The link between the sites has a problem: {}.", problem),
                 "Run at both sites: gantry standby status"});
}

void check_site_set(const client::SiteSet& set, std::vector<Finding>& out) {
  const Subject subject{Subject::kBrokerSet, set.name};
  check_site_link(set, subject, out);
  const protocol::SiteMember& speaker = set.speaker();
  for (const protocol::SiteDifference& difference : speaker.differences) {
    out.push_back({difference.blocks_switch ? Severity::kProblem : Severity::kWarning,
                   "standby-not-ready", subject,
                   fmt::format("The standby is not ready to take over: {}.", difference.text),
                   "Correct it at the standby. Until then, a switch may be refused."});
  }
  if (speaker.lag_ms > kStandbyLagMsMax) {
    out.push_back({Severity::kWarning, "standby-lag", subject,
                   fmt::format("The standby is {} s behind. A promotion would lose that much.",
                               speaker.lag_ms / 1000),
                   "Check the link's bandwidth and the standby's disks."});
  }
  // A fenced member counts only itself. The rule member-behind covers a primary.
  const bool is_alone = speaker.state == protocol::SiteState::kFenced ||
                        speaker.state == protocol::SiteState::kRejoining;
  const std::int64_t usable = is_alone ? std::ssize(set.members) : speaker.members;
  if (speaker.is_standby() && usable < speaker.members_expected) {
    out.push_back({Severity::kWarning, "standby-members", subject,
                   fmt::format("Only {} of the standby's {} members could take over.", usable,
                               speaker.members_expected),
                   "Start the others, or wait for their copies: gantry standby status"});
  }
}

}  // namespace

void check_site(const std::vector<client::SiteSet>& sets, std::vector<Finding>& out) {
  std::set<std::string> primaries;
  for (const client::SiteSet& set : sets) {
    check_site_set(set, out);
    if (!set.speaker().primary_site.empty()) primaries.insert(set.speaker().primary_site);
  }
  const auto report_unpaired = [&](const std::set<std::string>& names, const char* what) {
    for (const std::string& name : names) {
      out.push_back({Severity::kWarning,
                     "standby-set-missing",
                     {Subject::kBrokerSet, name},
                     what,
                     "Run the same broker sets at both sites."});
    }
  };
  const client::UnpairedSets unpaired = client::unpaired_sets(sets);
  report_unpaired(unpaired.only_here, "The other site does not run this broker set.");
  report_unpaired(unpaired.only_there, "Only the other site runs this broker set.");
  if (primaries.size() > 1) {
    out.push_back({Severity::kWarning,
                   "standby-mixed-roles",
                   {Subject::kCluster},
                   "The broker sets have different primary sites.",
                   "Repeat the switch or promotion to finish it."});
  }
}

}  // namespace gantry::cli

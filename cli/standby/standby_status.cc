// SPDX-License-Identifier: Apache-2.0
#include "cli/standby/standby_status.h"

#include <fmt/core.h>

#include "cli/common/json_output.h"
#include "cli/common/site.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "json/parse.h"

namespace gantry::cli {
namespace {

std::vector<std::string> site_row(const client::SiteSet& set) {
  const protocol::SiteMember& member = set.speaker();
  return {
      set.name,
      member.site,
      member.is_for_drill   ? "drill"
      : member.is_standby() ? "standby"
                            : "primary",
      set.front() == nullptr ? "no leader" : std::string(state_name(member.state)),
      fmt::format("{}/{}", member.members, member.members_expected),
      member.lag_bytes < 0 ? "-" : format_count(member.lag_bytes),
      member.lag_ms < 0 ? "-" : fmt::format("{:.1f}", static_cast<double>(member.lag_ms) / 1000),
      member.peer_site.empty()
          ? "-"
          : fmt::format("{} ({})", member.peer_site,
                        member.reaches_peer() ? state_name(member.peer_state) : "unreachable")};
}

std::string site_text(const std::vector<client::SiteSet>& sets,
                      const client::UnpairedSets& unpaired) {
  Table table({{"BROKER"},
               {"SITE"},
               {"ROLE"},
               {"STATE"},
               {"MEMBERS", Align::kRight},
               {"LAG BYTES", Align::kRight},
               {"LAG SECONDS", Align::kRight},
               {"OTHER SITE"}});
  Table members({{"BROKER"}, {"MEMBER"}, {"STATE"}, {"LOG END", Align::kRight}, {"FRONT"}});
  std::string remarks;
  const auto remark = [&](const std::string& subject, const std::string& text) {
    if (!text.empty()) remarks += printable(subject + ": " + text) + '\n';
  };
  for (const client::SiteSet& set : sets) {
    table.add(site_row(set));
    remark(set.name, set.speaker().problem);
    for (const protocol::SiteDifference& difference : set.speaker().differences)
      remark(set.name, "not ready: " + difference.text);
    for (const protocol::SiteMember& member : set.members) {
      members.add({set.name, member.address, std::string(state_name(member.state)),
                   std::to_string(member.end), member.is_front ? "yes" : ""});
      if (member.problem != set.speaker().problem) remark(member.address, member.problem);
    }
  }
  for (const std::string& set : unpaired.only_here)
    remark(set, "the other site does not run this broker set");
  for (const std::string& set : unpaired.only_there)
    remark(set, "only the other site runs this broker set");
  return table.text() + '\n' + members.text() + (remarks.empty() ? "" : "\n") + remarks;
}

}  // namespace

Outcome show_standby_status(Context& context, const BrokerFilter& filter) {
  const auto site = GANTRY_TRY(find_site(context, filter));
  const auto sets = selected_sets(site, filter);
  const client::UnpairedSets unpaired = client::unpaired_sets(site.sets);
  if (!context.options.json) {
    context.env.out << (sets.empty() ? "No running broker has a siteName.\n"
                                     : site_text(sets, unpaired));
    return {};
  }
  Json fronts = Json::array(), members = Json::array();
  for (const client::SiteSet& set : sets) {
    for (const protocol::SiteMember& member : set.members) {
      members.push_back(Json(parse_json(member.to_json())));
      if (&member == set.front()) fronts.push_back(members.back());
    }
  }
  print_json(context, {{"sets", fronts},
                       {"members", members},
                       {"onlyHere", unpaired.only_here},
                       {"onlyThere", unpaired.only_there}});
  return {};
}

}  // namespace gantry::cli

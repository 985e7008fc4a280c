// SPDX-License-Identifier: Apache-2.0
#include "operator/sites/site_report.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "errors/cause.h"
#include "json/fields.h"

namespace gantry::ops {
namespace {

void list_finding(std::string& list, const std::string& set, const std::string& finding) {
  list += fmt::format("{}{}: {}", list.empty() ? "" : "; ", set, finding);
}

// Returns how many members have a copy, and how many should have one.
std::pair<std::int64_t, std::int64_t> count_copies(const SiteView& site, const std::string& name) {
  const auto set = std::ranges::find(site.sets, name, &client::SiteSet::name);
  if (set == site.sets.end()) return {0, 0};
  return {std::ranges::count_if(set->members, has_copy),
          std::max<std::int64_t>(std::ssize(set->members), site.speaker(name)->members_expected)};
}

}  // namespace

std::vector<Condition> standby_conditions(const SiteView& site,
                                          const std::vector<std::string>& sets) {
  std::string lacking, degraded;
  for (const std::string& set : sets) {
    const auto [copies, wanted] = count_copies(site, set);
    if (copies == 0) list_finding(lacking, set, "no running member has a copy");
    if (copies == 0 || copies < wanted)
      list_finding(degraded, set, fmt::format("only {} running members have a copy", copies));
  }
  Condition ready{"Ready", Truth::kNo, to_string(site.role), site.why_idle()};
  if (site.role == SiteRole::kUnknown) {
    ready.reason = site.idle_reason();
  } else if (site.role == SiteRole::kFenced) {
    ready.message = numbered(Cause::kFenced, "this site serves no clients until it has rejoined");
  } else if (!lacking.empty()) {
    ready.reason = "StandbyWaiting";
    ready.message = numbered(Cause::kSiteLink, lacking);
  } else if (site.role == SiteRole::kStandby) {
    ready.status = Truth::kYes;
  }
  if (degraded.empty())
    return {ready, {"Degraded", Truth::kNo, "AllMembersFollow", "every member has a copy"}};
  return {ready, {"Degraded", Truth::kYes, "MembersLag", numbered(Cause::kMemberBehind, degraded)}};
}

nlohmann::json standby_summary(const SiteView& site, const std::vector<std::string>& sets) {
  nlohmann::json list = nlohmann::json::array();
  std::int64_t ready = 0, all_copies = 0, all_wanted = 0;
  for (const std::string& set : sets) {
    const auto [copies, wanted] = count_copies(site, set);
    list.push_back({{"name", set}, {"members", fmt::format("{}/{}", copies, wanted)}});
    ready += copies > 0 ? 1 : 0;
    all_copies += copies;
    all_wanted += wanted;
  }
  return {{"brokerSets", list},
          {"ready", fmt::format("{}/{}", ready, sets.size())},
          {"members", fmt::format("{}/{}", all_copies, all_wanted)}};
}

Condition link_condition(const SiteView& site, const std::vector<std::string>& sets) {
  constexpr const char* kType = "SiteLinkFailing";
  std::string problems, differences, silent;
  for (const std::string& set : sets) {
    if (const protocol::SiteMember* const speaker = site.speaker(set); speaker == nullptr) {
      list_finding(silent, set, "no member reports to the NameServers");
    } else if (!speaker->problem.empty()) {
      list_finding(problems, set, speaker->problem);
    } else {
      for (const protocol::SiteDifference& difference : speaker->differences)
        list_finding(differences, set, difference.text);
    }
  }
  if (!problems.empty()) return {kType, Truth::kYes, "LinkProblem", problems};
  if (!differences.empty()) return {kType, Truth::kYes, "StandbyNotReady", differences};
  if (!silent.empty()) return {kType, Truth::kUnknown, "MembersUnknown", silent};
  return {kType, Truth::kNo, "NoProblem", "no broker set reports a problem"};
}

void add_site_fields(const SiteView& site, const std::vector<std::string>& sets,
                     nlohmann::json& status) {
  nlohmann::json own{{"name", site.name}, {"role", to_string(site.role)}};
  if (const protocol::SiteMember* const first = site.speaker(sets.front())) {
    own["era"] = first->era;
    if (!first->primary_site.empty()) own["primary"] = first->primary_site;
  }
  std::int64_t lag_ms = 0, lag_bytes = 0;  // -1 unless all sets report their lag
  for (const std::string& set : sets) {
    const protocol::SiteMember* const speaker = site.speaker(set);
    const std::int64_t ms = speaker == nullptr ? -1 : speaker->lag_ms;
    const std::int64_t bytes = speaker == nullptr ? -1 : speaker->lag_bytes;
    lag_ms = std::min(lag_ms, ms) < 0 ? -1 : std::max(lag_ms, ms);
    lag_bytes = std::min(lag_bytes, bytes) < 0 ? -1 : lag_bytes + bytes;
  }
  if (lag_ms >= 0) own["lagSeconds"] = lag_ms / 1000;
  if (lag_bytes >= 0) own["lagBytes"] = lag_bytes;
  status["site"] = std::move(own);
  for (nlohmann::json& entry : status["brokerSets"]) {
    if (const protocol::SiteMember* const speaker = site.speaker(text_at(entry, "/name")))
      entry.update(
          nlohmann::json{{"siteState", state_name(speaker->state)}, {"era", speaker->era}});
  }
}

}  // namespace gantry::ops

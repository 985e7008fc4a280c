// SPDX-License-Identifier: Apache-2.0
#include "client/sites.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "client/answer.h"
#include "client/broker.h"
#include "client/connections.h"
#include "protocol/request_fields.h"

namespace gantry::client {
namespace {

using protocol::SiteMember;
using protocol::SiteState;

constexpr std::array<std::string_view, 4> kSiteActionNames = {"switch", "promote", "drill",
                                                              "rejoin"};

Result<protocol::SiteMembers> members_listed_at(Connections& connections,
                                                const std::string& address) {
  const auto response = connections.call(
      address, protocol::Command::request(protocol::to_int(protocol::RequestCode::kGetSites)));
  if (!response) return make_error(response.error().code, "NameServer " + response.error().message);
  if (has_code(*response, protocol::ResponseCode::kRequestCodeNotSupported)) return {};
  GANTRY_TRY(require_success(*response, "NameServer " + address));
  return protocol::SiteMembers::from_json(response->body);
}

std::string state_sentence(const SiteMember& member) {
  return fmt::format("{} at site {} is {}{}{}", member.address, member.site,
                     state_name(member.state), member.problem.empty() ? "" : ": ", member.problem);
}

std::string rest_of_switch(const SiteMember& front, const std::string& to) {
  if (front.primary_site != to) return fmt::format("site {} is not the primary yet", to);
  if (front.state == SiteState::kFollowing) return {};
  if (front.state != SiteState::kPrimary) return state_sentence(front);
  if (front.peer_state == SiteState::kFollowing) return {};
  return fmt::format("site {} is the primary, but the other site is {}", to,
                     front.reaches_peer() ? state_name(front.peer_state) : "unreachable");
}

Result<std::string> rest_of_rejoin(const SiteSet& set, bool accepts_loss, bool has_begun) {
  std::string rest;
  for (const SiteMember& member : set.members) {
    if (!member.is_standby() || member.state == SiteState::kFollowing) continue;
    // Members retry after every other problem, so only this one is final.
    if (!accepts_loss && member.problem.contains("--accept-loss"))
      return make_error(ErrorCode::kConflict, state_sentence(member));
    if (rest.empty()) rest = state_sentence(member);
  }
  const SiteMember& front = *set.front();
  if (!rest.empty() || !front.is_primary() || has_begun) return rest;
  if (front.peer_state == SiteState::kFollowing) return rest;
  // A former primary looks like this until it learns of the promotion.
  if (!front.reaches_peer() || front.peer_state == SiteState::kPrimary)
    return make_error(ErrorCode::kBusy,
                      fmt::format("site {} is the primary, and has not heard of a promotion. {}",
                                  front.site, front.problem));
  return make_error(ErrorCode::kConflict,
                    fmt::format("site {} is the primary: rejoin at the NameServers of site {}",
                                front.site, front.peer_site));
}

}  // namespace

const SiteMember* SiteSet::front() const {
  const SiteMember* newest = nullptr;
  for (const SiteMember& member : members) {
    if (member.is_front && (newest == nullptr || std::pair(member.era, member.end) >
                                                     std::pair(newest->era, newest->end)))
      newest = &member;
  }
  return newest;
}

Result<std::vector<SiteSet>> site_sets(Connections& connections,
                                       const std::vector<std::string>& name_servers,
                                       const std::string& cluster) {
  std::vector<SiteSet> sets;
  std::vector<Error> errors;
  for (const std::string& address : name_servers) {
    auto listed = members_listed_at(connections, address);
    if (!listed) {
      errors.push_back(listed.error());
      continue;
    }
    for (SiteMember& member : listed->members) {
      if (!cluster.empty() && member.cluster != cluster) continue;
      if (sets.empty() || sets.back().name != member.set) sets.push_back({.name = member.set});
      sets.back().members.push_back(std::move(member));
    }
    if (!sets.empty()) break;
  }
  if (!errors.empty() && errors.size() == name_servers.size())
    return std::unexpected(errors.back());
  return sets;
}

UnpairedSets unpaired_sets(const std::vector<SiteSet>& sets) {
  UnpairedSets unpaired;
  for (const SiteSet& set : sets) {
    if (const SiteMember* const front = set.front())
      unpaired.only_there.insert(front->peer_sets.begin(), front->peer_sets.end());
  }
  if (unpaired.only_there.empty()) return unpaired;
  for (const SiteSet& set : sets) {
    if (unpaired.only_there.erase(set.name) == 0) unpaired.only_here.insert(set.name);
  }
  return unpaired;
}

Result<std::string> default_switch_target(const std::vector<SiteSet>& sets) {
  const SiteMember* newest = nullptr;
  bool is_unfinished = false;
  for (const SiteSet& set : sets) {
    const SiteMember* const front = set.front();
    if (front == nullptr || front->primary_site.empty())
      return make_error(ErrorCode::kBusy, fmt::format("the primary of {} is not known", set.name));
    is_unfinished = is_unfinished || front->state == SiteState::kSwitching ||
                    front->peer_state == SiteState::kSwitching ||
                    (newest != nullptr && newest->primary_site != front->primary_site);
    // A set's first era is its creation, which is not a change of roles.
    if (newest == nullptr ||
        std::pair(front->era > 1, front->era_ms) > std::pair(newest->era > 1, newest->era_ms))
      newest = front;
  }
  if (newest == nullptr) return make_error(ErrorCode::kNotFound, "no broker has a siteName");
  if (is_unfinished) return newest->primary_site;
  if (newest->primary_site != newest->site) return newest->site;
  if (!newest->peer_site.empty()) return newest->peer_site;
  return make_error(ErrorCode::kConflict,
                    fmt::format("site {} knows no standby. {}", newest->site, newest->problem));
}

SetProgress::State SiteProgress::state() const {
  auto worst = SetProgress::State::kDone;
  for (const SetProgress& set : sets) worst = std::max(worst, set.state);
  return worst;
}

std::string SiteProgress::summary() const {
  std::string text;
  for (const SetProgress& set : sets) {
    if (set.state >= SetProgress::State::kWaiting)
      text += fmt::format("{}{}: {}", text.empty() ? "" : "; ", set.set, set.detail);
  }
  return text;
}

SiteChange::SiteChange(Connections& connections, std::vector<std::string> name_servers,
                       Options options)
    : connections_(connections),
      name_servers_(std::move(name_servers)),
      options_(std::move(options)) {}

Result<SiteProgress> SiteChange::round(bool only_checks) {
  const auto sets = GANTRY_TRY(site_sets(connections_, name_servers_, options_.cluster));
  for (const SiteSet& set : sets) options_.expected_sets.insert(set.name);
  UnpairedSets unpaired;
  if (only_checks && options_.action == SiteAction::kSwitch) unpaired = unpaired_sets(sets);
  std::set<std::string> names = options_.expected_sets;
  names.insert(unpaired.only_there.begin(), unpaired.only_there.end());

  using enum SetProgress::State;
  SiteProgress progress;
  for (const std::string& name : names) {
    if (!options_.only_set.empty() && name != options_.only_set) continue;
    const auto set = std::ranges::find(sets, name, &SiteSet::name);
    if (unpaired.only_there.contains(name))
      progress.sets.push_back({name, kFailed, "only the other site runs this broker set"});
    else if (unpaired.only_here.contains(name))
      progress.sets.push_back({name, kFailed, "the other site does not run this broker set"});
    else if (set == sets.end())
      progress.sets.push_back({name, kWaiting, "no member reports to the NameServers"});
    else if (set->front() == nullptr)
      progress.sets.push_back({name, kWaiting, "no member leads this broker set"});
    else
      progress.sets.push_back(step(*set, only_checks));
  }
  if (!progress.sets.empty()) return progress;
  return make_error(ErrorCode::kNotFound, names.empty()
                                              ? "no broker has a siteName"
                                              : "this site has no broker set " + options_.only_set);
}

Result<std::string> SiteChange::remainder(const SiteSet& set) const {
  const SiteMember& front = *set.front();
  if (options_.action == SiteAction::kSwitch) return rest_of_switch(front, options_.to);
  if (options_.action == SiteAction::kRejoin)
    return rest_of_rejoin(set, options_.accepts_loss, begun_.contains(set.name));
  const bool is_drill = options_.action == SiteAction::kDrill;
  if (front.state != (is_drill ? SiteState::kDrill : SiteState::kPrimary))
    return state_sentence(front);
  // A promoted front has yet to win its election.
  const auto info = GANTRY_TRY(Broker(connections_, front.address).runtime_info());
  const auto leading = info.find("gantryLeading");
  return leading != info.end() && leading->second == "true" ? "" : "no leader is elected yet";
}

SetProgress SiteChange::step(const SiteSet& set, bool only_checks) {
  using enum SetProgress::State;
  const SiteMember& front = *set.front();
  const auto stopped_by = [&](const Error& error) {
    const bool may_pass = error.code == ErrorCode::kBusy || error.code == ErrorCode::kTimeout ||
                          error.code == ErrorCode::kUnavailable;
    return SetProgress{set.name, may_pass ? kWaiting : kFailed, error.message, front};
  };
  const auto rest = remainder(set);
  if (!rest) return stopped_by(rest.error());
  if (rest->empty()) return {set.name, kDone, "", front};
  if (front.address.empty())
    return {set.name, kWaiting, "this broker set has no external address", front};

  const protocol::ChangeSiteHeader header{
      .action = kSiteActionNames.at(std::to_underlying(options_.action)),
      .to = options_.to,
      .only_checks = only_checks,
      .accepts_loss = options_.accepts_loss,
      .gives_up_missing = options_.gives_up_missing};
  const auto response =
      Broker(connections_, front.address)
          .ask(protocol::make_request(protocol::RequestCode::kChangeSite, header));
  // An external address may lead to another member in the next round.
  connections_.close(front.address);
  if (!response) return stopped_by(response.error());
  auto before = SiteMember::from_json(response->body);
  if (!before) return stopped_by(before.error());
  if (only_checks) return {set.name, kReady, "", *std::move(before)};
  begun_.insert(set.name);
  return {set.name, kWaiting, *rest, *std::move(before)};
}

}  // namespace gantry::client

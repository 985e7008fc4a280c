// SPDX-License-Identifier: Apache-2.0
#include "operator/broker_sets/cluster_report.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/broker.h"
#include "config/source.h"
#include "errors/cause.h"
#include "http/http_client.h"
#include "json/fields.h"
#include "json/parse.h"
#include "membership_client/set_client.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using membership_client::SetMember;

constexpr std::chrono::milliseconds kAnswerMax{3000};

using Table = std::map<std::string, std::string, std::less<>>;

std::string text_of(const Table& info, std::string_view key) {
  const auto found = info.find(key);
  return found == info.end() ? std::string() : found->second;
}

// The value lists the rates over ten seconds, one minute and ten minutes. Returns the second.
double per_second(const Table& info, std::string_view key) {
  const std::string text = text_of(info, key);
  const std::size_t blank = text.find(' ');
  return blank == std::string::npos ? 0 : std::strtod(text.c_str() + blank, nullptr);
}

// Fetches a JSON page from a broker. Returns null on failure.
Json page(const std::string& http_address, std::string path) {
  const auto answer =
      http::send({.host_port = http_address, .path = std::move(path), .timeout = kAnswerMax});
  if (!answer || answer->status != 200) return {};
  return parse_json(answer->body);
}

void add_problem(std::string& list, const std::string& item) {
  list += (list.empty() ? "" : "; ") + item;
}

// `good` is the condition's value when there are no problems.
Condition condition(std::string type, const std::string& problems, bool good, std::string reason,
                    Cause cause, const std::string& otherwise) {
  return {.type = std::move(type),
          .status = problems.empty() == good ? Truth::kYes : Truth::kNo,
          .reason = std::move(reason),
          .message = problems.empty() ? otherwise : numbered(cause, problems)};
}

std::ptrdiff_t serving_voters(const membership_client::SetState& set) {
  return std::ranges::count_if(set.members,
                               [](const SetMember& m) { return m.voter && m.follows; });
}

std::ptrdiff_t voters(const membership_client::SetState& set) {
  return std::ranges::count_if(set.members, &SetMember::voter);
}

// Members differ while a change of the security settings is rolled out.
std::optional<bool> serves_anonymous(const BrokerSet& set, client::Connections& connections) {
  bool all_known = !set.members.empty();
  for (const std::string& address : set.members) {
    const auto text = client::Broker(connections, address).configuration();
    const auto entries = text ? config::parse_properties(*text) : std::unexpected(text.error());
    if (!entries) {
      all_known = false;
      continue;
    }
    const auto is_on = [&](std::string_view key) {
      return std::ranges::any_of(*entries, [&](const config::Entry& entry) {
        return entry.key == key && entry.value == "true";
      });
    };
    if (!is_on("authenticationEnabled") || is_on("anonymousAllowed")) return true;
  }
  return all_known ? std::optional(false) : std::nullopt;
}

Condition anonymous_access(const std::vector<SetReport>& sets) {
  constexpr const char* kType = "AnonymousAccess";
  std::string open, silent;
  for (const SetReport& report : sets) {
    if (!report.serves_anonymous) {
      add_problem(silent, "a member of " + report.set.name + " has not reported its settings");
    } else if (*report.serves_anonymous) {
      add_problem(open, report.set.name + " serves clients without credentials");
    }
  }
  if (!open.empty()) {
    return {kType, Truth::kYes, "SecurityNotEnforced",
            open +
                ". Set security.enabled=true with security.enforce=false, give the clients "
                "users, then set security.enforce=true"};
  }
  if (!silent.empty()) return {kType, Truth::kUnknown, "SettingsUnknown", silent};
  return {kType, Truth::kNo, "SecurityEnforced", "every client must authenticate"};
}

}  // namespace

SetReport ask(const BrokerSet& set, client::Connections& connections) {
  SetReport report{.set = set};
  if (set.leader.empty()) return report;
  const auto info = client::Broker(connections, set.leader).leader_runtime_info();
  if (!info) {
    report.set.leader.clear();
    report.set.problem =
        fmt::format("the leader of {} is unreachable: {}", set.name, info.error().message);
    return report;
  }
  report.serves_anonymous = serves_anonymous(set, connections);
  report.in_per_second = per_second(*info, "putTps");
  report.out_per_second = per_second(*info, "getTransferredTps");
  report.disk_used = std::strtod(text_of(*info, "commitLogDiskRatio").c_str(), nullptr);
  const std::string http_address = text_of(*info, "gantryHttpAddress");
  if (http_address.empty()) return report;  // not a Gantry broker
  const Json node = page(http_address, "/v1/node");
  report.version = text_at(node, "/version");
  if (flag_at(node, "/log/diskFull") == true) {
    report.refuses_because = "its disk is full";
  } else if (flag_at(page(http_address, "/v1/maintenance"), "/refusesMessages") == true) {
    report.refuses_because = "it is in maintenance, and no member can take over";
  }
  report.lag = number_at(page(http_address, "/v1/lag"), "/messages");
  const Json raft = page(http_address, "/v1/raft");
  report.feature_level = number_at(raft, "/featureLevel");
  report.supported_level = number_at(raft, "/supportedFeatureLevel");
  if (auto state = membership_client::SetClient(http_address).own_state(kAnswerMax)) {
    report.members = *std::move(state);
  }
  return report;
}

void add_standby_levels(const std::string& address, client::Connections& connections, Json& entry) {
  const auto info = client::Broker(connections, address).runtime_info();
  if (!info) return;
  const Json raft = page(text_of(*info, "gantryHttpAddress"), "/v1/raft");
  for (const std::string field : {"featureLevel", "supportedFeatureLevel"}) {
    if (const auto level = number_at(raft, ("/" + field).c_str())) entry[field] = *level;
  }
}

std::vector<Condition> conditions_of(const std::vector<SetReport>& sets) {
  std::string away, degraded, at_risk, colocated, waiting, unknown, refusing;
  for (const SetReport& report : sets) {
    if (report.set.leader.empty()) add_problem(away, report.set.problem);
    if (!report.refuses_because.empty()) {
      add_problem(refusing, fmt::format("the leader of {} rejects messages, because {}",
                                        report.set.name, report.refuses_because));
    }
    if (!report.members) {
      add_problem(unknown, "the members of " + report.set.name + " are unknown");
      continue;
    }
    const membership_client::SetState& set = *report.members;
    for (const SetMember& member : set.members) {
      if (!member.follows) {
        add_problem(degraded, fmt::format("member {} of {} {}", member.address, report.set.name,
                                          member.connected ? "is catching up" : "is unreachable"));
      }
    }
    const std::ptrdiff_t serving = serving_voters(set);
    if (voters(set) > 2 && serving - 1 <= voters(set) / 2) {
      add_problem(at_risk, fmt::format("{} loses its quorum if one more of its {} voters fails",
                                       report.set.name, voters(set)));
    }
    if (const auto& found = report.colocation) {
      add_problem(colocated,
                  fmt::format("{} loses its quorum if {} {} fails, which has {} of its {} voters",
                              report.set.name, kube::to_string(found->domain),
                              found->majority.place, found->majority.pods, voters(set)));
    }
    if (!set.waiting.empty()) add_problem(waiting, report.set.name + ": " + set.waiting);
  }
  const char* risk = !at_risk.empty()     ? "NoneToSpare"
                     : !colocated.empty() ? "MajorityColocated"
                     : !away.empty()      ? "NoLeader"
                                          : "MembersToSpare";
  if (!colocated.empty()) add_problem(at_risk, colocated);
  if (!away.empty()) add_problem(at_risk, away);
  const char* lag = !away.empty()      ? "NoLeader"
                    : degraded.empty() ? "AllMembersFollow"
                                       : "MembersLag";
  if (!away.empty()) add_problem(degraded, away);
  std::vector<Condition> conditions{
      condition("Ready", away, true, away.empty() ? "BrokersServe" : "NoLeader", Cause::kNoLeader,
                "every broker set has a leader"),
      condition("Degraded", degraded, false, lag, Cause::kMemberBehind,
                "every member has caught up with its leader"),
      condition("QuorumAtRisk", at_risk, false, risk, Cause::kMemberBehind,
                "every broker set keeps its quorum if one member fails"),
      condition("Progressing", waiting, false, waiting.empty() ? "AsAskedFor" : "MembersChange",
                Cause::kChangePending, "the membership matches the desired state")};
  if (away.empty() && !refusing.empty())
    conditions.front() =
        condition("Ready", refusing, true, "RejectsMessages", Cause::kNotWritable, "");
  for (Condition& of_members : std::span(conditions).subspan(1)) {
    if (!unknown.empty() && of_members.status == Truth::kNo)
      of_members = {of_members.type, Truth::kUnknown, "MembersUnknown", unknown};
  }
  conditions.push_back(anonymous_access(sets));
  return conditions;
}

Json summary_of(const std::vector<SetReport>& sets) {
  Json list = Json::array();
  std::size_t serving = 0;
  std::ptrdiff_t following = 0, all = 0;
  double in = 0, out = 0, disk = 0;
  std::optional<std::int64_t> lag = 0;  // unset unless all sets report theirs
  std::string version;
  for (const SetReport& report : sets) {
    Json entry{{"name", report.set.name}};
    if (!report.set.leader.empty()) {
      ++serving;
      entry["leader"] = report.set.leader;
    }
    if (report.members) {
      const std::ptrdiff_t here = serving_voters(*report.members);
      entry["members"] = fmt::format("{}/{}", here, voters(*report.members));
      following += here;
      all += voters(*report.members);
    }
    if (report.lag) entry["consumerLag"] = *report.lag;
    if (report.feature_level) entry["featureLevel"] = *report.feature_level;
    if (report.supported_level) entry["supportedFeatureLevel"] = *report.supported_level;
    in += report.in_per_second;
    out += report.out_per_second;
    disk = std::max(disk, report.disk_used);
    lag = lag && report.lag ? std::optional(*lag + *report.lag) : std::nullopt;
    // During an upgrade, report the oldest version.
    if (!report.version.empty() && (version.empty() || report.version < version)) {
      version = report.version;
    }
    list.push_back(std::move(entry));
  }
  Json summary{{"brokerSets", list},
               {"ready", fmt::format("{}/{}", serving, sets.size())},
               {"members", fmt::format("{}/{}", following, all)},
               {"version", version},
               {"messagesInPerSecond", std::llround(in)},
               {"messagesOutPerSecond", std::llround(out)},
               {"diskUsedPercent", std::llround(disk * 100)}};
  if (lag) summary["consumerLag"] = *lag;
  return summary;
}

}  // namespace gantry::ops

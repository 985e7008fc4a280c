// SPDX-License-Identifier: Apache-2.0
#include "operator/cluster_status.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "base/clock.h"
#include "errors/cause.h"
#include "json/fields.h"
#include "kube/pods.h"
#include "kube/service_account.h"
#include "logging/log.h"
#include "membership_client/set_client.h"
#include "operator/broker_sets/cluster_report.h"
#include "operator/broker_sets/removed_sets.h"
#include "operator/sites/site_report.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

constexpr Logger kLog("operator");
// Condition reasons that need manual action, and therefore also get a Warning Event.
constexpr std::array<std::string_view, 6> kAlarming{"PasswordNotApplied",  "MajorityColocated",
                                                    "SetRemovedUndrained", "SecurityStepSkipped",
                                                    "BackupFailed",        "Fenced"};

}  // namespace

ClusterStatus::ClusterStatus(const config::OperatorConfig& config, const std::string& name_space,
                             kube::ApiClient& client, kube::Events& events,
                             client::Connections& connections, client::NameServer& names)
    : config_(config),
      client_(client),
      events_(events),
      connections_(connections),
      names_(names),
      // Not a config key, because the image of an earlier release would reject an unknown key.
      administrator_{name_space, kube::process_environment()("GANTRY_ACCESS_SECRET")},
      leaving_(config, client, name_space, connections, names, system_clock()),
      pods_(client, name_space, config.release_name),
      backups_(config, client, events, name_space) {}

ClusterStatus::Observation ClusterStatus::observe(const CustomResource& own,
                                                  const ClusterView& cluster,
                                                  const kube::CopyView& backups,
                                                  const std::stop_token& stop) {
  const bool acts = !cluster.paused && !cluster.dry_run;
  const auto node_count = std::max<std::int64_t>(0, number_at(own.status, "/nodes").value_or(0));
  const PodMap map = pods_.read(static_cast<std::size_t>(node_count), stop);
  Observation seen;
  std::vector<SetReport> sets;
  for (const BrokerSet& set : cluster.sets) {
    SetReport& report = sets.emplace_back(ask(set, connections_));
    if (report.members) report.colocation = find_colocation(*report.members, map);
    seen.gauges.colocated[set.name] = report.colocation.has_value();
  }
  const SiteView& site = cluster.site;
  seen.conditions =
      site.is_active() ? conditions_of(sets) : standby_conditions(site, config_.broker_names);
  if (!cluster.problem.empty()) {
    seen.conditions = {{.status = Truth::kNo,
                        .reason = "NoNameServer",
                        .message = numbered(Cause::kUnreachable, cluster.problem)}};
  }
  add_password_problem(seen.conditions, follow_password(own, cluster, stop));
  if (const auto skipped = skipped_security_step(map)) {
    std::erase_if(seen.conditions, [&](const Condition& c) { return c.type == skipped->type; });
    seen.conditions.push_back(*skipped);
  }
  seen.fields = site.is_active() ? summary_of(sets) : standby_summary(site, config_.broker_names);
  if (site.role != SiteRole::kNone) {
    seen.conditions.push_back(link_condition(site, config_.broker_names));
    add_site_fields(site, config_.broker_names, seen.fields);
  }
  for (Json& entry : seen.fields["brokerSets"]) {
    const protocol::SiteMember* const speaker = site.speaker(text_at(entry, "/name"));
    if (!site.is_active() && speaker != nullptr && has_copy(*speaker))
      add_standby_levels(speaker->address, connections_, entry);
  }
  for (std::size_t i = 0; i < sets.size(); ++i) {
    if (sets[i].members)
      seen.fields["brokerSets"][i]["placement"] = placement_json(*sets[i].members, map);
  }
  seen.fields["allowedNamespaces"] = config_.allowed_namespaces;
  seen.fields["nodes"] = map.node_count;
  seen.fields["updated"] = kube::kube_time(system_clock().wall_ms());

  seen.conditions.push_back(leaving_.look_after(acts, stop, site));
  const RemovedSets removed =
      find_removed_sets(config_, own.status, seen.fields["brokerSets"], leaving_.drained());
  seen.conditions.push_back(removed.condition);
  seen.fields["undrainedSets"] = removed.undrained;
  seen.gauges.removed_sets = removed.names.size();

  const BackupSummary backup =
      backups_.pass(backups, cluster, value_at(own.status, "/lastBackup"), stop);
  if (backup.condition) seen.conditions.push_back(*backup.condition);
  if (!backup.last.is_null()) seen.fields["lastBackup"] = backup.last;
  seen.gauges.backup_age_ms = backup.age_ms;

  warn_of_new_problems(own, seen.conditions, stop);
  if (acts && site.is_active() && config_.spread_leaders) spread_leaders(own, sets, map, stop);
  return seen;
}

void ClusterStatus::spread_leaders(const CustomResource& own, const std::vector<SetReport>& sets,
                                   const PodMap& map, const std::stop_token& stop) {
  const auto move = spread_.observe(sets, map);
  if (!move) return;
  const auto moved =
      membership_client::SetClient(move->leader_http_address).transfer_leadership(move->target);
  if (!moved) {
    kLog.warn("the leadership of {} was not transferred: {}", move->set, moved.error().message);
    return;
  }
  const std::string text = fmt::format("the leadership of {} moved from node {} to node {}",
                                       move->set, move->from_node, move->to_node);
  kLog.info("{}", text);
  post_event(events_, cluster_kind(), own, {kube::EventType::kNormal, "LeaderMoved", text}, stop);
}

std::string ClusterStatus::follow_password(const CustomResource& own, const ClusterView& cluster,
                                           const std::stop_token& stop) {
  if (!kube::is_object_name(administrator_.name)) return {};
  std::vector<BrokerSet> sets = cluster.sets;
  if (!sets.empty() && !config_.leaving_brokers.empty()) {
    for (BrokerSet& set : find_sets(names_, cluster.at_brokers, leaving_names(config_))
                              .value_or(std::vector<BrokerSet>()))
      sets.push_back(std::move(set));
  }
  const PasswordOutcome outcome = apply_password(client_, administrator_, connections_, sets,
                                                 !cluster.paused && !cluster.dry_run);
  if (!outcome.changed.empty()) {
    const std::string text = fmt::format("the administrator has the password in Secret {} on {}",
                                         administrator_.name, fmt::join(outcome.changed, ", "));
    kLog.info("{}", text);
    post_event(events_, cluster_kind(), own, {kube::EventType::kNormal, "PasswordApplied", text},
               stop);
  }
  return outcome.problem;
}

// The operator itself uses TLS only once security is enforced.
std::optional<Condition> ClusterStatus::skipped_security_step(const PodMap& map) const {
  const auto unsecured =
      std::ranges::find_if(map.brokers, [](const auto& pod) { return !pod.second.secured; });
  if (config_.tls_client_trust_cert_path.empty() ||
      config_.inner_client_authentication_credentials.empty() || unsecured == map.brokers.end() ||
      std::ranges::none_of(map.brokers, [](const auto& pod) { return pod.second.secured; })) {
    return std::nullopt;
  }
  return Condition{
      "Progressing", Truth::kYes, "SecurityStepSkipped",
      numbered(Cause::kChangePending,
               "security was enforced in one step, and new members cannot join " +
                   unsecured->first +
                   ", which has no certificate. Set security.enforce=false until all pods are "
                   "replaced")};
}

void ClusterStatus::warn_of_new_problems(const CustomResource& own,
                                         const std::vector<Condition>& conditions,
                                         const std::stop_token& stop) {
  for (const Condition& condition : conditions) {
    const auto is_same = [&](const Json& old) {
      return text_at(old, "/reason") == condition.reason;
    };
    if (std::ranges::count(kAlarming, condition.reason) == 0 ||
        std::ranges::any_of(array_at(own.status, "/conditions"), is_same)) {
      continue;
    }
    kLog.warn("{}: {}", condition.reason, condition.message);
    post_event(events_, cluster_kind(), own,
               {kube::EventType::kWarning, condition.reason, condition.message}, stop);
  }
}

}  // namespace gantry::ops

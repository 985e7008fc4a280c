// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/resource_reconciler.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <tuple>
#include <utility>

#include "base/clock.h"
#include "errors/cause.h"
#include "json/fields.h"
#include "logging/log.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

constexpr Logger kLog("operator");
// The status field that lists the broker sets to which the spec has been applied.
constexpr const char* kBrokerSets = "brokerSets";
constexpr const char* kLastDrift = "lastDrift";
constexpr const char* kNameTaken = "NameTaken";
constexpr const char* kMoving = "Moving";

bool may_pass(const Error& error) {
  return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout ||
         error.code == ErrorCode::kBusy;
}

void add(std::string& list, const std::string& item, const char* between = "; ") {
  list += (list.empty() ? "" : between) + item;
}

bool was_there(const CustomResource& resource, const std::string& set) {
  const auto sets = resource.status.find(kBrokerSets);
  return sets != resource.status.end() && sets->is_array() &&
         std::ranges::count(*sets, Json(set)) > 0;
}

Owner::State policy_of(const CustomResource& resource) {
  return text_at(resource.spec, "/deletionPolicy") == "Delete" ? Owner::State::kDelete
                                                               : Owner::State::kRetain;
}

bool needs_a_person(const Condition& ready) {
  return ready.reason == "Refused" || ready.reason == "BrokerRefuses" ||
         ready.reason == kNameTaken || ready.reason == "AmbiguousCluster";
}

Json what_else(Json status) {
  status.erase("conditions");
  status.erase("observedGeneration");
  return status;
}

}  // namespace

ResourceReconciler::ResourceReconciler(ManagedKind& kind, kube::ApiClient& client,
                                       kube::Events& events, client::Connections& connections,
                                       client::NameServer& names)
    : kind_(kind), events_(events), connections_(connections), names_(names), client_(client) {}

std::string ResourceReconciler::name_of(const CustomResource& resource) const {
  const std::string field = std::string("/") + kind_.name_field();
  const std::string name = text_at(resource.spec, field.c_str());
  return name.empty() ? resource.name : name;
}

bool ResourceReconciler::pass(const kube::CopyView& resources, const ClusterView& cluster,
                              PendingDeletions& deletions, const std::stop_token& stop) {
  if (!resources.complete || resources.no_such_kind) return true;
  const std::vector<Claim> all = claims(resources, cluster);
  if (!cluster.site.is_active()) {
    stand_by(all, cluster.site, stop);
    return settled_;
  }
  const bool has_new_sets =
      !std::ranges::equal(cluster.sets, checked_sets_, {}, &BrokerSet::name, &BrokerSet::name);
  if (all.empty() && deletions.names.empty() && !kind_.grants_access() && !has_new_sets)
    return true;
  settled_ = true;
  look(cluster);
  const bool acts = !cluster.paused && !cluster.dry_run;
  if (acts) repeat_missed_deletions();

  std::vector<Judgement> judgements;
  for (const Claim& claim : all) {
    if (stop.stop_requested()) return false;
    const Claim* const holder =
        holder_among(std::ranges::equal_range(all, claim.name, {}, &Claim::name), cluster);
    Judgement& judgement = judgements.emplace_back(judge(claim, holder, cluster, stop));
    // A cluster that is deleted and recreated should get its resources back. So status.cluster
    // keeps its first value, unless the spec names a cluster.
    const std::string bound = text_at(claim.resource.status, "/cluster");
    if (!cluster.is_ambiguous(claim.resource))
      judgement.more["cluster"] =
          bound.empty() || !cluster_of(claim.resource).name.empty() ? cluster.name : bound;
  }
  Result<void> recorded;
  if (acts) {
    clean_up(all, cluster, deletions, stop);
    recorded = write_owners();
    if (recorded && knows_all_sets()) checked_sets_ = sets_;
  }
  for (std::size_t i = 0; i < all.size() && !stop.stop_requested(); ++i) {
    Condition& ready = judgements[i].ready;
    if (!recorded && ready.status == Truth::kYes && readiness_of(all[i].resource) != ready) {
      ready = {.status = Truth::kNo,
               .reason = "BrokerUnavailable",
               .message = numbered(Cause::kNoLeader,
                                   "its owner cannot be recorded: " + recorded.error().message)};
    }
    tell(all[i].resource, judgements[i], stop);
  }
  return settled_ && recorded;
}

void ResourceReconciler::stand_by(std::span<const Claim> all, const SiteView& site,
                                  const std::stop_token& stop) {
  settled_ = site.has_other_primary();
  for (const Claim& claim : all) {
    if (stop.stop_requested()) return;
    Judgement judgement{.ready = {"Ready", Truth::kUnknown, site.idle_reason(), site.why_idle()},
                        .more = what_else(claim.resource.status)};
    if (claim.resource.spec.contains("scaling"))
      judgement.others.push_back({"Scaling", Truth::kNo, site.idle_reason(), site.why_idle()});
    tell(claim.resource, judgement, stop);
  }
}

Result<void> ResourceReconciler::inherit(const Claim& claim, const ClusterView& cluster) {
  if (!kind_.grants_access() || claim.resource.dry_run || cluster.dry_run) return {};
  const Owner* const owner = owners_.find(claim.name);
  if (owner == nullptr && cluster.site.role != SiteRole::kNone && !knows_all_sets())
    return make_error(ErrorCode::kUnavailable,
                      "a broker set has no leader, and may have this user from the other site");
  if (owner == nullptr || owner->site == cluster.site.name || owner->is_gone()) return {};
  return kind_.inherit(claim.resource, claim.name);
}

Result<void> ResourceReconciler::write_owners() {
  Result<void> outcome;
  for (const BrokerSet& set : sets_) {
    if (set.leader.empty()) continue;
    client::Broker leader(connections_, set.leader);
    if (auto written = owners_.write(leader); !written) {
      kLog.warn("owners cannot be recorded on broker set {}: {}", set.name,
                written.error().message);
      outcome = std::move(written);
    }
  }
  return outcome;
}

// Returns the resources that this cluster manages, sorted by the name of their topic, group or
// user, and then oldest first.
std::vector<ResourceReconciler::Claim> ResourceReconciler::claims(
    const kube::CopyView& resources, const ClusterView& cluster) const {
  std::vector<Claim> found;
  for (const auto& [name, object] : resources.objects) {
    auto resource = parse_custom_resource(*object);
    if (!resource) {
      kLog.warn("{} {} is invalid: {}", kind_.object().kind, name, resource.error().message);
      continue;
    }
    if (!cluster.serves(*resource)) continue;
    std::string at_brokers = name_of(*resource);
    found.push_back({.name = std::move(at_brokers), .resource = *std::move(resource)});
  }
  std::ranges::sort(found, {}, [](const Claim& claim) {
    return std::tie(claim.name, claim.resource.created, claim.resource.name,
                    claim.resource.name_space);
  });
  return found;
}

Claimed ResourceReconciler::claimed(const kube::CopyView& resources,
                                    const ClusterView& cluster) const {
  Claimed names;
  for (const Claim& claim : claims(resources, cluster))
    names[claim.name].is_left_alone |= claim.resource.paused || claim.resource.dry_run;
  return names;
}

void ResourceReconciler::look(const ClusterView& cluster) {
  sets_ = cluster.sets;
  quotas_.forget();
  owners_.clear(cluster.site.name);
  for (BrokerSet& set : sets_) {
    if (set.leader.empty()) continue;
    client::Broker leader(connections_, set.leader);
    auto looked = kind_.look(leader, set.name);
    if (looked) looked = owners_.read(leader);
    if (!looked) {
      set.leader.clear();
      set.problem =
          fmt::format("the leader of {} is unreachable: {}", set.name, looked.error().message);
    }
  }
}

ResourceReconciler::Judgement ResourceReconciler::judge(const Claim& claim, const Claim* holder,
                                                        const ClusterView& cluster,
                                                        const std::stop_token& stop) {
  const CustomResource& resource = claim.resource;
  const auto conclude = [&](Truth status, std::string reason, std::string message) {
    return Judgement{
        .ready = {.status = status, .reason = std::move(reason), .message = std::move(message)},
        .more = what_else(resource.status)};
  };
  const auto no = [&](std::string reason, Cause cause, std::string message) {
    return conclude(Truth::kNo, std::move(reason), numbered(cause, std::move(message)));
  };
  if (cluster.is_ambiguous(resource)) {
    std::string names;
    for (const std::string& name : cluster.clusters) add(names, name, ", ");
    return no("AmbiguousCluster", Cause::kAmbiguousCluster,
              "this namespace has several clusters: set spec.cluster to one of " + names);
  }
  if (is_owner(claim)) owners_.assign(claim.name, resource, policy_of(resource));
  if (resource.paused || cluster.paused) {
    return conclude(
        Truth::kUnknown, "Paused",
        fmt::format("reconciliation is paused by the annotation gantry.dev/paused of {}",
                    resource.paused ? "this resource" : "GantryCluster " + cluster.name));
  }
  if (holder != &claim) return no(kNameTaken, Cause::kNameTaken, why_taken(claim, holder, cluster));
  // Apply `enabled: false` to a user even if the rest of the spec is rejected.
  if (kind_.grants_access() && flag_at(resource.spec, "/enabled") == false && is_owner(claim) &&
      !resource.dry_run && !cluster.dry_run)
    disable(claim.name);
  if (!cluster.problem.empty()) {
    settled_ = false;
    return no("ClusterUnavailable", Cause::kUnreachable, cluster.problem);
  }
  if (const auto inherited = inherit(claim, cluster); !inherited) {
    settled_ = false;
    return no("Incomplete", Cause::kUnavailable, inherited.error().message);
  }
  const auto spec = kind_.complete(resource, claim.name, resource.dry_run || cluster.dry_run);
  if (!spec) {
    if (!may_pass(spec.error())) return no("Refused", Cause::kSpecRefused, spec.error().message);
    settled_ = false;
    return no("Incomplete", Cause::kKubernetesRefuses, spec.error().message);
  }
  return bring_about(claim, *spec, cluster, stop);
}

Finding ResourceReconciler::compare(const BrokerSet& set, const std::string& name,
                                    const Json& spec) {
  Finding finding = kind_.compare(set.name, name, spec);
  client::Broker leader(connections_, set.leader);
  if (finding.is != Finding::Is::kSame || quotas_.is_as_specified(leader, set.name, name, spec))
    return finding;
  return {Finding::Is::kDifferent, "another quota"};
}

bool ResourceReconciler::exists(const std::string& name) const {
  return std::ranges::any_of(sets_, [&](const BrokerSet& set) {
    return !set.leader.empty() &&
           kind_.compare(set.name, name, Json::object()).is != Finding::Is::kMissing;
  });
}

Result<void> ResourceReconciler::put(const Claim& claim, const BrokerSet& set, const Json& spec) {
  client::Broker leader(connections_, set.leader);
  // Record which resource owns a new user before creating the user. Otherwise a crash could leave a
  // user without an owner, who would not be disabled when the resource is deleted.
  if (kind_.grants_access() && !is_owner(claim) && !exists(claim.name)) {
    owners_.assign(claim.name, claim.resource, Owner::State::kPending);
    GANTRY_TRY(owners_.write(leader));
  }
  GANTRY_TRY(kind_.put(leader, set.name, claim.name, spec));
  if (!is_owner(claim)) owners_.assign(claim.name, claim.resource, Owner::State::kPending);
  return quotas_.put(leader, claim.name, spec);
}

ResourceReconciler::Judgement ResourceReconciler::bring_about(const Claim& claim, const Json& spec,
                                                              const ClusterView& cluster,
                                                              const std::stop_token& stop) {
  const CustomResource& resource = claim.resource;
  const bool was_ready = readiness_of(resource).value_or(Condition{}).status == Truth::kYes;
  const Owner* const owner = owners_.find(claim.name);
  const ManagedKind::Scope scope =
      kind_.scope(resource, claim.name, sets_, is_owner(claim) && owner->is_established());
  std::string impossible = scope.refusal, problems = scope.problem, would = scope.moves;
  std::string refusals, drift, there;
  std::vector<const BrokerSet*> wanting;
  Json sets = Json::array();
  const auto is_there = [&](const BrokerSet& set) {
    if (!scope.listed.contains(set.name)) return;
    add(there, set.name, ", ");
    sets.push_back(set.name);
  };
  for (const BrokerSet& set : sets_) {
    const bool is_listed = scope.listed.contains(set.name);
    if (set.leader.empty() && is_listed) add(problems, set.problem);
    if (set.leader.empty() || !scope.sets.contains(set.name)) {
      if (is_listed && was_there(resource, set.name)) sets.push_back(set.name);
      continue;
    }
    const Finding finding = compare(set, claim.name, spec);
    if (finding.is == Finding::Is::kSame) {
      is_there(set);
      continue;
    }
    if (finding.is == Finding::Is::kImpossible) {
      add(impossible, set.name + ": " + finding.text);
      continue;
    }
    const bool missing = finding.is == Finding::Is::kMissing;
    if (missing && !scope.is_new) continue;  // it was just deleted, and must join this set again
    const std::string how = set.name + ": " + (missing ? "missing" : finding.text);
    add(would, how);
    if (was_ready && was_there(resource, set.name)) add(drift, how);
    wanting.push_back(&set);
  }
  Judgement judgement;
  const auto conclude = [&](Truth status, std::string reason, std::string message) {
    judgement.ready = {
        .status = status, .reason = std::move(reason), .message = std::move(message)};
    judgement.more = {{"name", claim.name}, {kBrokerSets, sets}};
    judgement.more.update(scope.more);
    if (const auto last = resource.status.find(kLastDrift); last != resource.status.end()) {
      judgement.more[kLastDrift] = *last;
    }
    return judgement;
  };
  // Two resources can name the same topic, group or user. One with a non-empty status.brokerSets is
  // preferred as the owner. So a rejected spec or a dry run must not fill that field.
  if ((!is_owner(claim) && (!impossible.empty() || resource.dry_run || cluster.dry_run)) ||
      !scope.refusal.empty())
    sets = array_at(resource.status, "/brokerSets");
  if (!impossible.empty())
    return conclude(Truth::kNo, "Refused", numbered(Cause::kSpecRefused, impossible));
  if ((resource.dry_run || cluster.dry_run) &&
      (!would.empty() || (problems.empty() && !is_owner(claim)))) {
    return conclude(Truth::kUnknown, "DryRun",
                    would.empty() ? "would be adopted as it is" : "would be changed at " + would);
  }

  for (const BrokerSet* set : wanting) {
    if (const auto done = put(claim, *set, spec)) {
      kLog.info("{} {} now matches {} {} broker_set={}", kind_.thing(), claim.name,
                kind_.object().kind, resource.name, set->name);
      is_there(*set);
    } else {
      add(may_pass(done.error()) ? problems : refusals, set->name + ": " + done.error().message);
    }
  }
  judgement.drift = std::move(drift);
  judgement.warning = scope.warning;
  if (!refusals.empty())
    return conclude(Truth::kNo, "BrokerRefuses", numbered(Cause::kSpecRefused, refusals));
  if (problems.empty()) {
    owners_.assign(claim.name, resource, policy_of(resource));
    conclude(Truth::kYes, "AsSpecified",
             fmt::format("{} {} is on {}", kind_.thing(), claim.name, there));
  } else {
    settled_ = false;
    conclude(Truth::kNo, "BrokerUnavailable", numbered(Cause::kNoLeader, problems));
    if (!kind_.outlasts_outages() || resource.dry_run || cluster.dry_run) return judgement;
  }
  ManagedKind::Besides besides = kind_.look_after(resource, claim.name, sets_, stop);
  if (!besides.unfinished.empty()) conclude(Truth::kNo, kMoving, besides.unfinished);
  judgement.others = std::move(besides.conditions);
  judgement.more.update(besides.more);
  settled_ = settled_ && besides.settled;
  return judgement;
}

void ResourceReconciler::tell(const CustomResource& resource, const Judgement& judgement,
                              const std::stop_token& stop) {
  const std::int64_t now_ms = system_clock().wall_ms();
  const kube::ObjectKind& kind = kind_.object();
  const auto post = [&](kube::EventType type, std::string reason, std::string message) {
    post_event(events_, kind, resource, {type, std::move(reason), std::move(message)}, stop);
  };
  Json more = judgement.more;
  if (!judgement.drift.empty()) {
    more[kLastDrift] = {{"time", kube::kube_time(now_ms)}, {"message", judgement.drift}};
    post(kube::EventType::kWarning, "ChangedByHand",
         numbered(Cause::kChangedByHand, "drift from the spec was reverted: " + judgement.drift));
  }
  if (!judgement.warning.empty()) post(kube::EventType::kWarning, "KeysMove", judgement.warning);
  std::vector<Condition> conditions = judgement.others;
  conditions.insert(conditions.begin(), judgement.ready);
  if (needs_a_person(judgement.ready))
    conditions.push_back({"Stalled", Truth::kYes, judgement.ready.reason, judgement.ready.message});
  auto status = new_status(resource, conditions, more, now_ms);
  if (!status || *status == resource.status) return;
  const auto told = kube::Objects(client_, kind, resource.name_space)
                        .apply_status(resource.name, status_patch(kind, resource.name, *status),
                                      kFieldManager, stop);
  if (!told) {
    if (told.error().is_status(404)) return;  // the resource was deleted meanwhile
    kLog.warn("the status of {} {} cannot be updated: {}", kind.kind, resource.name,
              told.error().describe());
    settled_ = false;
    return;
  }
  const Condition& ready = judgement.ready;
  if (ready.status == Truth::kUnknown || ready.reason == kMoving || readiness_of(resource) == ready)
    return;
  post(ready.status == Truth::kYes ? kube::EventType::kNormal : kube::EventType::kWarning,
       ready.reason, ready.message);
}

}  // namespace gantry::ops

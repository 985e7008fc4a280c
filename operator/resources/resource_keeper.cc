// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/resource_keeper.h"

#include <fmt/core.h>

#include <algorithm>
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
constexpr const char* kBrokerSets = "brokerSets";  // of the status: where it has been brought about
constexpr const char* kLastDrift = "lastDrift";
constexpr const char* kNameTaken = "NameTaken";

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

// What stands in a status beside the verdict.
Json what_else(Json status) {
  status.erase("conditions");
  status.erase("observedGeneration");
  return status;
}

}  // namespace

bool ClusterView::serves(const CustomResource& resource) const {
  const ClusterReference wanted = cluster_of(resource);
  if (wanted.name_space != name_space) return false;
  if (!wanted.name.empty()) return wanted.name == name;
  return resource.name_space == name_space &&
         (clusters.empty() || name == std::ranges::min(clusters));
}

ResourceKeeper::ResourceKeeper(ManagedKind& kind, kube::ApiClient& client, kube::Events& events,
                               client::Connections& connections, client::NameServer& names)
    : kind_(kind), events_(events), connections_(connections), names_(names), client_(client) {}

std::string ResourceKeeper::name_of(const CustomResource& resource) const {
  const std::string field = std::string("/") + kind_.name_field();
  const std::string name = text_at(resource.spec, field.c_str());
  return name.empty() ? resource.name : name;
}

std::string ResourceKeeper::left_behind(const kube::Object& object,
                                        const ClusterView& cluster) const {
  const auto resource = parse_custom_resource(object);
  if (!resource || text_at(resource->spec, "/deletionPolicy") != "Delete") return {};
  const bool is_ambiguous = cluster.clusters.size() > 1 && cluster_of(*resource).name.empty();
  if (!cluster.serves(*resource) || is_ambiguous) return {};
  // Only what it has brought about itself.
  const auto ready = readiness_of(*resource);
  if (!resource->status.contains(kBrokerSets) || (ready && ready->reason == kNameTaken)) return {};
  return name_of(*resource);
}

bool ResourceKeeper::pass(const kube::CopyView& resources, const ClusterView& cluster,
                          Names& doomed, const std::stop_token& stop) {
  if (!resources.complete || resources.no_such_kind) return true;
  settled_ = true;
  const std::vector<Claim> all = claims(resources, cluster);
  for (const Claim& claim : all) doomed.erase(claim.name);
  if (!all.empty() || !doomed.empty()) look(cluster);
  const Claim* holder = nullptr;  // of the name that comes now
  for (const Claim& claim : all) {
    if (stop.stop_requested()) return false;
    if (holder == nullptr || holder->name != claim.name) holder = &claim;
    tell(claim.resource, judge(claim, holder, cluster, stop), stop);
  }
  std::erase_if(doomed, [&](const std::string& name) { return remove(name, cluster); });
  return settled_;
}

// Those of this cluster; of several with the same name at the brokers the oldest one first.
std::vector<ResourceKeeper::Claim> ResourceKeeper::claims(const kube::CopyView& resources,
                                                          const ClusterView& cluster) const {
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

void ResourceKeeper::look(const ClusterView& cluster) {
  sets_ = cluster.sets;
  quotas_.forget();
  for (BrokerSet& set : sets_) {
    if (set.leader.empty()) continue;
    client::Broker leader(connections_, set.leader);
    if (const auto looked = kind_.look(leader, set.name); !looked) {
      set.leader.clear();
      set.problem =
          fmt::format("the leader of {} is unreachable: {}", set.name, looked.error().message);
    }
  }
}

ResourceKeeper::Judgement ResourceKeeper::judge(const Claim& claim, const Claim* holder,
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
  if (cluster.clusters.size() > 1 && text_at(resource.spec, "/cluster").empty()) {
    std::string names;
    for (const std::string& name : cluster.clusters) add(names, name, ", ");
    return no("AmbiguousCluster", Cause::kAmbiguousCluster,
              "this namespace has several clusters: set spec.cluster to one of " + names);
  }
  if (resource.paused || cluster.paused) {
    return conclude(
        Truth::kUnknown, "Paused",
        fmt::format("reconciliation is paused by the annotation gantry.dev/paused of {}",
                    resource.paused ? "this resource" : "GantryCluster " + cluster.name));
  }
  if (holder != &claim) {
    const CustomResource& older = holder->resource;
    const std::string where = older.name_space == resource.name_space ? "" : older.name_space + "/";
    return no(kNameTaken, Cause::kNameTaken,
              fmt::format("{0} {1} belongs to {2} {3}, which is older: delete one of "
                          "the two",
                          kind_.thing(), claim.name, kind_.object().kind, where + older.name));
  }
  if (!cluster.problem.empty()) {
    settled_ = false;
    return no("ClusterUnavailable", Cause::kUnreachable, cluster.problem);
  }
  const auto spec = kind_.complete(resource, claim.name, resource.dry_run || cluster.dry_run);
  if (!spec) {
    if (!may_pass(spec.error())) return no("Refused", Cause::kSpecRefused, spec.error().message);
    settled_ = false;
    return no("Incomplete", Cause::kKubernetesRefuses, spec.error().message);
  }
  return bring_about(claim, *spec, cluster, stop);
}

Finding ResourceKeeper::compare(const BrokerSet& set, const std::string& name, const Json& spec) {
  Finding finding = kind_.compare(set.name, name, spec);
  client::Broker leader(connections_, set.leader);
  if (finding.is != Finding::Is::kSame || quotas_.is_as_specified(leader, set.name, name, spec))
    return finding;
  return {Finding::Is::kDifferent, "another quota"};
}

std::string ResourceKeeper::refuses_placement(const std::string& name, const Json& spec) const {
  const std::string wanted = text_at(spec, "/brokerSet");
  if (wanted.empty()) return {};
  std::string names, others;
  for (const BrokerSet& set : sets_) {
    add(names, set.name, ", ");
    if (set.name != wanted && !set.leader.empty() &&
        kind_.compare(set.name, name, spec).is != Finding::Is::kMissing)
      add(others, set.name, ", ");
  }
  if (std::ranges::count(sets_, wanted, &BrokerSet::name) == 0) {
    return fmt::format("spec.brokerSet is {}; expected one of {}", wanted, names);
  }
  if (others.empty()) return {};
  return fmt::format(
      "{} {} is also on {}: delete it there once its messages are consumed, or remove "
      "spec.brokerSet",
      kind_.thing(), name, others);
}

ResourceKeeper::Judgement ResourceKeeper::bring_about(const Claim& claim, const Json& spec,
                                                      const ClusterView& cluster,
                                                      const std::stop_token& stop) {
  const CustomResource& resource = claim.resource;
  const bool was_ready = readiness_of(resource).value_or(Condition{}).status == Truth::kYes;
  std::string impossible = refuses_placement(claim.name, spec);
  std::string problems, refusals, would, drift, there;
  const std::string only_set = text_at(spec, "/brokerSet");
  std::vector<const BrokerSet*> wanting;
  Json sets = Json::array();
  const auto is_there = [&](const BrokerSet& set) {
    add(there, set.name, ", ");
    sets.push_back(set.name);
  };
  for (const BrokerSet& set : sets_) {
    if (!only_set.empty() && set.name != only_set) continue;
    if (set.leader.empty()) {
      add(problems, set.problem);
      if (was_there(resource, set.name)) sets.push_back(set.name);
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
    if (const auto last = resource.status.find(kLastDrift); last != resource.status.end()) {
      judgement.more[kLastDrift] = *last;
    }
    return judgement;
  };
  if (!impossible.empty())
    return conclude(Truth::kNo, "Refused", numbered(Cause::kSpecRefused, impossible));
  if ((resource.dry_run || cluster.dry_run) && !would.empty()) {
    return conclude(Truth::kUnknown, "DryRun", "would be changed at " + would);
  }
  for (const BrokerSet* set : wanting) {
    client::Broker leader(connections_, set->leader);
    auto done = kind_.put(leader, set->name, claim.name, spec);
    if (done) done = quotas_.put(leader, claim.name, spec);
    if (done) {
      kLog.info("{} {} is as {} {} asks for now broker_set={}", kind_.thing(), claim.name,
                kind_.object().kind, resource.name, set->name);
      is_there(*set);
    } else {
      add(may_pass(done.error()) ? problems : refusals, set->name + ": " + done.error().message);
    }
  }
  judgement.drift = std::move(drift);
  if (!refusals.empty())
    return conclude(Truth::kNo, "BrokerRefuses", numbered(Cause::kSpecRefused, refusals));
  if (!problems.empty()) {
    settled_ = false;
    return conclude(Truth::kNo, "BrokerUnavailable", numbered(Cause::kNoLeader, problems));
  }
  conclude(Truth::kYes, "AsSpecified",
           fmt::format("{} {} is on {}", kind_.thing(), claim.name, there));
  ManagedKind::Besides besides = kind_.look_after(resource, claim.name, sets_, stop);
  judgement.others = std::move(besides.conditions);
  judgement.more.update(besides.more);
  settled_ = settled_ && besides.settled;
  return judgement;
}

// False: not everywhere yet.
bool ResourceKeeper::remove(const std::string& name, const ClusterView& cluster) {
  if (cluster.paused || cluster.dry_run) return false;
  bool done = !cluster.sets.empty();
  for (const BrokerSet& set : sets_) {
    if (set.leader.empty()) {
      done = false;
      continue;
    }
    client::Broker leader(connections_, set.leader);
    if (const auto removed = kind_.remove(leader, name); !removed) {
      kLog.warn("the resource of {} {} was deleted, but deletion on broker set {} failed: {}",
                kind_.thing(), name, set.name, removed.error().message);
      done = false;
    }
  }
  if (done) {
    if (const auto forgotten = kind_.forget(names_, cluster.at_brokers, name); !forgotten) {
      kLog.warn("{} {} is deleted, but still known: {}", kind_.thing(), name,
                forgotten.error().message);
      done = false;
    }
  }
  if (done) kLog.info("{} {} is deleted, as its resource was", kind_.thing(), name);
  settled_ = settled_ && done;
  return done;
}

void ResourceKeeper::tell(const CustomResource& resource, const Judgement& judgement,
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
  std::vector<Condition> conditions = judgement.others;
  conditions.insert(conditions.begin(), judgement.ready);
  const auto status = new_status(resource, conditions, more, now_ms);
  if (!status) return;
  const auto told = kube::Objects(client_, kind, resource.name_space)
                        .apply_status(resource.name, status_patch(kind, resource.name, *status),
                                      kFieldManager, stop);
  if (!told) {
    if (told.error().is_status(404)) return;  // it has been deleted meanwhile
    kLog.warn("the status of {} {} cannot be updated: {}", kind.kind, resource.name,
              told.error().describe());
    settled_ = false;
    return;
  }
  const Condition& ready = judgement.ready;
  if (ready.status == Truth::kUnknown || readiness_of(resource) == ready) return;
  post(ready.status == Truth::kYes ? kube::EventType::kNormal : kube::EventType::kWarning,
       ready.reason, ready.message);
}

}  // namespace gantry::ops

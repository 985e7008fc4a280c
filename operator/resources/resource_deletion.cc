// SPDX-License-Identifier: Apache-2.0
// The part of ResourceReconciler that acts on deleted resources.
#include <algorithm>

#include "base/clock.h"
#include "json/fields.h"
#include "kube/pods.h"
#include "logging/log.h"
#include "operator/resources/resource_reconciler.h"

namespace gantry::ops {
namespace {

constexpr Logger kLog("operator");
// Longer than it takes to grant access to a namespace, or to start an API server.
constexpr std::int64_t kForbiddenForGoodUs = 60'000'000;

}  // namespace

void ResourceReconciler::note_deleted(const kube::Object& object, const ClusterView& cluster,
                                      PendingDeletions& deletions) {
  const auto resource = parse_custom_resource(object);
  if (!resource) return;
  const bool retains = text_at(resource->spec, "/deletionPolicy") != "Delete";
  if (kind_.grants_access()) was_retained_[resource->uid] = retains;
  if (!retains && cluster.serves(*resource) && !cluster.is_ambiguous(*resource) &&
      !resource->paused && !resource->dry_run) {
    deletions.names.insert(name_of(*resource));
    deletions.uids.insert(resource->uid);
  }
}

bool ResourceReconciler::knows_all_sets() const {
  return !sets_.empty() &&
         std::ranges::none_of(sets_, [](const BrokerSet& set) { return set.leader.empty(); });
}

void ResourceReconciler::clean_up(std::span<const Claim> all, const ClusterView& cluster,
                                  PendingDeletions& deletions, const std::stop_token& stop) {
  const auto claims_to = [&](const std::string& name) {
    return std::ranges::equal_range(all, name, {}, &Claim::name);
  };
  std::erase_if(deletions.names, [&](const std::string& name) {
    const Owner* const owner = owners_.find(name);
    if (owner == nullptr || !owner->is_established() || !deletions.uids.contains(owner->uid))
      return knows_all_sets();
    const auto is_successor = [&](const Claim& claim) {
      return claim.resource.name_space == owner->name_space;
    };
    return std::ranges::any_of(claims_to(name), is_successor) || remove(name, cluster);
  });
  if (deletions.names.empty()) deletions.uids.clear();
  settled_ = settled_ && deletions.names.empty();

  for (const auto& [name, owner] : owners_.all()) {
    if (!kind_.grants_access() || owner.is_gone() || deletions.names.contains(name)) continue;
    if (owner.site != cluster.site.name) continue;  // its resource may exist at the other site
    if (std::ranges::any_of(claims_to(name), [&](const Claim& claim) {
          return owner.has_name_of(claim.resource);
        })) {
      forbidden_since_us_.erase(owner.uid);
    } else if (was_retained_.try_emplace(owner.uid, owner.state == Owner::State::kRetain)
                   .first->second) {
      if (owner.state != Owner::State::kRetain) owners_.release(name, Owner::State::kReleased);
    } else if (has_vanished(owner, stop) && disable(name)) {
      kLog.warn("{} {} is disabled, because its resource {}/{} is deleted or inaccessible",
                kind_.thing(), name, owner.name_space, owner.name);
      forbidden_since_us_.erase(owner.uid);
      owners_.release(name, Owner::State::kDisabled);  // an administrator may enable it again
    }
  }
  if (!knows_all_sets()) return;
  was_retained_.clear();
  owners_.limit_unused(
      [&](const std::string& name) { return !claims_to(name).empty() || exists(name); });
}

// Access to a namespace is revoked with its last resource, so a lasting 403 counts as a deletion.
bool ResourceReconciler::has_vanished(const Owner& owner, const std::stop_token& stop) {
  if (!kube::is_object_name(owner.name_space) || !kube::is_object_name(owner.name)) return false;
  const auto resource =
      kube::Objects(client_, kind_.object(), owner.name_space).get(owner.name, stop);
  if (resource || !resource.error().is_status(403)) {
    forbidden_since_us_.erase(owner.uid);
    return resource ? resource->uid != owner.uid : resource.error().is_status(kube::kHttpNotFound);
  }
  settled_ = false;
  const std::int64_t now_us = system_clock().steady_us();
  return now_us - forbidden_since_us_.try_emplace(owner.uid, now_us).first->second >=
         kForbiddenForGoodUs;
}

// A drained set that is added again still has its volumes.
void ResourceReconciler::repeat_missed_deletions() {
  std::map<std::string, std::set<std::string>> missed;
  for (const BrokerSet& set : sets_) {
    if (!set.leader.empty()) missed[set.name] = owners_.missed_by(set.leader);
  }
  // The name has been recreated, so the returning set may have new messages.
  const auto is_in_use = [&](const std::string& name) {
    return std::ranges::any_of(missed, [&](const auto& other) {
      return !other.second.contains(name) &&
             kind_.compare(other.first, name, nlohmann::json::object()).is != Finding::Is::kMissing;
    });
  };
  for (BrokerSet& set : sets_) {
    if (set.leader.empty() || missed[set.name].empty()) continue;
    client::Broker leader(connections_, set.leader);
    Result<void> done;
    for (const std::string& name : missed[set.name]) {
      const bool is_deleted =
          owners_.find(name)->state == Owner::State::kDeleted && !is_in_use(name);
      if (done)
        done = is_deleted ? kind_.remove(leader, name) : kind_.disable(leader, set.name, name);
    }
    if (done) done = kind_.look(leader, set.name);
    if (done) continue;
    settled_ = false;
    set.leader.clear();  // so that its records stay as they are
    set.problem = "deletions cannot be repeated on " + set.name + ": " + done.error().message;
  }
}

bool ResourceReconciler::disable(const std::string& name) {
  bool done = knows_all_sets();
  for (const BrokerSet& set : sets_) {
    if (set.leader.empty()) continue;
    client::Broker leader(connections_, set.leader);
    if (const auto disabled = kind_.disable(leader, set.name, name); !disabled) {
      kLog.warn("disabling {} {} on broker set {} failed: {}", kind_.thing(), name, set.name,
                disabled.error().message);
      done = false;
    }
  }
  settled_ = settled_ && done;
  return done;
}

// Returns true once the name is deleted on all broker sets.
bool ResourceReconciler::remove(const std::string& name, const ClusterView& cluster) {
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
      kLog.warn("{} {} was deleted from the brokers, but not from the NameServers: {}",
                kind_.thing(), name, forgotten.error().message);
      done = false;
    }
  }
  if (done) owners_.release(name, Owner::State::kDeleted);
  if (done) kLog.info("{} {} was deleted because its resource was deleted", kind_.thing(), name);
  settled_ = settled_ && done;
  return done;
}

}  // namespace gantry::ops

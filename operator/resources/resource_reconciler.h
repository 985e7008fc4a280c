// SPDX-License-Identifier: Apache-2.0
// Brings what brokers have to what the resources of one kind ask for, in passes: each one compares
// everything anew, remembers nothing of the one before, and tells each resource how it stands.
//
// The resource wins over changes by hand. It changes and deletes only what it owns, according to
// OwnerRecords. Deleting a resource keeps the topic or group, unless the operator saw the deletion
// of a resource with the deletionPolicy Delete. There are no finalizers, so Gantry never blocks the
// deletion of a namespace. If a deletion was not seen, topics and groups stay, and users are
// disabled.
#pragma once

#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "client/connections.h"
#include "kube/api_client.h"
#include "kube/events.h"
#include "kube/object_copy.h"
#include "kube/objects.h"
#include "operator/common/broker_sets.h"
#include "operator/common/custom_resource.h"
#include "operator/common/managed_kind.h"
#include "operator/resources/owner_records.h"
#include "operator/resources/resource_quotas.h"

namespace gantry::ops {

// What a pass knows of the cluster.
struct ClusterView {
  std::string name{};  // of its GantryCluster
  std::string name_space{};
  std::string at_brokers{};             // its name there
  std::vector<std::string> clusters{};  // all GantryClusters in this namespace
  std::vector<BrokerSet> sets{};
  std::string problem{};  // nothing is known of the sets
  bool paused = false;
  bool dry_run = false;
  std::string transfers{};  // KIND/NAME=NAMESPACE, separated by commas or blanks

  // Whether the resource is this cluster's to serve. Where it names none of several clusters, the
  // first of them reports that.
  bool serves(const CustomResource& resource) const;
  // It names none of several clusters, and none of them has served it.
  bool is_ambiguous(const CustomResource& resource) const;
  // The namespace to which KIND/NAME is transferred. Empty: there is none.
  std::string transferee(const std::string& subject) const;
};

using Names = std::set<std::string, std::less<>>;

// Of resources that were deleted with the deletionPolicy Delete, until the brokers have followed.
struct PendingDeletions {
  Names names, uids;
};

class ResourceReconciler {
 public:
  // Everything given outlives the keeper, which belongs to the thread of `client`.
  ResourceReconciler(ManagedKind& kind, kube::ApiClient& client, kube::Events& events,
                     client::Connections& connections, client::NameServer& names);

  void note_deleted(const kube::Object& object, const ClusterView& cluster,
                    PendingDeletions& deletions);

  // Takes out of `deletions` what is gone, has a resource again, or was not owned.
  // False: another pass soon may do what this one could not.
  bool pass(const kube::CopyView& resources, const ClusterView& cluster,
            PendingDeletions& deletions, const std::stop_token& stop);

 private:
  struct Claim {
    std::string name;  // at the brokers
    CustomResource resource;
  };
  struct Judgement {
    Condition ready;
    std::vector<Condition> others{};
    nlohmann::json more = nlohmann::json::object();  // of the status
    std::string drift{};                             // what somebody has changed by hand
  };
  std::string name_of(const CustomResource& resource) const;
  std::vector<Claim> claims(const kube::CopyView& resources, const ClusterView& cluster) const;
  void look(const ClusterView& cluster);
  Result<void> write_owners();
  // Of the claims to one name, the one that may manage it. Null: none is of the right namespace.
  const Claim* holder_among(std::span<const Claim> rivals, const ClusterView& cluster) const;
  std::string why_taken(const Claim& claim, const Claim* holder, const ClusterView& cluster) const;
  bool is_owner(const Claim& claim) const;
  Judgement judge(const Claim& claim, const Claim* holder, const ClusterView& cluster,
                  const std::stop_token& stop);
  Result<void> put(const Claim& claim, const BrokerSet& set, const nlohmann::json& spec);
  bool exists(const std::string& name) const;
  Finding compare(const BrokerSet& set, const std::string& name, const nlohmann::json& spec);
  // Why it cannot be on spec.brokerSet alone; empty: it can, or the spec names none.
  std::string refuses_placement(const std::string& name, const nlohmann::json& spec) const;
  Judgement bring_about(const Claim& claim, const nlohmann::json& spec, const ClusterView& cluster,
                        const std::stop_token& stop);
  // `all` is sorted by name.
  void clean_up(std::span<const Claim> all, const ClusterView& cluster, PendingDeletions& deletions,
                const std::stop_token& stop);
  bool has_vanished(const Owner& owner, const std::stop_token& stop);
  bool disable(const std::string& name);  // false: not everywhere yet
  void repeat_missed_deletions();
  bool knows_all_sets() const;
  bool remove(const std::string& name, const ClusterView& cluster);
  void tell(const CustomResource& resource, const Judgement& judgement,
            const std::stop_token& stop);

  ManagedKind& kind_;
  ResourceQuotas quotas_{kind_.name_field()};
  OwnerRecords owners_{kind_.name_field()};
  std::map<std::string, bool> was_retained_;  // by the uid of a resource whose deletion was seen
  std::map<std::string, std::int64_t> forbidden_since_us_;  // by the uid of an owner
  kube::Events& events_;
  client::Connections& connections_;
  client::NameServer& names_;
  kube::ApiClient& client_;
  std::vector<BrokerSet> sets_;          // with what was found out by looking at them
  std::vector<BrokerSet> checked_sets_;  // when all last had the same records of owners
  std::int64_t old_definition_until_ms_ = 0;
  bool settled_ = true;
};

}  // namespace gantry::ops

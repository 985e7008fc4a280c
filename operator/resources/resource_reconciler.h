// SPDX-License-Identifier: Apache-2.0
// Makes the brokers match the custom resources of one kind. Each pass compares everything again and
// updates the status of each resource.
//
// A resource overrides manual changes, but changes and deletes only what it owns according to
// OwnerRecords. Deleting a resource keeps the topic or group, unless the operator saw the deletion
// of a resource with the deletionPolicy Delete. There are no finalizers, so Gantry never blocks the
// deletion of a namespace. After a missed deletion, topics and groups stay, and users are disabled.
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

// The state of the cluster at the start of a pass.
struct ClusterView {
  std::string name{};  // of its GantryCluster
  std::string name_space{};
  std::string at_brokers{};             // the cluster name that the brokers use
  std::vector<std::string> clusters{};  // all GantryClusters in this namespace
  std::vector<BrokerSet> sets{};
  std::string problem{};  // why `sets` is unknown; empty if it is known
  bool paused = false;
  bool dry_run = false;
  std::string transfers{};  // KIND/NAME=NAMESPACE, separated by commas or blanks

  // Returns true if this cluster is responsible for the resource. An ambiguous resource belongs to
  // the first cluster, which reports the ambiguity.
  bool serves(const CustomResource& resource) const;
  // Returns true if the resource names none of several clusters, and none has served it yet.
  bool is_ambiguous(const CustomResource& resource) const;
  // Returns the namespace to which KIND/NAME is transferred, or an empty string.
  std::string transferee(const std::string& subject) const;
};

using Names = std::set<std::string, std::less<>>;

// Resources deleted with the deletionPolicy Delete, whose deletion on the brokers is pending.
struct PendingDeletions {
  Names names, uids;
};

class ResourceReconciler {
 public:
  // All arguments must outlive the reconciler, which belongs to the thread of `client`.
  ResourceReconciler(ManagedKind& kind, kube::ApiClient& client, kube::Events& events,
                     client::Connections& connections, client::NameServer& names);

  void note_deleted(const kube::Object& object, const ClusterView& cluster,
                    PendingDeletions& deletions);

  // Drops the `deletions` that are complete, have a resource again, or were not owned. Returns
  // false if work remains and the pass should be repeated soon.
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
    nlohmann::json more = nlohmann::json::object();  // additional status fields
    std::string drift{};                             // the manual changes that were found
  };
  std::string name_of(const CustomResource& resource) const;
  std::vector<Claim> claims(const kube::CopyView& resources, const ClusterView& cluster) const;
  void look(const ClusterView& cluster);
  Result<void> write_owners();
  // Picks the claim that may manage a name. Returns null if none is in the right namespace.
  const Claim* holder_among(std::span<const Claim> rivals, const ClusterView& cluster) const;
  std::string why_taken(const Claim& claim, const Claim* holder, const ClusterView& cluster) const;
  bool is_owner(const Claim& claim) const;
  Judgement judge(const Claim& claim, const Claim* holder, const ClusterView& cluster,
                  const std::stop_token& stop);
  Result<void> put(const Claim& claim, const BrokerSet& set, const nlohmann::json& spec);
  bool exists(const std::string& name) const;
  Finding compare(const BrokerSet& set, const std::string& name, const nlohmann::json& spec);
  // Explains why spec.brokerSet cannot be honored. Returns an empty string if it can, or is unset.
  std::string refuses_placement(const std::string& name, const nlohmann::json& spec) const;
  Judgement bring_about(const Claim& claim, const nlohmann::json& spec, const ClusterView& cluster,
                        const std::stop_token& stop);
  // `all` is sorted by name.
  void clean_up(std::span<const Claim> all, const ClusterView& cluster, PendingDeletions& deletions,
                const std::stop_token& stop);
  bool has_vanished(const Owner& owner, const std::stop_token& stop);
  bool disable(const std::string& name);  // returns true once all broker sets have done so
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
  std::vector<BrokerSet> sets_;          // look() clears the leaders that are unreachable
  std::vector<BrokerSet> checked_sets_;  // the sets when their owner records last agreed
  std::int64_t old_definition_until_ms_ = 0;
  bool settled_ = true;
};

}  // namespace gantry::ops

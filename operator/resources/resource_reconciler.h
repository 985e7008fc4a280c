// SPDX-License-Identifier: Apache-2.0
// Makes the brokers match the custom resources of one kind, and updates each resource's status. It
// touches only the topics, groups and users that a resource owns (see OwnerRecords). Manual changes
// to those are reverted.
//
// Deleting a resource with the deletionPolicy Delete also deletes what it owns. There are no
// finalizers, because they could block the deletion of a namespace. The operator can therefore miss
// a deletion. Topics and groups then stay, and users are disabled.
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
#include "operator/common/site_view.h"
#include "operator/resources/owner_records.h"
#include "operator/resources/resource_quotas.h"

namespace gantry::ops {

// The state of a GantryCluster at the start of one round of reconciliation.
struct ClusterView {
  std::string name{};  // the name of the GantryCluster resource
  std::string name_space{};
  std::string at_brokers{};             // the cluster name that the brokers use
  std::vector<std::string> clusters{};  // all GantryClusters in this namespace
  std::vector<BrokerSet> sets{};
  std::string problem{};  // why `sets` is unknown; empty if it is known
  bool paused = false;
  bool dry_run = false;
  // The annotation gantry.dev/transfer, which passes the right to manage a topic, group or user to
  // another Kubernetes namespace. Entries are KIND/NAME=NAMESPACE, separated by commas or spaces.
  std::string transfers{};
  SiteView site{};  // if the site is not active, `sets` is empty

  // Whether this cluster handles the resource. A resource that fits several clusters goes to the
  // alphabetically first, so that this error is reported only once.
  bool serves(const CustomResource& resource) const;
  // Returns true if the namespace has several clusters, spec.cluster is unset, and status.cluster
  // does not name an existing cluster.
  bool is_ambiguous(const CustomResource& resource) const;
  // Returns the namespace to which a topic, group or user (KIND/NAME) is transferred; empty if
  // none.
  std::string transferee(const std::string& subject) const;
};

// Resources deleted with the deletionPolicy Delete, whose deletion on the brokers is pending.
struct PendingDeletions {
  Names names, uids;
};

class ResourceReconciler {
 public:
  // All arguments must outlive the reconciler. Use the reconciler only on the thread of `client`.
  ResourceReconciler(ManagedKind& kind, kube::ApiClient& client, kube::Events& events,
                     client::Connections& connections, client::NameServer& names);

  void note_deleted(const kube::Object& object, const ClusterView& cluster,
                    PendingDeletions& deletions);

  Claimed claimed(const kube::CopyView& resources, const ClusterView& cluster) const;

  // Reconciles all resources once, and carries out `deletions` on the brokers. Removes the finished
  // and obsolete entries from `deletions`. Returns false if the call should be repeated soon.
  bool pass(const kube::CopyView& resources, const ClusterView& cluster,
            PendingDeletions& deletions, const std::stop_token& stop);

 private:
  struct Claim {
    std::string name;  // the name of the topic, group or user on the brokers
    CustomResource resource;
  };
  struct Judgement {
    Condition ready;
    std::vector<Condition> others{};
    nlohmann::json more = nlohmann::json::object();  // additional status fields
    // Describes changes made on the brokers after the spec was applied, such as manual edits.
    std::string drift{};
    std::string warning{};
  };
  std::string name_of(const CustomResource& resource) const;
  std::vector<Claim> claims(const kube::CopyView& resources, const ClusterView& cluster) const;
  // Reports in each resource's status that this site's operator is inactive.
  void stand_by(std::span<const Claim> all, const SiteView& site, const std::stop_token& stop);
  // Keeps the password of a user that the other site's operator has managed so far.
  Result<void> inherit(const Claim& claim, const ClusterView& cluster);
  void look(const ClusterView& cluster);
  Result<void> write_owners();
  // `rivals` are resources that name the same topic, group or user. Returns the one that gets to
  // manage it. Only resources in the Kubernetes namespace of its recorded owner, if any, or in a
  // namespace to which it was transferred are eligible. Returns null if none is.
  const Claim* holder_among(std::span<const Claim> rivals, const ClusterView& cluster) const;
  std::string why_taken(const Claim& claim, const Claim* holder, const ClusterView& cluster) const;
  bool is_owner(const Claim& claim) const;
  Judgement judge(const Claim& claim, const Claim* holder, const ClusterView& cluster,
                  const std::stop_token& stop);
  Result<void> put(const Claim& claim, const BrokerSet& set, const nlohmann::json& spec);
  bool exists(const std::string& name) const;
  Finding compare(const BrokerSet& set, const std::string& name, const nlohmann::json& spec);
  Judgement bring_about(const Claim& claim, const nlohmann::json& spec, const ClusterView& cluster,
                        const std::stop_token& stop);
  // `all` is sorted by name.
  void clean_up(std::span<const Claim> all, const ClusterView& cluster, PendingDeletions& deletions,
                const std::stop_token& stop);
  bool has_vanished(const Owner& owner, const std::stop_token& stop);
  // Disables the user. Returns true once the user is disabled on all broker sets.
  bool disable(const std::string& name);
  void repeat_missed_deletions();
  bool knows_all_sets() const;
  bool remove(const std::string& name, const ClusterView& cluster);
  void tell(const CustomResource& resource, const Judgement& judgement,
            const std::stop_token& stop);

  ManagedKind& kind_;
  ResourceQuotas quotas_{kind_.name_field()};
  OwnerRecords owners_{kind_.name_field()};
  // Whether each deleted GantryUser (by uid) had the deletionPolicy Retain. Such users stay enabled
  // on the brokers.
  std::map<std::string, bool> was_retained_;
  // Maps a resource's uid to the time when reading the resource began to fail with HTTP 403. If
  // that lasts long enough, the resource counts as deleted.
  std::map<std::string, std::int64_t> forbidden_since_us_;
  kube::Events& events_;
  client::Connections& connections_;
  client::NameServer& names_;
  kube::ApiClient& client_;
  // A copy of ClusterView::sets, in which `leader` is empty if that leader is unreachable.
  std::vector<BrokerSet> sets_;
  // The broker sets that already know which resource owns each topic, group or user. A set that is
  // missing here is new, and has yet to be told.
  std::vector<BrokerSet> checked_sets_;
  bool settled_ = true;
};

}  // namespace gantry::ops

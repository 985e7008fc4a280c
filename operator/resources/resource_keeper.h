// SPDX-License-Identifier: Apache-2.0
// Brings what brokers have to what the resources of one kind ask for, in passes: each one compares
// everything anew, remembers nothing of the one before, and tells each resource how it stands.
//
// The resource wins over changes by hand. The oldest of several that name the same thing wins over
// the others. Deleting a resource keeps the topic or group, unless the operator saw the deletion of
// a resource with the deletionPolicy Delete. There are no finalizers, so Gantry never blocks the
// deletion of a namespace; topics and groups whose resources were deleted while no operator ran
// stay.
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
#include "operator/broker_sets/broker_sets.h"
#include "operator/resources/custom_resource.h"
#include "operator/resources/managed_kind.h"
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

  // Whether the resource is this cluster's to serve. Where it names none of several clusters, the
  // first of them reports that.
  bool serves(const CustomResource& resource) const;
};

using Names = std::set<std::string, std::less<>>;

class ResourceKeeper {
 public:
  // Everything given outlives the keeper, which belongs to the thread of `client`.
  ResourceKeeper(ManagedKind& kind, kube::ApiClient& client, kube::Events& events,
                 client::Connections& connections, client::NameServer& names);

  // Of a resource that has been deleted: what is to be deleted with it; empty: nothing.
  std::string left_behind(const kube::Object& object, const ClusterView& cluster) const;

  // `doomed`: what is still to be deleted; what is gone, or has a resource again, is taken out.
  // False: another pass soon may do what this one could not.
  bool pass(const kube::CopyView& resources, const ClusterView& cluster, Names& doomed,
            const std::stop_token& stop);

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
  Judgement judge(const Claim& claim, const Claim* holder, const ClusterView& cluster,
                  const std::stop_token& stop);
  Finding compare(const BrokerSet& set, const std::string& name, const nlohmann::json& spec);
  // Why it cannot be on spec.brokerSet alone; empty: it can, or the spec names none.
  std::string refuses_placement(const std::string& name, const nlohmann::json& spec) const;
  Judgement bring_about(const Claim& claim, const nlohmann::json& spec, const ClusterView& cluster,
                        const std::stop_token& stop);
  bool remove(const std::string& name, const ClusterView& cluster);
  void tell(const CustomResource& resource, const Judgement& judgement,
            const std::stop_token& stop);

  ManagedKind& kind_;
  ResourceQuotas quotas_{kind_.name_field()};
  kube::Events& events_;
  client::Connections& connections_;
  client::NameServer& names_;
  kube::ApiClient& client_;
  std::vector<BrokerSet> sets_;  // with what was found out by looking at them
  bool settled_ = true;
};

}  // namespace gantry::ops

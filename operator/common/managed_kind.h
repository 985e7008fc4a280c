// SPDX-License-Identifier: Apache-2.0
// The operations that differ between the entities stored on brokers: topics, consumer groups and
// users. ResourceReconciler holds the logic that they share.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/broker.h"
#include "client/name_server.h"
#include "kube/objects.h"
#include "operator/common/broker_sets.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

using Names = std::set<std::string, std::less<>>;

// The topics, groups or users that have a resource, by name.
struct ClaimedName {
  bool is_left_alone = false;  // the resource is paused, or only a dry run
};
using Claimed = std::map<std::string, ClaimedName, std::less<>>;

// The result of comparing a broker set with a resource's spec.
struct Finding {
  enum class Is : std::uint8_t {
    kSame,
    kMissing,
    kDifferent,   // `text` lists the differences
    kImpossible,  // `text` explains why the spec cannot be applied, and what to do
  };
  Is is = Is::kSame;
  std::string text{};
};

class ManagedKind {
 public:
  // The status of the objects that are managed besides a resource, such as a KEDA ScaledObject.
  struct Besides {
    std::vector<Condition> conditions{};
    nlohmann::json more = nlohmann::json::object();
    bool settled = true;       // if false, the resource is reconciled again soon
    std::string unfinished{};  // what a move between broker sets waits for
  };
  // The broker sets to which a resource applies.
  struct Scope {
    Names sets{};           // the spec is applied to these now
    Names listed{};         // the sets to list in status.brokerSets
    bool is_new = true;     // whether put() may create it on a set that lacks it
    std::string refusal{};  // why the spec cannot be met
    std::string problem{};  // why the sets cannot be chosen now
    std::string moves{};    // for a dry run: the moves that look_after() would start
    std::string warning{};  // posted as an Event when the spec is applied
    nlohmann::json more = nlohmann::json::object();  // additional status fields
  };

  virtual ~ManagedKind() = default;

  virtual const kube::ObjectKind& object() const = 0;
  virtual std::string thing() const = 0;  // the noun for this kind in messages, such as "topic"
  // Returns the spec field that holds the name of the topic, group or user. If a resource omits the
  // field, its own name is used.
  virtual const char* name_field() const = 0;

  // Returns the resource's spec, completed with data from other Kubernetes objects. An error keeps
  // the resource from becoming ready.
  virtual Result<nlohmann::json> complete(const CustomResource& resource,
                                          const std::string& /*name*/, bool /*dry_run*/) {
    return Result<nlohmann::json>(std::in_place, resource.spec);
  }

  // Called before complete() if the resource takes over from one at the other site.
  virtual Result<void> inherit(const CustomResource& /*resource*/, const std::string& /*name*/) {
    return {};
  }

  // `is_established` is true if the resource has already created or adopted it on all of its sets.
  virtual Scope scope(const CustomResource& /*resource*/, const std::string& /*name*/,
                      const std::vector<BrokerSet>& sets, bool /*is_established*/) {
    Scope all;
    for (const BrokerSet& set : sets) all.sets.insert(set.name);
    all.listed = all.sets;
    return all;
  }

  // Reads the broker set's topics, groups or users, and caches them for compare() and put().
  virtual Result<void> look(client::Broker& leader, const std::string& set) = 0;
  virtual Finding compare(const std::string& set, const std::string& name,
                          const nlohmann::json& spec) const = 0;
  // Creates or updates the topic, group or user.
  virtual Result<void> put(client::Broker& leader, const std::string& set, const std::string& name,
                           const nlohmann::json& spec) = 0;
  // Deletes the topic, group or user with its data. Also succeeds if it does not exist.
  virtual Result<void> remove(client::Broker& leader, const std::string& name) = 0;
  // True for users. If a user's resource disappears, the reconciler calls disable().
  virtual bool grants_access() const { return false; }
  // Also succeeds if the user does not exist.
  virtual Result<void> disable(client::Broker& /*leader*/, const std::string& /*set*/,
                               const std::string& /*name*/) {
    return {};
  }
  // Removes `name` from the NameServers, after all broker sets have deleted it.
  virtual Result<void> forget(client::NameServer& names, const std::string& cluster,
                              const std::string& name) = 0;
  // Reconciles what else belongs to the resource, such as a KEDA ScaledObject or a move. It is
  // called once every broker set of the scope matches the spec or, with outlasts_outages(), every
  // set that has a leader.
  virtual Besides look_after(const CustomResource& /*resource*/, const std::string& /*name*/,
                             const std::vector<BrokerSet>& /*sets*/,
                             const std::stop_token& /*stop*/) {
    return {};
  }
  virtual bool outlasts_outages() const { return false; }
};

}  // namespace gantry::ops

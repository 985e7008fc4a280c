// SPDX-License-Identifier: Apache-2.0
// A kind of resource that stands for something that brokers have: what topics, consumer groups and
// users do differently. ResourceReconciler (resource_reconciler.h) does the rest for all.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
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

// How one broker set stands to a resource.
struct Finding {
  enum class Is : std::uint8_t {
    kSame,
    kMissing,
    kDifferent,   // `text`: in what
    kImpossible,  // `text`: why it cannot become what the resource asks for, and what to do
  };
  Is is = Is::kSame;
  std::string text{};
};

class ManagedKind {
 public:
  // What else the status says: of things that belong to the resource, but not to the brokers.
  struct Besides {
    std::vector<Condition> conditions{};
    nlohmann::json more = nlohmann::json::object();
    bool settled = true;  // false: look after it again soon
  };

  virtual ~ManagedKind() = default;

  virtual const kube::ObjectKind& object() const = 0;
  virtual std::string thing() const = 0;  // "topic"
  // Field of the spec with its name at the brokers; without it they share the name of the resource.
  virtual const char* name_field() const = 0;

  // The spec that compare() and put() get: that of the resource, with what Kubernetes keeps
  // elsewhere for it. An error keeps the resource from becoming ready.
  virtual Result<nlohmann::json> complete(const CustomResource& resource,
                                          const std::string& /*name*/, bool /*dry_run*/) {
    return Result<nlohmann::json>(std::in_place, resource.spec);
  }

  // Reads what that set has; the calls below are about that.
  virtual Result<void> look(client::Broker& leader, const std::string& set) = 0;
  virtual Finding compare(const std::string& set, const std::string& name,
                          const nlohmann::json& spec) const = 0;
  // Makes or changes it.
  virtual Result<void> put(client::Broker& leader, const std::string& set, const std::string& name,
                           const nlohmann::json& spec) = 0;
  // With its data. Also succeeds when it is not there.
  virtual Result<void> remove(client::Broker& leader, const std::string& name) = 0;
  // Whether one whose resource has vanished must not stay in use. disable() is then called for it,
  // and also succeeds when it is not there.
  virtual bool grants_access() const { return false; }
  virtual Result<void> disable(client::Broker& /*leader*/, const std::string& /*set*/,
                               const std::string& /*name*/) {
    return {};
  }
  // After it has been removed from all broker sets of that cluster.
  virtual Result<void> forget(client::NameServer& names, const std::string& cluster,
                              const std::string& name) = 0;
  // When every broker set has it.
  virtual Besides look_after(const CustomResource& /*resource*/, const std::string& /*name*/,
                             const std::vector<BrokerSet>& /*sets*/,
                             const std::stop_token& /*stop*/) {
    return {};
  }
};

}  // namespace gantry::ops

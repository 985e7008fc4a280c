// SPDX-License-Identifier: Apache-2.0
// Carries out each GantrySwitchover once. A resource names the era that it starts from, and every
// change of roles begins a new era. A resource that is created again therefore changes nothing.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <stop_token>
#include <string>

#include "client/connections.h"
#include "config/operator_config.h"
#include "kube/events.h"
#include "kube/object_copy.h"
#include "operator/resources/resource_reconciler.h"

namespace gantry::ops {

const kube::ObjectKind& switchover_kind();

class SwitchoverReconciler {
 public:
  // All arguments must outlive the reconciler. Use it only on the thread of `client`.
  SwitchoverReconciler(const config::OperatorConfig& config, kube::ApiClient& client,
                       kube::Events& events, client::Connections& connections,
                       const std::string& name_space);

  // Takes one step for each resource. Returns false if the call should be repeated soon.
  bool pass(const kube::CopyView& resources, const ClusterView& cluster,
            const std::stop_token& stop);

 private:
  struct Step {
    std::string phase, message;
    nlohmann::json sets{};  // status.brokerSets; null leaves it unchanged
  };

  Step next_step(const CustomResource& resource, const ClusterView& cluster);
  // Returns nullopt if the resource is meant for this site in its present era.
  std::optional<Step> screen(const CustomResource& resource, const ClusterView& cluster) const;
  client::SiteChange change_for(const CustomResource& resource);
  void publish(const CustomResource& resource, const Step& step, const std::stop_token& stop);

  const config::OperatorConfig& config_;
  kube::Events& events_;
  client::Connections& connections_;
  kube::Objects switchovers_;
};

}  // namespace gantry::ops

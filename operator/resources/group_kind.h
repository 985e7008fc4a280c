// SPDX-License-Identifier: Apache-2.0
// GantryConsumerGroup: a consumer group on every broker set.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "operator/autoscaling/group_scaling.h"
#include "operator/common/managed_kind.h"
#include "protocol/subscription_group_config.h"

namespace gantry::ops {

// Returns `known` with the spec applied. Settings that a spec cannot express are kept, and omitted
// fields get the defaults of the CustomResourceDefinition.
protocol::SubscriptionGroupConfig wanted_group(const protocol::SubscriptionGroupConfig* known,
                                               const std::string& name, const nlohmann::json& spec);

Finding compare_group(const protocol::SubscriptionGroupConfig* known,
                      const protocol::SubscriptionGroupConfig& wanted);

class GroupKind final : public ManagedKind {
 public:
  explicit GroupKind(GroupScaling scaling) : scaling_(std::move(scaling)) {}

  const kube::ObjectKind& object() const override;
  std::string thing() const override { return "consumer group"; }
  const char* name_field() const override { return "group"; }
  Result<void> look(client::Broker& leader, const std::string& set) override;
  Finding compare(const std::string& set, const std::string& name,
                  const nlohmann::json& spec) const override;
  Result<void> put(client::Broker& leader, const std::string& set, const std::string& name,
                   const nlohmann::json& spec) override;
  Result<void> remove(client::Broker& leader, const std::string& name) override;
  Result<void> forget(client::NameServer& names, const std::string& cluster,
                      const std::string& name) override;
  Besides look_after(const CustomResource& resource, const std::string& name,
                     const std::vector<BrokerSet>& sets, const std::stop_token& stop) override {
    return scaling_.look_after(resource, name, sets, stop);
  }
  bool outlasts_outages() const override { return true; }

 private:
  const protocol::SubscriptionGroupConfig* find(const std::string& set,
                                                const std::string& name) const;

  GroupScaling scaling_;
  using Groups = std::map<std::string, protocol::SubscriptionGroupConfig, std::less<>>;
  std::map<std::string, Groups, std::less<>> known_;  // by broker set
};

}  // namespace gantry::ops

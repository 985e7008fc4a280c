// SPDX-License-Identifier: Apache-2.0
// GantryTopic: a topic on the broker sets that TopicPlacement chooses.
#pragma once

#include <map>
#include <string>

#include "operator/common/managed_kind.h"
#include "operator/resources/topic_placement.h"
#include "protocol/topic_config.h"

namespace gantry::ops {

// Builds the topic from the spec. Omitted fields get the defaults of the CustomResourceDefinition.
protocol::TopicConfig wanted_topic(const std::string& name, const nlohmann::json& spec);

// `known` is null if the topic is missing. Ignores its placement, and the permission that implies.
Finding compare_topic(const protocol::TopicConfig* known, protocol::TopicConfig wanted);

class TopicKind final : public ManagedKind {
 public:
  // `placement` must outlive this, and must have read the sets before each pass.
  explicit TopicKind(TopicPlacement& placement) : placement_(placement) {}

  const kube::ObjectKind& object() const override;
  std::string thing() const override { return "topic"; }
  const char* name_field() const override { return "topic"; }
  Scope scope(const CustomResource& resource, const std::string& name,
              const std::vector<BrokerSet>& sets, bool is_established) override;
  Result<void> look(client::Broker& leader, const std::string& set) override;
  Finding compare(const std::string& set, const std::string& name,
                  const nlohmann::json& spec) const override;
  Result<void> put(client::Broker& leader, const std::string& set, const std::string& name,
                   const nlohmann::json& spec) override;
  Result<void> remove(client::Broker& leader, const std::string& name) override;
  Result<void> forget(client::NameServer& names, const std::string& cluster,
                      const std::string& name) override;
  Besides look_after(const CustomResource& resource, const std::string& name,
                     const std::vector<BrokerSet>& /*sets*/,
                     const std::stop_token& /*stop*/) override {
    return placement_.move(resource, name);
  }

 private:
  const protocol::TopicConfig* find(const std::string& set, const std::string& name) const;

  TopicPlacement& placement_;
  using Topics = std::map<std::string, protocol::TopicConfig, std::less<>>;
  std::map<std::string, Topics, std::less<>> known_;  // by broker set
};

}  // namespace gantry::ops

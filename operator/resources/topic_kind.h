// SPDX-License-Identifier: Apache-2.0
// GantryTopic: a topic on every broker set.
#pragma once

#include <map>
#include <string>

#include "operator/common/managed_kind.h"
#include "protocol/topic_config.h"

namespace gantry::ops {

// What the spec asks for; fields that it lacks have the defaults of the CustomResourceDefinition.
protocol::TopicConfig wanted_topic(const std::string& name, const nlohmann::json& spec);

// `known`: null without such a topic.
Finding compare_topic(const protocol::TopicConfig* known, const protocol::TopicConfig& wanted);

// What changes of the attributes, as the protocol takes it: "+key=value,-key". Some can be set only
// once, so those that stay are left out.
std::string attribute_changes(const protocol::TopicConfig* known,
                              const protocol::TopicConfig& wanted);

class TopicKind final : public ManagedKind {
 public:
  const kube::ObjectKind& object() const override;
  std::string thing() const override { return "topic"; }
  const char* name_field() const override { return "topic"; }
  Result<void> look(client::Broker& leader, const std::string& set) override;
  Finding compare(const std::string& set, const std::string& name,
                  const nlohmann::json& spec) const override;
  Result<void> put(client::Broker& leader, const std::string& set, const std::string& name,
                   const nlohmann::json& spec) override;
  Result<void> remove(client::Broker& leader, const std::string& name) override;
  Result<void> forget(client::NameServer& names, const std::string& cluster,
                      const std::string& name) override;

 private:
  const protocol::TopicConfig* find(const std::string& set, const std::string& name) const;

  using Topics = std::map<std::string, protocol::TopicConfig, std::less<>>;
  std::map<std::string, Topics, std::less<>> known_;  // by broker set
};

}  // namespace gantry::ops

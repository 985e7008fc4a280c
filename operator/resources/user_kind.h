// SPDX-License-Identifier: Apache-2.0
// GantryUser: a user with its rules on every broker set. Its password is in the Secret
// NAME-gantry-user, which is created if missing. The resource cannot choose that name, so nobody
// can make the operator read other Secrets.
#pragma once

#include <map>
#include <string>

#include "access/policy.h"
#include "kube/api_client.h"
#include "operator/common/managed_kind.h"

namespace gantry::ops {

class UserKind final : public ManagedKind {
 public:
  // `secured` is true if the cluster has access control.
  UserKind(kube::ApiClient& client, bool secured) : client_(client), secured_(secured) {}

  const kube::ObjectKind& object() const override;
  std::string thing() const override { return "user"; }
  const char* name_field() const override { return "user"; }
  Result<nlohmann::json> complete(const CustomResource& resource, const std::string& name,
                                  bool dry_run) override;
  Result<void> inherit(const CustomResource& resource, const std::string& name) override;
  Result<void> look(client::Broker& leader, const std::string& set) override;
  Finding compare(const std::string& set, const std::string& name,
                  const nlohmann::json& spec) const override;
  Result<void> put(client::Broker& leader, const std::string& set, const std::string& name,
                   const nlohmann::json& spec) override;
  Result<void> remove(client::Broker& leader, const std::string& name) override;
  bool grants_access() const override { return secured_; }
  Result<void> disable(client::Broker& leader, const std::string& set,
                       const std::string& name) override;
  Result<void> forget(client::NameServer& /*names*/, const std::string& /*cluster*/,
                      const std::string& /*name*/) override {
    return {};  // NameServers know nothing of these users
  }
  Besides look_after(const CustomResource& resource, const std::string& name,
                     const std::vector<BrokerSet>& sets, const std::stop_token& stop) override;

 private:
  // A missing Secret is created with `password`.
  Result<std::string> password_of(const CustomResource& resource, const std::string& name,
                                  const std::string& password, bool dry_run);
  const access::User* find(const std::string& set, const std::string& name) const;

  kube::ApiClient& client_;
  const bool secured_;
  std::map<std::string, std::map<std::string, access::User>> known_;  // by broker set and name
};

}  // namespace gantry::ops

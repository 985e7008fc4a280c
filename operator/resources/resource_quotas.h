// SPDX-License-Identifier: Apache-2.0
// The field spec.quota of topics, consumer groups and users. A resource without it leaves its quota
// alone, and brokers are not asked about quotas for it.
#pragma once

#include <map>
#include <string>

#include "operator/common/managed_kind.h"
#include "protocol/quota.h"

namespace gantry::ops {

class ResourceQuotas {
 public:
  // `kind` is "user", "topic" or "group".
  explicit ResourceQuotas(std::string kind) : kind_(std::move(kind)) {}

  void forget() { known_.clear(); }  // call before each pass
  // Also returns false if the broker set's quotas cannot be read.
  bool is_as_specified(client::Broker& leader, const std::string& set, const std::string& name,
                       const nlohmann::json& spec);
  Result<void> put(client::Broker& leader, const std::string& name,
                   const nlohmann::json& spec) const;

 private:
  protocol::QuotaSpec wanted(const std::string& name, const nlohmann::json& quota) const;

  const std::string kind_;
  std::map<std::string, Result<protocol::QuotaList>> known_;  // by broker set
};

}  // namespace gantry::ops

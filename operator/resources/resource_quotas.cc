// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/resource_quotas.h"

#include "json/fields.h"

namespace gantry::ops {

protocol::QuotaSpec ResourceQuotas::wanted(const std::string& name,
                                           const nlohmann::json& quota) const {
  protocol::QuotaSpec spec{kind_, name, {}};
  for (const protocol::QuotaLimitInfo& limit : protocol::kQuotaLimits) {
    const std::string pointer = '/' + std::string(limit.name);
    if (const auto value = number_at(quota, pointer.c_str()))
      spec.limits.emplace(limit.name, *value);
  }
  return spec;
}

bool ResourceQuotas::is_as_specified(client::Broker& leader, const std::string& set,
                                     const std::string& name, const nlohmann::json& spec) {
  if (!spec.contains("quota")) return true;
  if (!known_.contains(set)) known_.emplace(set, leader.quotas());
  const Result<protocol::QuotaList>& list = known_.at(set);
  if (!list) return false;
  const protocol::QuotaSpec quota = wanted(name, spec["quota"]);
  const protocol::QuotaSpec* const known = list->find(kind_, name);
  return known == nullptr ? quota.limits.empty() : *known == quota;
}

Result<void> ResourceQuotas::put(client::Broker& leader, const std::string& name,
                                 const nlohmann::json& spec) const {
  return spec.contains("quota") ? leader.set_quota(wanted(name, spec["quota"])) : Result<void>();
}

}  // namespace gantry::ops

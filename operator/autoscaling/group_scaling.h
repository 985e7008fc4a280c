// SPDX-License-Identifier: Apache-2.0
// Lets KEDA scale the consumers of a group with its load: the ScaledObject, the status, and offsets
// from which a group begins that has never consumed, so that the message that starts its first
// consumer is not behind it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <tuple>
#include <vector>

#include "base/clock.h"
#include "client/connections.h"
#include "kube/api_client.h"
#include "kube/objects.h"
#include "operator/autoscaling/lag_cache.h"
#include "operator/autoscaling/scaling_spec.h"
#include "operator/common/broker_sets.h"
#include "operator/common/custom_resource.h"
#include "operator/common/managed_kind.h"

namespace gantry::ops {

class GroupScaling {
 public:
  // Same thread as `client`, which outlives it as `connections` and `lags` do.
  GroupScaling(kube::ApiClient& client, client::Connections& connections, ScalerAccess scaler,
               const LagCache& lags, const Clock& clock = system_clock());

  ManagedKind::Besides look_after(const CustomResource& resource, const std::string& group,
                                  const std::vector<BrokerSet>& sets, const std::stop_token& stop);

 private:
  // Errors: not everywhere yet.
  Result<void> store_starts(const std::string& group, const ScalingSpec& scaling,
                            const std::vector<BrokerSet>& sets, bool first);
  Result<void> store_start(client::Broker& leader, const std::string& group,
                           const protocol::MessageQueue& queue, bool latest);
  nlohmann::json figures_for_status(const CustomResource& resource,
                                    const std::optional<LagEntry>& entry);
  kube::ApiResult<kube::Object> give_ca(const CustomResource& resource,
                                        const std::stop_token& stop);
  Condition ask_keda(const CustomResource& resource, const ScalingSpec& scaling, bool has_lag,
                     const std::stop_token& stop);
  // Empty if KEDA and its HorizontalPodAutoscaler report that they scale.
  std::optional<Condition> find_obstacle(const nlohmann::json& scaled, bool has_lag,
                                         const std::stop_token& stop);

  kube::ApiClient& client_;
  client::Connections& connections_;
  const ScalerAccess scaler_;
  const LagCache& lags_;
  const Clock& clock_;
  // The resources whose status has got new figures in the current period, by uid.
  std::set<std::string> refreshed_;
  std::int64_t period_end_us_ = 0;
  // By the uid of a ScaledObject: since when its group has had lag and no replicas.
  std::map<std::string, std::int64_t> starved_since_us_;
  // Queues that have a start already, by group, broker set and topic.
  std::map<std::tuple<std::string, std::string, std::string>, std::int32_t> started_;
};

}  // namespace gantry::ops

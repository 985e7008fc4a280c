// SPDX-License-Identifier: Apache-2.0
// Lets KEDA scale a group's consumers with its load. Maintains the ScaledObject and the status.
// Also stores start offsets for a group that has never consumed, so that its first consumer does
// not skip the message that triggered the scale-up.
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
  // Use only on the thread of `client`. `client`, `connections` and `lags` must outlive this.
  GroupScaling(kube::ApiClient& client, client::Connections& connections, ScalerAccess scaler,
               const LagCache& lags, const Clock& clock = system_clock());

  ManagedKind::Besides look_after(const CustomResource& resource, const std::string& group,
                                  const std::vector<BrokerSet>& sets, const std::stop_token& stop);

 private:
  // Stores the group's start offsets. Fails if some could not be stored yet.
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
  // Returns nullopt if KEDA and its HorizontalPodAutoscaler report that scaling works.
  std::optional<Condition> find_obstacle(const nlohmann::json& scaled, bool has_lag,
                                         const std::stop_token& stop);

  kube::ApiClient& client_;
  client::Connections& connections_;
  const ScalerAccess scaler_;
  const LagCache& lags_;
  const Clock& clock_;
  // The uids of the resources whose status figures were updated in the current period.
  std::set<std::string> refreshed_;
  std::int64_t period_end_us_ = 0;
  // By the uid of a ScaledObject: since when its group has had lag and no replicas.
  std::map<std::string, std::int64_t> starved_since_us_;
  // The number of queues that already have a start offset, by group, broker set and topic.
  std::map<std::tuple<std::string, std::string, std::string>, std::int32_t> started_;
};

}  // namespace gantry::ops

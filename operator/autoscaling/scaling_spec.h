// SPDX-License-Identifier: Apache-2.0
// How the consumers of a group scale with its lag: `spec.scaling` of a GantryConsumerGroup, and the
// ScaledObject that asks KEDA for it. Plain values.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "operator/common/custom_resource.h"

namespace gantry::ops {

inline constexpr const char* kScaledObjectGroup = "keda.sh/v1alpha1";
// Of the trigger's metadata: the GantryConsumerGroup that it is about.
inline constexpr const char* kGroupMetadata = "consumerGroup";

struct ScalingSpec {
  std::vector<std::string> topics{};
  bool from_latest = false;  // where a group begins that has never consumed
  std::string target_api_version = "apps/v1";
  std::string target_kind = "Deployment";
  std::string target{};
  std::int64_t lag_per_replica = 1000;
  std::int64_t replicas_min = 0;
  std::int64_t replicas_max = 1;
  std::int64_t idle_s = 300;  // without any lag, before the last consumer goes
};

// Of a spec; nothing: the group does not scale.
std::optional<ScalingSpec> scaling_of(const nlohmann::json& spec);

// How KEDA reaches the operator.
struct ScalerAccess {
  std::string address{};  // host:port
  bool encrypted = false;
  std::string ca_secret{};  // with the ca.crt to check its certificate with; may be empty
};

// Both have the resource's name, and end with it.
nlohmann::json scaled_object(const CustomResource& resource, const ScalingSpec& scaling,
                             const ScalerAccess& scaler);
nlohmann::json trigger_authentication(const CustomResource& resource, const ScalerAccess& scaler);

}  // namespace gantry::ops

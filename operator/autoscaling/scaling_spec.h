// SPDX-License-Identifier: Apache-2.0
// How the consumers of a group scale with its load: `spec.scaling` of a GantryConsumerGroup, and
// the ScaledObject that asks KEDA for it. Plain values.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "operator/common/custom_resource.h"

namespace gantry::ops {

inline constexpr const char* kScaledObjectGroup = "keda.sh/v1alpha1";
// Keys of the trigger's metadata: the GantryConsumerGroup, and its target per replica.
inline constexpr const char* kGroupMetadata = "consumerGroup";
inline constexpr const char* kTargetMetadata = "lagPerReplica";

struct ScalingSpec {
  std::vector<std::string> topics{};
  bool from_latest = false;  // the start position of a group that has never consumed
  std::string target_api_version = "apps/v1";
  std::string target_kind = "Deployment";
  std::string target{};
  std::int64_t lag_per_replica = 1000;
  std::optional<double> rate_per_replica{};  // messages per second; replaces lag_per_replica's rule
  std::int64_t wait_max_s = 60;
  std::int64_t replicas_min = 0;
  std::int64_t replicas_max = 1;
  std::int64_t idle_s = 300;  // time without lag or deliveries before scaling to zero
};

// Parses spec.scaling. Returns nullopt if the group is not autoscaled.
std::optional<ScalingSpec> scaling_of(const nlohmann::json& spec);

// The resource's name, with its namespace if that is not the cluster's.
std::string scaling_key(const CustomResource& resource);

// How KEDA reaches the operator.
struct ScalerAccess {
  std::string address{};  // host:port
  bool encrypted = false;
  std::string ca_secret{};  // holds the ca.crt that verifies the scaler; may be empty
  std::string ca_file{};    // where that Secret's ca.crt is mounted
};

// Both objects have the resource's name, and are deleted with it.
nlohmann::json scaled_object(const CustomResource& resource, const ScalingSpec& scaling,
                             const ScalerAccess& scaler);
// With `ca_config_map`, KEDA reads the CA from there instead of the Secret.
nlohmann::json trigger_authentication(const CustomResource& resource, const ScalerAccess& scaler,
                                      const std::string& ca_config_map = {});
// KEDA looks for the CA in the resource's namespace. Each CA gets a ConfigMap with another name, so
// the operator needs no permission to read or change ConfigMaps.
nlohmann::json ca_config_map(const CustomResource& resource, const std::string& ca);

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/scaling_spec.h"

#include <fmt/core.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "json/fields.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

Json owned_by(const CustomResource& resource) {
  return {{"name", resource.name},
          {"ownerReferences", Json::array({{{"apiVersion", kApiVersion},
                                            {"kind", "GantryConsumerGroup"},
                                            {"name", resource.name},
                                            {"uid", resource.uid},
                                            {"controller", true}}})}};
}

}  // namespace

std::optional<ScalingSpec> scaling_of(const Json& spec) {
  const auto found = spec.find("scaling");
  if (found == spec.end() || !found->is_object()) return std::nullopt;
  const Json& given = *found;
  ScalingSpec scaling;
  if (const auto topics = given.find("topics"); topics != given.end() && topics->is_array()) {
    for (const Json& topic : *topics) {
      if (topic.is_string()) scaling.topics.push_back(topic.get<std::string>());
    }
  }
  scaling.from_latest = text_at(given, "/startFrom") == "latest";
  const auto text = [&](const char* pointer, std::string& value) {
    if (std::string at = text_at(given, pointer); !at.empty()) value = std::move(at);
  };
  text("/target/apiVersion", scaling.target_api_version);
  text("/target/kind", scaling.target_kind);
  text("/target/name", scaling.target);
  // A stored resource can predate the bounds of its CRD. One number beyond 32 bits would keep KEDA
  // from reading any ScaledObject, and Kubernetes computes with thousandths of the target.
  const auto number = [&](const char* pointer, std::int64_t& value, std::int64_t least,
                          std::int64_t most = INT32_MAX) {
    value = std::clamp(number_at(given, pointer).value_or(value), least, most);
  };
  number("/lagPerReplica", scaling.lag_per_replica, 1, 1'000'000'000'000);
  number("/minReplicas", scaling.replicas_min, 0);
  number("/maxReplicas", scaling.replicas_max, 1);
  number("/idleSeconds", scaling.idle_s, 0);
  number("/maxWaitSeconds", scaling.wait_max_s, 1);
  if (const Json& rate = value_at(given, "/ratePerReplica"); rate.is_number() && rate > 0)
    scaling.rate_per_replica = rate.get<double>();
  return scaling;
}

std::string scaling_key(const CustomResource& resource) {
  const bool is_foreign = cluster_of(resource).name_space != resource.name_space;
  return is_foreign ? resource.name_space + "/" + resource.name : resource.name;
}

Json scaled_object(const CustomResource& resource, const ScalingSpec& scaling,
                   const ScalerAccess& scaler) {
  Json trigger{{"type", "external-push"},
               {"name", "lag"},
               {"metricType", "AverageValue"},
               {"metadata",
                {{"scalerAddress", scaler.address},
                 {kGroupMetadata, scaling_key(resource)},
                 {kTargetMetadata, std::to_string(scaling.lag_per_replica)}}}};
  // This is the default. But if `behavior` is omitted, a group that becomes active returns to its
  // highest replica count of the last five minutes.
  const Json behavior{{"scaleUp", {{"stabilizationWindowSeconds", 0}}}};
  if (scaler.encrypted) trigger["metadata"]["enableTLS"] = "true";
  if (!scaler.ca_secret.empty()) trigger["authenticationRef"] = {{"name", resource.name}};
  return {{"apiVersion", kScaledObjectGroup},
          {"kind", "ScaledObject"},
          {"metadata", owned_by(resource)},
          {"spec",
           {{"scaleTargetRef",
             {{"apiVersion", scaling.target_api_version},
              {"kind", scaling.target_kind},
              {"name", scaling.target}}},
            {"minReplicaCount", scaling.replicas_min},
            {"maxReplicaCount", scaling.replicas_max},
            {"cooldownPeriod", scaling.idle_s},
            // KEDA notes activity only when it polls, and counts the idle time from then.
            {"pollingInterval", std::clamp<std::int64_t>(scaling.idle_s / 3, 1, 30)},
            {"advanced", {{"horizontalPodAutoscalerConfig", {{"behavior", behavior}}}}},
            {"triggers", Json::array({std::move(trigger)})}}}};
}

Json trigger_authentication(const CustomResource& resource, const ScalerAccess& scaler,
                            const std::string& ca_config_map) {
  const bool is_secret = ca_config_map.empty();
  const Json source{{"parameter", "caCert"},
                    {"name", is_secret ? scaler.ca_secret : ca_config_map},
                    {"key", "ca.crt"}};
  return {
      {"apiVersion", kScaledObjectGroup},
      {"kind", "TriggerAuthentication"},
      {"metadata", owned_by(resource)},
      {"spec", {{is_secret ? "secretTargetRef" : "configMapTargetRef", Json::array({source})}}}};
}

Json ca_config_map(const CustomResource& resource, const std::string& ca) {
  Json metadata = owned_by(resource);
  metadata["name"] =
      fmt::format("gantry-scaler-ca-{:016x}", std::hash<std::string>()(resource.uid + ca));
  return {{"apiVersion", "v1"},
          {"kind", "ConfigMap"},
          {"metadata", metadata},
          {"immutable", true},
          {"data", {{"ca.crt", ca}}}};
}

}  // namespace gantry::ops

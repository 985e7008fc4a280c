// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/group_scaling.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/broker.h"
#include "errors/cause.h"
#include "json/fields.h"
#include "json/parse.h"
#include "kube/pods.h"
#include "kube/service_account.h"
#include "logging/log.h"
#include "operator/autoscaling/group_lag.h"
#include "protocol/topic_placement.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;

constexpr const char* kScaledObject = "scaledObject";  // status field: the ScaledObject's name
constexpr const char* kStarted = "started";            // status field: start offsets are stored
constexpr const char* kKedaRefuses = "KedaRefuses";
constexpr const char* kKedaPaused = "KedaPaused";
constexpr const char* kWaitingForKeda = "WaitingForKeda";
constexpr const char* kAutoscalerFails = "AutoscalerFails";
constexpr const char* kNoStartOffsets = "NoStartOffsets";
constexpr const char* kLagUnknown = "LagUnknown";
constexpr const char* kSetMissing = "SetMissing";
constexpr std::int64_t kStarvedMaxUs = 60'000'000;  // KEDA polls every 30 s
// Each status change triggers another pass, so the figures are updated only once per period.
constexpr std::int64_t kFiguresPeriodUs = 30'000'000;
constexpr const char* kObservedRate = "observedRatePerReplica";
constexpr std::array kFigures{"lag", "arrivalsPerSecond", "wantedReplicas", "limitedBy",
                              kObservedRate};

// Rounds to a whole number from 100 on, and otherwise to three significant digits.
Json rounded(double rate) {
  const double value = std::stod(fmt::format("{:.3g}", rate));
  return rate >= 100 || value == std::floor(value) ? Json(std::llround(rate)) : Json(value);
}

Condition scaling_condition(Truth status, std::string reason, std::string message) {
  return {.type = "Scaling",
          .status = status,
          .reason = std::move(reason),
          .message = std::move(message)};
}

Condition not_scaling(std::string reason, Cause cause, std::string message) {
  return scaling_condition(Truth::kNo, std::move(reason), numbered(cause, std::move(message)));
}

bool belongs_to(const Json& object, const std::string& uid) {
  const Json::json_pointer owners("/metadata/ownerReferences");
  if (!object.contains(owners) || !object[owners].is_array()) return false;
  for (const Json& owner : object[owners]) {
    if (text_at(owner, "/uid") == uid) return true;
  }
  return false;
}

// Null if the object has no condition of that type.
Json status_condition(const Json& object, std::string_view type) {
  const Json::json_pointer conditions("/status/conditions");
  if (!object.contains(conditions) || !object[conditions].is_array()) return {};
  for (const Json& condition : object[conditions]) {
    if (text_at(condition, "/type") == type) return condition;
  }
  return {};
}

// Whether an object with the resource's name exists and does not belong to the resource.
bool is_taken(kube::Objects& objects, const CustomResource& resource, const std::stop_token& stop) {
  const auto there = objects.get(resource.name, stop);
  return there && !belongs_to(parse_json(there->json), resource.uid);
}

Condition name_taken(const char* kind, const std::string& name) {
  return not_scaling(
      "NameTaken", Cause::kNameTaken,
      fmt::format("{} {} already exists and is not owned by this resource: delete it", kind, name));
}

kube::Objects scaled_objects(kube::ApiClient& client, const CustomResource& resource) {
  return {client, {kScaledObjectGroup, "ScaledObject", "scaledobjects"}, resource.name_space};
}

kube::Objects trigger_authentications(kube::ApiClient& client, const CustomResource& resource) {
  return {client,
          {kScaledObjectGroup, "TriggerAuthentication", "triggerauthentications"},
          resource.name_space};
}

}  // namespace

GroupScaling::GroupScaling(kube::ApiClient& client, client::Connections& connections,
                           ScalerAccess scaler, const LagCache& lags, const Clock& clock)
    : client_(client),
      connections_(connections),
      scaler_(std::move(scaler)),
      lags_(lags),
      clock_(clock) {}

ManagedKind::Besides GroupScaling::look_after(const CustomResource& resource,
                                              const std::string& group,
                                              const std::vector<BrokerSet>& sets,
                                              const std::stop_token& stop) {
  ManagedKind::Besides besides;
  const auto scaling = scaling_of(resource.spec);
  if (!scaling) {
    if (!resource.status.contains(kScaledObject)) return besides;
    const auto removed = scaled_objects(client_, resource).remove(resource.name, stop);
    besides.settled = removed || removed.error().is_status(kube::kHttpNotFound);
    if (!besides.settled) besides.more[kScaledObject] = resource.name;
    return besides;
  }
  const auto entry = lags_.find(scaling_key(resource));
  if (entry && entry->figures.broadcasts) {
    besides.conditions = {not_scaling(
        "Broadcasts", Cause::kCannotScale,
        fmt::format("{} consumes in BROADCASTING mode: each member gets every message and keeps "
                    "its own offsets, so there is no consumer lag to scale by",
                    group))};
    return besides;
  }
  const bool first = !flag_at(resource.status, "/started").value_or(false);
  const auto stored = store_starts(group, *scaling, sets, first);
  const auto no_starts = [&] {
    return not_scaling(kNoStartOffsets, Cause::kCannotScale, stored.error().message);
  };
  if (!stored && first) return {.conditions = {no_starts()}, .settled = false};
  besides.more = figures_for_status(resource, entry);
  besides.more.update({{kStarted, true}, {kScaledObject, resource.name}});
  Condition scales = ask_keda(resource, *scaling, entry && entry->figures.lag > 0, stop);
  // KEDA and the autoscaler report a failing scaler as their own failure.
  const bool may_scale = scales.status == Truth::kYes || scales.reason == kKedaRefuses ||
                         scales.reason == kAutoscalerFails;
  if (may_scale && entry && !entry->problem.empty()) {
    scales = not_scaling(kLagUnknown, Cause::kCannotScale, entry->problem);
  } else if (scales.status == Truth::kYes && !stored) {
    scales = no_starts();
  } else if (scales.status == Truth::kYes && entry && !entry->figures.missing.empty()) {
    scales.reason = kSetMissing;
    scales.message += ", but removes none for now: " + entry->figures.missing;
  }
  // KEDA's objects are not watched, so these transient states are polled.
  constexpr std::array<std::string_view, 5> kPassing{kKedaRefuses, kWaitingForKeda,
                                                     kAutoscalerFails, kLagUnknown, kSetMissing};
  besides.settled = entry && stored && std::ranges::count(kPassing, scales.reason) == 0;
  besides.conditions = {std::move(scales)};
  return besides;
}

Json GroupScaling::figures_for_status(const CustomResource& resource,
                                      const std::optional<LagEntry>& entry) {
  if (const std::int64_t now_us = clock_.steady_us(); now_us >= period_end_us_) {
    period_end_us_ = now_us + kFiguresPeriodUs;
    refreshed_.clear();
  }
  const bool is_known = entry && entry->problem.empty();
  const bool is_current = is_known && !refreshed_.insert(resource.uid).second;
  Json figures = Json::object();
  for (const char* field : kFigures) {
    // Keep the observed rate, which may have been measured before this operator started.
    if (resource.status.contains(field) && (is_current || std::string_view(field) == kObservedRate))
      figures[field] = resource.status[field];
  }
  if (!is_known || figures.contains("lag")) return figures;
  figures["lag"] = entry->figures.lag;
  figures["wantedReplicas"] = entry->wanted.replicas;
  figures["arrivalsPerSecond"] = rounded(entry->figures.arrivals);
  if (entry->figures.observed_rate) figures[kObservedRate] = rounded(*entry->figures.observed_rate);
  if (entry->wanted.limited_by != ReplicaLimit::kNone)
    figures["limitedBy"] = to_string(entry->wanted.limited_by);
  return figures;
}

// Queues that are added later start at their first message, regardless of `startFrom`.
Result<void> GroupScaling::store_starts(const std::string& group, const ScalingSpec& scaling,
                                        const std::vector<BrokerSet>& sets, bool first) {
  std::set<std::string> missing(scaling.topics.begin(), scaling.topics.end());
  for (const BrokerSet& set : sets) {
    if (set.leader.empty()) {
      if (first) return make_error(ErrorCode::kUnavailable, set.problem);
      missing.clear();  // this set may have the missing topics
      continue;
    }
    client::Broker leader(connections_, set.leader);
    for (const std::string& topic : scaling.topics) {
      const auto config = leader.topic_config(topic);
      if (!config && config.error().code == ErrorCode::kNotFound) continue;
      missing.erase(topic);
      if (!config) {
        return make_error(config.error().code, fmt::format("topic {} on {}: {}", topic, set.name,
                                                           config.error().message));
      }
      // Such a group never reads the queues, so offsets in them would look like a growing lag.
      const auto lites = GANTRY_TRY(consumes_lites(leader, group, *config));
      if (lites) continue;
      const bool is_retired = placement_of(*config) == protocol::Placement::kRetired;
      std::int32_t& known = started_[{group, set.name, topic}];
      if (known > 0) {
        // A topic that was deleted and recreated has lost its start offsets.
        const auto still = leader.consumer_offset(group, {topic, set.name, 0});
        if (still && !*still) known = 0;
      }
      for (; known < config->read_queue_nums; ++known) {
        const protocol::MessageQueue queue{topic, set.name, known};
        GANTRY_TRY(store_start(leader, group, queue, is_retired || (first && scaling.from_latest)));
      }
    }
  }
  if (missing.empty() || sets.empty()) return {};
  return make_error(ErrorCode::kNotFound,
                    fmt::format("no broker set has topic {}", *missing.begin()));
}

Result<void> GroupScaling::store_start(client::Broker& leader, const std::string& group,
                                       const protocol::MessageQueue& queue, bool latest) {
  const auto offset = GANTRY_TRY(leader.consumer_offset(group, queue));
  if (offset) return {};
  const auto start = GANTRY_TRY(latest ? leader.max_offset(queue) : leader.min_offset(queue));
  return leader.set_offset(group, queue, start);
}

kube::ApiResult<kube::Object> GroupScaling::give_ca(const CustomResource& resource,
                                                    const std::stop_token& stop) {
  std::string config_map;
  if (scaling_key(resource) != resource.name) {
    // As a fallback, KEDA reads the scaler's CA Secret, which the user may have copied there.
    const auto use_secret = [&](const std::string& why) {
      static RateLimit limit(600'000);
      Logger("operator")
          .warn(limit, "copy ca.crt of Secret {} to namespace {}, because the operator cannot: {}",
                scaler_.ca_secret, resource.name_space, why);
    };
    if (const auto ca = kube::read_small_file(scaler_.ca_file); !ca) {
      use_secret(ca.error().message);
    } else {
      const Json wanted = ca_config_map(resource, *ca);
      auto made =
          kube::Objects(client_, {.kind = "ConfigMap", .plural = "configmaps"}, resource.name_space)
              .create(wanted.dump(-1, ' ', false, Json::error_handler_t::replace), stop);
      if (made || made.error().is_status(409)) {
        config_map = text_at(wanted, "/metadata/name");
      } else if (made.error().is_status(403)) {
        use_secret(made.error().describe());  // the user's own Role may lack this permission
      } else {
        return made;
      }
    }
  }
  return trigger_authentications(client_, resource)
      .apply(resource.name, trigger_authentication(resource, scaler_, config_map).dump(),
             kFieldManager, stop);
}

Condition GroupScaling::ask_keda(const CustomResource& resource, const ScalingSpec& scaling,
                                 bool has_lag, const std::stop_token& stop) {
  kube::Objects scaled = scaled_objects(client_, resource);
  kube::Objects authentications = trigger_authentications(client_, resource);
  if (is_taken(scaled, resource, stop)) return name_taken("ScaledObject", resource.name);
  if (!scaler_.ca_secret.empty() && is_taken(authentications, resource, stop)) {
    return name_taken("TriggerAuthentication", resource.name);
  }
  auto applied =
      scaler_.ca_secret.empty() ? kube::ApiResult<kube::Object>() : give_ca(resource, stop);
  if (applied) {
    applied = scaled.apply(resource.name, scaled_object(resource, scaling, scaler_).dump(),
                           kFieldManager, stop);
  }
  if (!applied) {
    if (applied.error().is_status(kube::kHttpNotFound)) {
      return not_scaling("NoKeda", Cause::kNoKeda,
                         "this cluster has no ScaledObject (keda.sh): install KEDA, e.g. with "
                         "its Helm chart");
    }
    return not_scaling("ScaledObjectRefused", Cause::kCannotScale, applied.error().describe());
  }
  if (auto obstacle = find_obstacle(parse_json(applied->json), has_lag, stop))
    return *std::move(obstacle);
  return scaling_condition(
      Truth::kYes, "ScaledByKeda",
      fmt::format("KEDA keeps {} to {} replicas of {} {}", scaling.replicas_min,
                  scaling.replicas_max, scaling.target_kind, scaling.target));
}

std::optional<Condition> GroupScaling::find_obstacle(const Json& scaled, bool has_lag,
                                                     const std::stop_token& stop) {
  const auto blocked = [](const char* reason, std::string message) {
    return not_scaling(reason, Cause::kCannotScale, std::move(message));
  };
  const Json ready = status_condition(scaled, "Ready");
  if (text_at(ready, "/status") == "False")
    return blocked(kKedaRefuses, text_at(ready, "/message"));
  if (text_at(status_condition(scaled, "Paused"), "/status") == "True") {
    return blocked(kKedaPaused, "an autoscaling.keda.sh annotation pauses the ScaledObject");
  }
  const std::string name = text_at(scaled, "/status/hpaName");
  if (text_at(ready, "/status") != "True" || !kube::is_object_name(name)) {
    return blocked(kWaitingForKeda,
                   "KEDA has not accepted the ScaledObject: check that its operator is running");
  }
  const auto autoscaler =
      kube::Objects(client_,
                    {"autoscaling/v2", "HorizontalPodAutoscaler", "horizontalpodautoscalers"},
                    text_at(scaled, "/metadata/namespace"))
          .get(name, stop);
  if (!autoscaler) return blocked(kAutoscalerFails, autoscaler.error().describe());
  const Json state = parse_json(autoscaler->json);
  for (const char* type : {"AbleToScale", "ScalingActive"}) {
    const Json condition = status_condition(state, type);
    // At zero replicas the autoscaler is disabled, and KEDA starts the first consumer itself.
    if (text_at(condition, "/status") == "False" &&
        text_at(condition, "/reason") != "ScalingDisabled") {
      return blocked(kAutoscalerFails, text_at(condition, "/message"));
    }
  }
  // If KEDA stops working at zero replicas, none of its conditions changes.
  const std::string uid = text_at(scaled, "/metadata/uid");
  if (text_at(status_condition(state, "ScalingActive"), "/reason") != "ScalingDisabled" ||
      !has_lag) {
    starved_since_us_.erase(uid);
    return std::nullopt;
  }
  const std::int64_t now_us = clock_.steady_us();
  if (now_us - starved_since_us_.try_emplace(uid, now_us).first->second < kStarvedMaxUs)
    return std::nullopt;
  return blocked(
      kWaitingForKeda,
      "the group has had lag for a minute, but KEDA has started no consumer: check that its "
      "operator is running and reaches the scaler");
}

}  // namespace gantry::ops

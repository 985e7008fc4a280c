// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/release_plan.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "json/fields.h"

namespace gantry::ops {
namespace {

using Json = nlohmann::json;
using Pointer = Json::json_pointer;

// Kept from the installed release while the spec does not set them.
constexpr std::array kSticky{"/image/registry", "/image/tag", "/image/pullSecrets",
                             "/broker/requireSpread"};
// Another value would rename the members or their claims, or is immutable in a StatefulSet.
constexpr std::array kFixed{"/nameOverride",
                            "/fullnameOverride",
                            "/clusterDomain",
                            "/broker/namePrefix",
                            "/broker/persistence/accessModes",
                            "/broker/persistence/annotations"};

std::string field_name(std::string pointer) {
  std::ranges::replace(pointer, '/', '.');
  return "spec" + pointer;
}

std::unexpected<Error> refuse(std::string message) {
  return make_error(ErrorCode::kInvalidArgument, std::move(message));
}

const Json& effective(const Json& values, const Release& release, const char* pointer) {
  return values.contains(Pointer(pointer)) ? value_at(values, pointer)
                                           : value_at(value_at(release.chart, "/values"), pointer);
}

void find_missing(const Json& given, const Json& spec, const Json& defaults,
                  const std::string& path, std::string& missing) {
  for (const auto& [key, value] : given.items()) {
    const auto member = [&key](const Json& object) {
      return object.is_object() ? object.value(key, Json()) : Json();
    };
    if (value.is_object()) {
      find_missing(value, member(spec), member(defaults), path + "." + key, missing);
    } else if (!(spec.is_object() && spec.contains(key)) && value != member(defaults)) {
      missing += (missing.empty() ? "" : ", ") + path + "." + key;
    }
  }
}

// A value that the spec omits would change the cluster by accident.
Result<void> check_adoption(const Release& release, const Json& spec) {
  Json given = release.values;
  if (given["image"].is_object()) given["image"].erase("tag");  // adoption upgrades the cluster
  if (given["image"].is_null()) given.erase("image");
  given.erase("managedUpgrade");  // left by earlier management of this release
  std::string missing;
  find_missing(given, spec, value_at(release.chart, "/values"), "spec", missing);
  if (missing.empty()) return {};
  return refuse("the release has values that the spec lacks: " + missing +
                ". Copy them from `helm get values`");
}

Result<void> check_changes(const Release& release, const Json& values) {
  for (const char* pointer : kFixed) {
    const Json& before = effective(release.values, release, pointer);
    if (effective(values, release, pointer) == before) continue;
    return refuse(fmt::format("{} cannot change in an installed cluster: set it back to {}",
                              field_name(pointer), before.dump()));
  }
  const auto restores = [](const Json& given) {
    return !text_at(given, "/restore/s3/url").empty() ||
           !text_at(given, "/restore/volume/claim").empty() ||
           given.value(Json::json_pointer("/restore/tier"), Json()) == true;
  };
  if (restores(values) && !restores(release.values))
    return refuse(
        "spec.restore applies only to a new cluster without volumes: remove it, or create a "
        "GantryCluster with another name");
  return {};
}

// The step is compared separately, because `auto` may have chosen it.
bool same_apart_from_step(Json one, Json other) {
  set_step(one, SecurityStep::kOff);
  set_step(other, SecurityStep::kOff);
  return one == other;
}

// Gives a field the value that the installed release has.
void keep_installed(Json& values, const Release& installed, const char* pointer) {
  const Json& kept = effective(installed.values, installed, pointer);
  if (effective(values, installed, pointer) != kept) values[Pointer(pointer)] = kept;
}

bool same_apart_from_replicas(Json one, Json other) {
  one["broker"]["replicas"] = other["broker"]["replicas"] = 0;
  return same_apart_from_step(std::move(one), std::move(other));
}

// Reinstalls with the retained sets, members and volumes, which can change only once installed.
void return_as_it_was(const PlanInput& input, Json& values) {
  for (const char* pointer : {"/broker/replicas", "/broker/persistence/enabled",
                              "/broker/persistence/size", "/broker/persistence/storageClass"}) {
    keep_installed(values, *input.installed, pointer);
  }
  if (input.settled_replicas > input.installed->replicas())
    values["broker"]["replicas"] = *input.settled_replicas;
  if (number_at(values, "/broker/sets").value_or(1) == input.retained_sets) return;
  values["broker"]["sets"] = input.retained_sets;
  values["broker"].erase("dropSets");
}

// A member can join only a set that has the same member secret, and no pod restarts while one is
// joining. Removing a member needs a leader.
void order_replicas(const PlanInput& input, ReleasePlan& plan) {
  const Release& installed = *input.installed;
  const std::int64_t now = installed.replicas(), settled = *input.settled_replicas;
  const std::int64_t wanted =
      number_at(effective(plan.values, installed, "/broker/replicas"), "").value_or(now);
  constexpr const char* kSecret = "/broker/memberSecret/enabled";
  if (now > settled && flag_at(installed.values, kSecret) == false &&
      flag_at(plan.values, kSecret) != false) {
    keep_installed(plan.values, installed, kSecret);
    plan.postponed = field_name(kSecret);
  }
  const std::int64_t ready = input.rollout.ready_members;
  // Manually removed members are not ready. The chart rejects the change until their pods are gone.
  const bool is_manual = std::ranges::any_of(
      std::array{"/sidecar/enabled", "/sidecar/manageMembers", "/broker/drain/enabled"},
      [&](const char* pointer) { return flag_at(plan.values, pointer) == false; });
  // The pods of members that have not joined yet may never start.
  const auto may_shrink_to = [&](std::int64_t count) {
    return ready >= std::min(count, settled) && (count >= settled || is_manual || ready > now / 2);
  };
  const bool may_grow =
      wanted == settled ||
      (input.rollout.are_brokers_current && !plan.upgrade.holds_sets && !plan.changes &&
       plan.security.empty() && same_apart_from_replicas(plan.values, installed.values));
  if (wanted == now || (wanted < now ? may_shrink_to(wanted) : may_grow)) return;
  if (wanted < settled && settled < now && may_shrink_to(settled)) {
    plan.values["broker"]["replicas"] = settled;
  } else if (same_apart_from_replicas(plan.values, installed.values) && !plan.changes) {
    plan.values = installed.values;
  } else {
    plan.values["broker"]["replicas"] = now;
  }
  plan.postponed = "spec.broker.replicas";
}

Result<void> add_upgrade(const PlanInput& input, ReleasePlan& plan) {
  plan.upgrade = GANTRY_TRY(plan_upgrade(
      {.spec = input.resource.spec,
       .values = plan.values,
       .installed = *input.installed,
       .rollout = input.retained_sets > 0 ? nullptr : &input.rollout,
       .has_run = input.settled_replicas.has_value() || input.installed->managed_by().empty(),
       .seen = input.upgrade}));
  if (!plan.upgrade.value.is_null()) plan.values["managedUpgrade"] = plan.upgrade.value;
  return {};
}

}  // namespace

std::string release_name_of(const CustomResource& resource) {
  const std::string adopted = text_at(resource.spec, "/adoptRelease");
  return adopted.empty() ? resource.name : adopted;
}

Result<ReleasePlan> plan_release(const PlanInput& input) {
  const Release* const installed = input.installed;
  const bool is_managed = installed != nullptr && !installed->managed_by().empty();
  ReleasePlan plan;
  Json& values = plan.values = input.resource.spec;
  values.erase("adoptRelease");
  values.erase("deletionPolicy");
  values.erase("upgrade");
  values.erase("managedUpgrade");
  if (flag_at(values, "/sidecar/freeLostVolumes") == true && !input.allows_lost_volumes) {
    return refuse(
        "spec.sidecar.freeLostVolumes needs cluster-wide rights: set allowLostVolumes=true "
        "in the operator's chart, or remove the field");
  }
  if (installed != nullptr && !is_managed) GANTRY_TRY(check_adoption(*installed, values));
  values["managedBy"] = input.resource.name;
  for (const char* pointer : kSticky) {
    const Json& kept = value_at(is_managed ? installed->values : input.defaults, pointer);
    const Json& given = value_at(values, pointer);
    const bool is_unset =
        given.is_null() || (given == "" && pointer == std::string_view("/image/tag"));
    if (is_unset && !kept.is_null()) values[Pointer(pointer)] = kept;
  }
  if (installed == nullptr) return plan;

  GANTRY_TRY(check_changes(*installed, values));
  GANTRY_TRY(add_upgrade(input, plan));
  const SecurityStep now = installed_step(*installed);
  const auto wanted = GANTRY_TRY(wanted_step(values, now));
  const SecurityStep next =
      plan.upgrade.holds_sets || input.settled_replicas.value_or(INT64_MAX) < installed->replicas()
          ? now
          : next_step(now, wanted, input.settled);
  set_step(values, next);
  if (next != wanted)
    plan.security = fmt::format("security is at the step {}, on the way to {}", to_string(next),
                                to_string(wanted));
  plan.changes = next != now;
  if (input.retained_sets > 0) {
    return_as_it_was(input, values);
  } else if (input.settled_replicas) {
    order_replicas(input, plan);
  }
  plan.changes |= !same_apart_from_step(values, installed->values);
  plan.keeps_chart =
      is_managed && text_at(values, "/image/tag") == text_at(installed->values, "/image/tag") &&
      (!plan.changes || text_at(installed->chart, "/metadata/version") != input.chart_version);
  // The brokers' own tag can change without image.tag.
  if (values.contains("managedUpgrade") &&
      value_at(installed->chart, "/values/managedUpgrade").is_null())
    plan.keeps_chart = false;
  return plan;
}

}  // namespace gantry::ops

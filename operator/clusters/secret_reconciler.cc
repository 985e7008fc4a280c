// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/secret_reconciler.h"

#include <algorithm>
#include <utility>

#include "errors/cause.h"
#include "kube/pods.h"
#include "kube/secrets.h"
#include "operator/clusters/release_plan.h"
#include "secrets/secret_text.h"

namespace gantry::ops {
namespace {

// The copy's keys have the form SECRET_KEY. A Secret's name cannot contain an underscore.
SecretValues packed(const SecretsByName& secrets) {
  SecretValues all;
  for (const auto& [name, values] : secrets) {
    for (const auto& [key, value] : values) all[name + "_" + key] = value;
  }
  return all;
}

SecretsByName unpacked(const SecretValues& all) {
  SecretsByName secrets;
  for (const auto& [key, value] : all) {
    if (const std::size_t sign = key.find('_'); sign != std::string::npos)
      secrets[key.substr(0, sign)][key.substr(sign + 1)] = value;
  }
  return secrets;
}

// If the Secret exists, its other keys are kept.
Result<void> write_secret(kube::ApiClient& installer, kube::Secret secret) {
  const auto found = kube::read_secret(installer, secret.name_space, secret.name);
  if (found) {
    secret.version = found->version;
    const auto updated = kube::update_secret(installer, secret);
    if (!updated) return make_error(ErrorCode::kUnavailable, updated.error().describe());
  } else if (const auto made = kube::create_secret(installer, secret); !made) {
    return make_error(ErrorCode::kUnavailable, made.error().describe());
  }
  return {};
}

}  // namespace

Result<SecretsByName> read_secrets(kube::ApiClient& installer, const std::string& name_space,
                                   const NeededSecrets& needed) {
  secrets::forbid_core_files();
  SecretsByName live;
  for (const auto& [name, wanted] : needed) {
    if (!kube::is_object_name(name)) continue;
    auto secret = kube::read_secret(installer, name_space, name);
    if (secret) {
      live[name] = std::move(secret->values);
    } else if (!secret.error().is_status(kube::kHttpNotFound)) {
      return make_error(ErrorCode::kUnavailable, secret.error().describe());
    }
  }
  return live;
}

Result<SecretPlan> SecretReconciler::pass(const CustomResource& cluster, const Release& installed,
                                          const std::stop_token& stop) {
  const std::string revision = cluster.uid + " " + std::to_string(installed.revision);
  if (std::exchange(parsed_, revision) != revision) needed_ = needed_secrets(installed);
  const std::string copy_name = "gantry.secrets." + release_name_of(cluster);
  NeededSecrets wanted = needed_;
  wanted.try_emplace(copy_name);
  auto live = GANTRY_TRY(read_secrets(installer_, cluster.name_space, wanted));
  const SecretsByName copy = unpacked(live[copy_name]);
  SecretPlan plan = plan_secrets(needed_, live, copy);
  for (const auto& [name, values] : plan.restore) {
    if (cluster.dry_run) {
      plan.unusable[name] = "Secret " + name + " is restored once the dry run ends";
      continue;
    }
    GANTRY_TRY(write_secret(installer_, {cluster.name_space, name, values}));
    const std::string text = "restored the values of Secret " + name +
                             ", which the servers use; edit it to replace them";
    post_event(events_, cluster_kind(), cluster,
               {kube::EventType::kWarning, "SecretRestored", numbered(Cause::kChangedByHand, text)},
               stop);
  }
  const bool is_copied = std::ranges::all_of(plan.copy, [&](const auto& secret) {
    return copy.contains(secret.first) && copy.at(secret.first) == secret.second;
  });
  if (is_copied || cluster.dry_run) return plan;
  const kube::ObjectReference owner{.name = cluster.name,
                                    .name_space = cluster.name_space,
                                    .uid = cluster.uid,
                                    .api_version = kApiVersion,
                                    .kind = cluster_kind().kind};
  GANTRY_TRY(write_secret(installer_, {cluster.name_space, copy_name, packed(plan.copy), owner}));
  return plan;
}

Result<void> SecretReconciler::prepare_hooks(const CustomResource& cluster,
                                             const Release& installed, const Release& next,
                                             const std::stop_token& stop) {
  const auto plan = GANTRY_TRY(pass(cluster, installed, stop));
  if (plan.unusable.empty()) return {};
  for (const auto& [name, secret] : needed_secrets(next)) {
    if (plan.unusable.contains(name) &&
        (secret.origin == SecretOrigin::kCredentials || secret.origin == SecretOrigin::kAuthority))
      return make_error(ErrorCode::kUnavailable, plan.unusable.at(name));
  }
  return {};
}

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
#include "sidecar/hooks/grow_volumes.h"

#include <fmt/core.h>

#include <chrono>
#include <nlohmann/json.hpp>

#include "json/fields.h"
#include "json/parse.h"
#include "kube/objects.h"
#include "kube/pods.h"

namespace gantry::sidecar {
namespace {

using Json = nlohmann::json;

constexpr std::chrono::seconds kPatience{60};  // with the deletion of a StatefulSet

std::unexpected<Error> failed(const kube::ApiError& error) {
  return make_error(ErrorCode::kUnavailable, error.describe());
}

class Growth {
 public:
  explicit Growth(const kube::ServiceAccount& account)
      : client_(account, {}),
        sets_(client_, {.api_version = "apps/v1", .kind = "StatefulSet", .plural = "statefulsets"},
              account.name_space),
        claims_(client_, {.kind = "PersistentVolumeClaim", .plural = "persistentvolumeclaims"},
                account.name_space) {}

  Result<std::string> grow(const std::string& name, const std::string& size) {
    const auto set = sets_.get(name);
    if (!set && set.error().is_status(404)) return name + " will be created with " + size;
    if (!set) return failed(set.error());
    const Json json = parse_json(set->json);
    const std::string claim = text_at(json, "/spec/volumeClaimTemplates/0/metadata/name");
    if (claim.empty()) {
      return make_error(ErrorCode::kInvalidArgument, name + " has no volumeClaimTemplates");
    }
    const std::int64_t replicas = number_at(json, "/spec/replicas").value_or(0);
    const auto grown = GANTRY_TRY(grow_claims(claim + "-" + name + "-", replicas, size));
    const auto removed = sets_.remove_alone(name, kPatience);
    if (!removed && !removed.error().is_status(404)) return failed(removed.error());
    return fmt::format("{} claims of {} are being expanded to {}", grown, name, size);
  }

 private:
  // Also those of pods that are gone: they may come back.
  Result<int> grow_claims(const std::string& prefix, std::int64_t replicas,
                          const std::string& size) {
    int grown = 0;
    for (std::int64_t i = 0;; ++i) {
      const std::string name = prefix + std::to_string(i);
      const auto claim = claims_.get(name);
      if (!claim && claim.error().is_status(404)) {
        if (i < replicas) continue;  // its pod makes it, with the new size
        return grown;
      }
      if (!claim) return failed(claim.error());
      const Json wanted{{"apiVersion", "v1"},
                        {"kind", "PersistentVolumeClaim"},
                        {"metadata", {{"name", name}}},
                        {"spec", {{"resources", {{"requests", {{"storage", size}}}}}}}};
      const auto applied = claims_.apply(name, wanted.dump(), "gantry-chart");
      if (!applied) return failed(applied.error());
      ++grown;
    }
  }

  kube::ApiClient client_;
  kube::Objects sets_, claims_;
};

}  // namespace

Result<std::string> grow_volumes(const kube::ServiceAccount& account,
                                 const std::vector<std::string>& growing) {
  if (account.name_space.empty()) {
    return make_error(ErrorCode::kInvalidArgument, "the service account names no namespace");
  }
  Growth growth(account);
  std::string done;
  for (const std::string& entry : growing) {
    const std::size_t middle = entry.find('=');
    const std::string name = entry.substr(0, middle);
    if (!kube::is_object_name(name) || middle >= entry.size() - 1) {
      return make_error(ErrorCode::kInvalidArgument,
                        fmt::format("'{}': expected NAME=SIZE, e.g. mq-broker-0=40Gi", entry));
    }
    const auto one = GANTRY_TRY(growth.grow(name, entry.substr(middle + 1)));
    done += (done.empty() ? "" : "; ") + one;
  }
  return done;
}

}  // namespace gantry::sidecar

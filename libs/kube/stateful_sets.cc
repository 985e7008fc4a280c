// SPDX-License-Identifier: Apache-2.0
#include "kube/stateful_sets.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.h"
#include "base/decimal.h"
#include "json/fields.h"
#include "json/parse.h"

namespace gantry::kube {
namespace {

using Json = nlohmann::json;

std::unexpected<Error> not_a_stateful_set(std::string_view what) {
  return make_error(ErrorCode::kCorrupt,
                    "the response is not a StatefulSet: " + std::string(what) + " is missing");
}

}  // namespace

Result<StatefulSet> parse_stateful_set(std::string_view text) {
  const Json json = parse_json(text);
  StatefulSet set{.name = text_at(json, "/metadata/name"), .uid = text_at(json, "/metadata/uid")};
  if (set.name.empty() || set.uid.empty()) return not_a_stateful_set("metadata.name or its uid");
  const auto replicas = number_at(json, "/spec/replicas");
  if (!replicas || *replicas < 0) return not_a_stateful_set("spec.replicas");
  set.replicas = static_cast<int>(std::min<std::int64_t>(*replicas, 1 << 20));
  set.deleting = !text_at(json, "/metadata/deletionTimestamp").empty();
  set.restarts_pods = text_at(json, "/spec/updateStrategy/type") != "OnDelete";
  set.frees_lost_volumes =
      is_true(text_at(json, "/metadata/annotations/gantry.dev~1free-lost-volumes"));
  const auto seen = number_at(json, "/status/observedGeneration");
  if (seen && *seen >= number_at(json, "/metadata/generation").value_or(0)) {
    set.update_revision = text_at(json, "/status/updateRevision");
    set.updated_replicas = static_cast<int>(number_at(json, "/status/updatedReplicas").value_or(0));
  }
  return set;
}

std::optional<PodOrdinal> parse_pod_name(std::string_view pod) {
  const std::size_t dash = pod.rfind('-');
  if (dash == std::string_view::npos || dash == 0) return std::nullopt;
  const std::string_view digits = pod.substr(dash + 1);
  PodOrdinal parsed{.stateful_set = std::string(pod.substr(0, dash))};
  if (!read_decimal(digits, parsed.ordinal) || parsed.ordinal < 0) return std::nullopt;
  // A StatefulSet's pod names have no leading zeros, as in "b-01".
  if (digits.size() > 1 && digits.front() == '0') return std::nullopt;
  return parsed;
}

StatefulSets::StatefulSets(ApiClient& client, std::string name_space)
    : client_(client),
      path_("/apis/apps/v1/namespaces/" + std::move(name_space) + "/statefulsets/") {}

ApiResult<StatefulSet> StatefulSets::get(const std::string& name, const std::stop_token& stop) {
  const ApiRequest request{.method = "GET", .path = path_ + name};
  const auto body = GANTRY_TRY(client_.call(request, stop));
  auto set = parse_stateful_set(body);
  if (set) return *std::move(set);
  return std::unexpected(ApiError{.failure = Failure::kMalformed,
                                  .method = request.method,
                                  .path = request.path,
                                  .status = {.message = std::move(set).error().message}});
}

}  // namespace gantry::kube

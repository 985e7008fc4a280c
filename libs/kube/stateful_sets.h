// SPDX-License-Identifier: Apache-2.0
// StatefulSets of one namespace (apps/v1): their desired replicas and template revision.
#pragma once

#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/result.h"
#include "kube/api_client.h"

namespace gantry::kube {

struct StatefulSet {
  std::string name{};
  std::string uid{};
  int replicas = 0;       // spec.replicas
  bool deleting = false;  // it has a deletion timestamp
  // The revision of the template for new pods. Empty if the controller has not seen the newest
  // template yet.
  std::string update_revision{};
  int updated_replicas = 0;    // pods of that revision
  bool restarts_pods = false;  // its controller replaces outdated pods by itself (RollingUpdate)
  bool frees_lost_volumes = false;  // it has the annotation gantry.dev/free-lost-volumes: "true"
};

// Reads only the fields above. Fails if `json` is not a StatefulSet.
Result<StatefulSet> parse_stateful_set(std::string_view json);

// A pod of a StatefulSet: "NAME-ORDINAL".
struct PodOrdinal {
  std::string stateful_set;
  int ordinal = 0;

  bool operator==(const PodOrdinal&) const = default;
};
std::optional<PodOrdinal> parse_pod_name(std::string_view pod);

// Use only on the thread of the client, which must outlive this. Names must be valid object names.
class StatefulSets {
 public:
  StatefulSets(ApiClient& client, std::string name_space);

  ApiResult<StatefulSet> get(const std::string& name, const std::stop_token& stop = {});

 private:
  ApiClient& client_;
  const std::string path_;
};

}  // namespace gantry::kube

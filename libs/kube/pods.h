// SPDX-License-Identifier: Apache-2.0
// Pods of one namespace, with the fields and operations that the sidecar needs.
#pragma once

#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/result.h"
#include "kube/api_client.h"

namespace gantry::kube {

struct Pod {
  std::string name{};
  std::string uid{};
  std::string version{};  // its resourceVersion
  std::map<std::string, std::string> labels{}, annotations{};
  bool deleting = false;        // it has a deletion timestamp
  bool ready = false;           // its condition Ready is true
  std::string revision{};       // its StatefulSet revision; empty if no StatefulSet created it
  std::string unschedulable{};  // why it fits on no node; empty if it is schedulable
  std::string node{};           // empty if it is not scheduled yet
};

// Reads only the fields above. Fails if `json` is not a Pod.
Result<Pod> parse_pod(std::string_view json);

struct LabelChanges {
  // Maps each key to its new value. nullopt removes the key.
  std::map<std::string, std::optional<std::string>> labels{}, annotations{};
  // If set, the server responds with 409 unless the pod still has this version.
  std::string if_version{};
};

// Builds a merge patch that the server rejects (422 or 409) if the pod has another uid. A new pod
// of the same name must not get its predecessor's labels.
std::string label_patch(std::string_view uid, const LabelChanges& changes);

// A name that Kubernetes accepts for pods and namespaces: lower-case letters, digits, '-' and '.'.
bool is_object_name(std::string_view text);

// Use only on the thread of the client, which must outlive this. Names must be valid object names.
class Pods {
 public:
  Pods(ApiClient& client, std::string name_space);

  ApiResult<Pod> get(const std::string& name, const std::stop_token& stop = {});
  // Returns the pod as it is after the change.
  ApiResult<Pod> change_labels(const std::string& name, const std::string& uid,
                               const LabelChanges& changes, const std::stop_token& stop = {});
  // Both start the pod's deletion, unless the pod of that name has another uid. evict() respects
  // the PodDisruptionBudget, and fails with 429 if the pod has to stay for now.
  ApiResult<void> remove(const std::string& name, const std::string& uid,
                         const std::stop_token& stop = {});
  ApiResult<void> evict(const std::string& name, const std::string& uid,
                        const std::stop_token& stop = {});

 private:
  ApiResult<Pod> call(const ApiRequest& request, const std::stop_token& stop);

  ApiClient& client_;
  const std::string path_;
};

}  // namespace gantry::kube

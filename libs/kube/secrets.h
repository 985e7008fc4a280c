// SPDX-License-Identifier: Apache-2.0
// Secrets of one namespace (core/v1).
#pragma once

#include <map>
#include <optional>
#include <string>

#include "kube/api_client.h"
#include "kube/events.h"

namespace gantry::kube {

struct Secret {
  std::string name_space;
  std::string name;  // an object name
  std::map<std::string, std::string> values{};
  std::optional<ObjectReference> owner{};  // Kubernetes deletes the Secret with its owner
  std::string version{};                   // its resourceVersion, if it was read
};

// Returns false, and changes nothing, if the name is taken. Needs only the create permission.
ApiResult<bool> create_secret(ApiClient& client, const Secret& secret);

// Does not fill in `owner`. Fails with 404 if the Secret does not exist.
ApiResult<Secret> read_secret(ApiClient& client, const std::string& name_space,
                              const std::string& name);

// Writes the values and keeps other keys. Fails with 409 if the Secret changed since it was read.
ApiResult<void> update_secret(ApiClient& client, const Secret& secret);

}  // namespace gantry::kube

// SPDX-License-Identifier: Apache-2.0
// PersistentVolumeClaims of one namespace, their volumes, and the nodes that hold local volumes.
#pragma once

#include <optional>
#include <stop_token>
#include <string>

#include "kube/api_client.h"

namespace gantry::kube {

struct Claim {
  std::string name{}, uid{};
  std::string volume{};  // empty if the claim is not bound
  bool deleting = false;
};

// The one node on which a volume can be used.
struct VolumeNode {
  std::string name{};
  bool is_host_name = false;  // `name` is the value of the label kubernetes.io/hostname
};

struct Volume {
  std::string name{}, uid{};
  std::optional<VolumeNode> node{};  // nullopt if several nodes can use it, as in a zone
};

// Use only on the thread of the client, which must outlive this. Names must be valid object names.
class Volumes {
 public:
  Volumes(ApiClient& client, const std::string& name_space);

  ApiResult<Claim> claim(const std::string& name, const std::stop_token& stop = {});
  ApiResult<Volume> volume(const std::string& name, const std::stop_token& stop = {});
  ApiResult<bool> exists(const VolumeNode& node, const std::stop_token& stop = {});

  // Both fail if another object has taken the name.
  ApiResult<void> retain(const Volume& volume, const std::stop_token& stop = {});
  ApiResult<void> remove(const Claim& claim, const std::stop_token& stop = {});

 private:
  ApiClient& client_;
  const std::string claims_path_;
};

}  // namespace gantry::kube

// SPDX-License-Identifier: Apache-2.0
// Objects of any one kind, read and written as JSON. An empty namespace stands for a cluster-scoped
// kind, or for all namespaces in lists and watches.
#pragma once

#include <chrono>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kube/api_client.h"

namespace gantry::kube {

struct ObjectKind {
  std::string api_version = "v1";  // "apps/v1"; without a group: "v1"
  std::string kind{};              // "Pod"
  std::string plural{};            // "pods"

  // "/api/v1/namespaces/shop/pods"
  std::string path(std::string_view name_space) const;
};

struct Object {
  std::string name{};
  std::string name_space{};
  std::string uid{};
  std::string version{};  // metadata.resourceVersion; opaque, compare only for equality
  std::string json{};     // the whole object, including the fields above
};

// Fails if the name, uid or version is missing.
Result<Object> parse_object(std::string_view json);
Result<Object> to_object(const nlohmann::json& json);

struct ObjectList {
  std::vector<Object> objects{};
  std::string version{};  // the version from which to start a watch
};

// Use only on the thread of the client, which must outlive this. Names must be valid object names.
class Objects {
 public:
  Objects(ApiClient& client, const ObjectKind& kind, std::string_view name_space);

  // Lists all objects, page by page.
  ApiResult<ObjectList> list(const std::stop_token& stop = {});
  // Lists the objects that match a label selector such as "a=b,c!=d".
  ApiResult<ObjectList> select(std::string_view labels, const std::stop_token& stop = {});
  // For long lists of large objects: holds only a small page at a time.
  ApiResult<void> for_each(const std::function<void(const Object&)>& take,
                           const std::stop_token& stop = {});
  ApiResult<Object> get(const std::string& name, const std::stop_token& stop = {});
  // Fails with 409 if the name is taken.
  ApiResult<Object> create(const std::string& json, const std::stop_token& stop = {});
  // Fails with 409 if the object's resourceVersion differs from that in `json`.
  ApiResult<Object> replace(const std::string& name, const std::string& json,
                            const std::stop_token& stop = {});
  // Server-side apply. `json` has every field that `manager` owns, and overrides other managers.
  ApiResult<Object> apply(const std::string& name, const std::string& json,
                          std::string_view manager, const std::stop_token& stop = {});
  // Like apply(), for the status subresource.
  ApiResult<Object> apply_status(const std::string& name, const std::string& json,
                                 std::string_view manager, const std::stop_token& stop = {});
  // A JSON merge patch. Unlike apply(), it never creates the object.
  ApiResult<Object> merge(const std::string& name, const std::string& json,
                          const std::stop_token& stop = {});
  // Fails with 404 if the object does not exist.
  ApiResult<void> remove(const std::string& name, const std::stop_token& stop = {});
  // Like remove(), but orphans the object's dependents, such as the pods of a StatefulSet. Returns
  // when the object is gone, or fails after `patience`.
  ApiResult<void> remove_alone(const std::string& name, std::chrono::seconds patience,
                               const std::stop_token& stop = {});

 private:
  struct Page;
  ApiResult<Page> page(std::string_view labels, int size, const std::string& next,
                       const std::stop_token& stop);
  ApiResult<Object> call(const ApiRequest& request, const std::stop_token& stop);
  // Watches the object from `version` until it is deleted.
  ApiResult<void> follow_to_end(const std::string& name, const std::string& version,
                                std::chrono::seconds patience, const std::stop_token& stop);

  ApiClient& client_;
  const std::string path_;
};

}  // namespace gantry::kube

// SPDX-License-Identifier: Apache-2.0
#include "kube/namespaces.h"

#include <nlohmann/json.hpp>

#include "json/parse.h"

namespace gantry::kube {

ApiResult<bool> is_ending(ApiClient& client, const std::string& name_space,
                          const std::stop_token& stop) {
  const auto body =
      GANTRY_TRY(client.call({.method = "GET", .path = "/api/v1/namespaces/" + name_space}, stop));
  const nlohmann::json json = parse_json(body);
  return json.is_object() &&
         json.contains(nlohmann::json::json_pointer("/metadata/deletionTimestamp"));
}

}  // namespace gantry::kube

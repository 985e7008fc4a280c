// SPDX-License-Identifier: Apache-2.0
#include "kube/secrets.h"

#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "json/parse.h"
#include "kube/objects.h"

namespace gantry::kube {
namespace {

std::optional<std::string> decoded(const nlohmann::json& value) {
  return value.is_string() ? from_base64(value.get_ref<const std::string&>()) : std::nullopt;
}

// Encodes the values in base64, because JSON can hold only UTF-8.
nlohmann::json encoded(const std::map<std::string, std::string>& values) {
  nlohmann::json data = nlohmann::json::object();
  for (const auto& [key, bytes] : values) data[key] = to_base64(bytes);
  return data;
}

}  // namespace

ApiResult<Secret> read_secret(ApiClient& client, const std::string& name_space,
                              const std::string& name) {
  const ObjectKind kind{.kind = "Secret", .plural = "secrets"};
  const auto object = GANTRY_TRY(Objects(client, kind, name_space).get(name));
  Secret secret{.name_space = name_space, .name = name, .version = object.version};
  const nlohmann::json data = parse_json(object.json).value("data", nlohmann::json::object());
  for (const auto& item : data.items()) {
    const auto value = decoded(item.value());
    if (!value) {
      return std::unexpected(
          ApiError{.failure = Failure::kMalformed,
                   .method = "GET",
                   .path = kind.path(name_space) + "/" + name,
                   .status = {.message = "key " + item.key() + ": expected Base64"}});
    }
    secret.values[item.key()] = *value;
  }
  return secret;
}

ApiResult<void> update_secret(ApiClient& client, const Secret& secret) {
  const nlohmann::json patch{{"metadata", {{"resourceVersion", secret.version}}},
                             {"data", encoded(secret.values)}};
  GANTRY_TRY(Objects(client, {.kind = "Secret", .plural = "secrets"}, secret.name_space)
                 .merge(secret.name, patch.dump()));
  return {};
}

ApiResult<bool> create_secret(ApiClient& client, const Secret& secret) {
  nlohmann::json body{{"apiVersion", "v1"},
                      {"kind", "Secret"},
                      {"metadata",
                       {{"name", secret.name},
                        {"namespace", secret.name_space},
                        {"labels", {{"app.kubernetes.io/part-of", "gantry"}}}}},
                      {"type", "Opaque"},
                      {"data", encoded(secret.values)}};
  if (const auto& owner = secret.owner) {
    body["metadata"]["ownerReferences"] =
        nlohmann::json::array({{{"apiVersion", owner->api_version},
                                {"kind", owner->kind},
                                {"name", owner->name},
                                {"uid", owner->uid}}});
  }
  const auto made = client.call({.method = "POST",
                                 .path = "/api/v1/namespaces/" + secret.name_space + "/secrets",
                                 .body = body.dump(),
                                 .content_type = "application/json"});
  if (made) return true;
  if (made.error().is_status(kHttpConflict)) return false;
  return std::unexpected(made.error());
}

}  // namespace gantry::kube

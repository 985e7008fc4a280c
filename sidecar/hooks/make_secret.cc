// SPDX-License-Identifier: Apache-2.0
#include "sidecar/hooks/make_secret.h"

#include <fmt/core.h>

#include "kube/pods.h"
#include "kube/secrets.h"
#include "secrets/secret_text.h"

namespace gantry::sidecar {

Result<std::string> make_secret(const kube::ServiceAccount& account,
                                const MakeSecretOptions& options) {
  if (!kube::is_object_name(options.name)) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("'{}' is not a valid Secret name", options.name));
  }
  if (account.name_space.empty()) {
    return make_error(ErrorCode::kInvalidArgument, "the service account names no namespace");
  }
  kube::Secret secret{.name_space = account.name_space, .name = options.name};
  for (const std::string& key : options.keys) {
    const std::size_t sign = key.find('=');
    const std::string value =
        sign == std::string::npos ? secrets::random_secret() : key.substr(sign + 1);
    secret.values.emplace(key.substr(0, sign), value);
  }
  kube::ApiClient client(account, {});
  const auto made = kube::create_secret(client, secret);
  if (!made) return make_error(ErrorCode::kUnavailable, made.error().describe());
  const std::string name = fmt::format("Secret {}/{}", account.name_space, options.name);
  return *made ? "created " + name : name + " already exists";
}

Result<std::string> make_secrets(const kube::ServiceAccount& account,
                                 const std::vector<std::string>& names,
                                 const std::vector<std::string>& keys) {
  std::string report;
  for (const std::string& name : names) {
    const auto made = GANTRY_TRY(make_secret(account, {name, keys}));
    report += (report.empty() ? "" : "; ") + made;
  }
  return report;
}

}  // namespace gantry::sidecar

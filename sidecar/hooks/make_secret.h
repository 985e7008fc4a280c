// SPDX-License-Identifier: Apache-2.0
// `gantry-sidecar make-secret`: makes a Secret as a hook of the Helm chart, whose templates cannot
// hold random values. Blocks.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "kube/service_account.h"

namespace gantry::sidecar {

struct MakeSecretOptions {
  std::string name;
  std::vector<std::string> keys;  // KEY=VALUE, or KEY for a random value
};

// What has been done, for people. A Secret that is there already stays as it is.
Result<std::string> make_secret(const kube::ServiceAccount& account,
                                const MakeSecretOptions& options);
// Each one gets its own random values.
Result<std::string> make_secrets(const kube::ServiceAccount& account,
                                 const std::vector<std::string>& names,
                                 const std::vector<std::string>& keys);

}  // namespace gantry::sidecar

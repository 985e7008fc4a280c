// SPDX-License-Identifier: Apache-2.0
// `gantry-cluster-operator apply-crds`: a hook of the operator's chart, because Helm never upgrades
// CustomResourceDefinitions and cannot adopt those that another chart has installed. Blocking.
#pragma once

#include <string>

#include "base/result.h"
#include "kube/service_account.h"

namespace gantry::ops {

// Applies the files of `directory`, and waits until their kinds are served. Returns a report.
Result<std::string> apply_crds(const kube::ServiceAccount& account, const std::string& directory);

}  // namespace gantry::ops

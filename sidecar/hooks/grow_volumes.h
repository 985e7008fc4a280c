// SPDX-License-Identifier: Apache-2.0
// `gantry-sidecar grow-volumes`: lets the volumes of StatefulSets grow, as a hook of the Helm
// chart. The API server refuses another size in a StatefulSet, so this changes the claims and
// deletes the StatefulSet without its pods; the chart makes it again with the new size. Blocks.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "kube/service_account.h"

namespace gantry::sidecar {

// `growing`: "NAME=SIZE" of each StatefulSet. What has been done, for people; doing it again, after
// any failure, does the rest.
Result<std::string> grow_volumes(const kube::ServiceAccount& account,
                                 const std::vector<std::string>& growing);

}  // namespace gantry::sidecar

// SPDX-License-Identifier: Apache-2.0
// Determines whether a release's hooks have to run, and why a hook does not finish. Blocking.
#pragma once

#include "operator/clusters/release.h"

namespace gantry::ops {

// False if `next` has only the hooks that create Secrets, they have run before with the same image
// and arguments, and the Secrets are intact.
bool needs_hooks(kube::ApiClient& installer, const std::string& name_space,
                 const Revisions& revisions, const Release& next);

struct HookJob {
  bool exists = false;
  std::string problem{};  // why the Job does not start, or why it failed
};
HookJob unfinished_hook(kube::ApiClient& installer, const std::string& name_space,
                        const Release& release, const std::stop_token& stop);

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
// `gantry-sidecar make-certificates`: a hook of the Helm chart for clusters without cert-manager.
// It makes an authority, and Secrets with tls.crt, tls.key and ca.crt. Blocks.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "kube/service_account.h"

namespace gantry::sidecar {

struct MakeCertificatesOptions {
  std::string authority;                  // name of its Secret
  std::vector<std::string> certificates;  // SECRET=NAME,NAME,…
  int valid_days = 3650;
};

// What has been done, for people. Secrets that are there already stay as they are.
Result<std::string> make_certificates(const kube::ServiceAccount& account,
                                      const MakeCertificatesOptions& options);

}  // namespace gantry::sidecar

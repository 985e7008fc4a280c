// SPDX-License-Identifier: Apache-2.0
// Which Secrets a release needs, and what to do about those that were deleted or changed. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "operator/clusters/release.h"

namespace gantry::ops {

enum class SecretOrigin : std::uint8_t {
  kUser,          // the user provides it
  kCredentials,   // random values that running servers share, and that a hook must not replace
  kAuthority,     // the CA, which a hook must not replace either
  kConsoleToken,  // a hook may replace it
  kCertificate,   // a hook may reissue it
};

struct NeededSecret {
  SecretOrigin origin = SecretOrigin::kUser;
  std::set<std::string> keys{};

  bool operator==(const NeededSecret&) const = default;
};
using NeededSecrets = std::map<std::string, NeededSecret>;  // by name

// Returns the Secrets that the release's hooks generate, and those that its pods need to start.
NeededSecrets needed_secrets(const Release& release);

using SecretValues = std::map<std::string, std::string>;
using SecretsByName = std::map<std::string, SecretValues>;

struct SecretPlan {
  SecretsByName restore{};  // the values to write back
  SecretsByName copy{};     // the last good values of Secrets that a hook must not replace
  // The remaining fields map a Secret's name to a message.
  std::map<std::string, std::string> for_hooks{};  // running the hooks repairs it
  std::map<std::string, std::string> unusable{};   // generated, and needs manual repair
  std::map<std::string, std::string> absent{};     // user-provided, and missing or incomplete
};

// `live` omits the Secrets that do not exist. `copy` comes from the previous plan.
SecretPlan plan_secrets(const NeededSecrets& needed, const SecretsByName& live,
                        const SecretsByName& copy);

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
// Whether a server accepts TLS connections, plaintext connections, or both.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace gantry::config {

enum class TlsServerMode { kDisabled, kPermissive, kEnforcing };
// In the order of TlsServerMode.
inline constexpr std::array<std::string_view, 3> kTlsServerModes{"disabled", "permissive",
                                                                 "enforcing"};

// Validates the combination of the three keys, and adds any problems to `errors`.
void check_tls(TlsServerMode mode, const std::string& certificate, const std::string& key,
               std::vector<std::string>& errors);

}  // namespace gantry::config

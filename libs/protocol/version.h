// SPDX-License-Identifier: Apache-2.0
// RocketMQ's release names, by the ordinal that is sent as `version`.
#pragma once

#include <cstdint>
#include <string>

namespace gantry::protocol {

// RocketMQ 4's NameServers, and its brokers up to 4.9.0, never respond to an unknown request.
inline bool is_release_4(std::int32_t ordinal) {
  constexpr std::int32_t kRelease5 = 413;
  return ordinal > 0 && ordinal < kRelease5;
}

// Returns "V5_3_3" for 479, and "V<ordinal>" for an unknown release.
std::string version_name(std::int32_t ordinal);

}  // namespace gantry::protocol

// SPDX-License-Identifier: Apache-2.0
// RocketMQ's release names by the ordinal that travels as `version`.
#pragma once

#include <cstdint>
#include <string>

namespace gantry::protocol {

// The NameServers of RocketMQ 4, and its brokers up to 4.9.0, never answer an unknown request.
inline bool is_release_4(std::int32_t ordinal) {
  constexpr std::int32_t kRelease5 = 413;
  return ordinal > 0 && ordinal < kRelease5;
}

// "V5_3_3" for 479; "V<ordinal>" for one that is no known release.
std::string version_name(std::int32_t ordinal);

}  // namespace gantry::protocol

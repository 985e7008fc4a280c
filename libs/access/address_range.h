// SPDX-License-Identifier: Apache-2.0
// The source addresses to which a rule applies: an address or a network, IPv4 or IPv6. Pure.
#pragma once

#include <string_view>

namespace gantry::access {

// "10.0.0.7", "10.0.0.0/8", "fd00::/8".
bool is_address_range(std::string_view text);
// Also returns false if either argument is malformed.
bool is_in_range(std::string_view address, std::string_view range);

}  // namespace gantry::access

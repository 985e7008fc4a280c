// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace gantry::broker {

// The born host of a forwarded request, "ip:port".
inline constexpr std::string_view kForwardedBornHost = "gantryBornHost";
// How often it has been forwarded: leadership may have gone on meanwhile, but not for ever.
inline constexpr std::string_view kForwardHops = "gantryForwardHops";
// The user of a request that another member has passed on. Only members may say it.
inline constexpr std::string_view kForwardedUser = "gantryUser";

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace gantry::broker {

// The "ip:port" of the client that originally sent a forwarded request.
inline constexpr std::string_view kForwardedBornHost = "gantryBornHost";
// The number of times that the request has been forwarded; see LeaderRoute::kHopsMax.
inline constexpr std::string_view kForwardHops = "gantryForwardHops";
// The user name of the client that originally sent a forwarded request. Only brokers are allowed to
// send this field, because a client could use it to impersonate another user.
inline constexpr std::string_view kForwardedUser = "gantryUser";

}  // namespace gantry::broker

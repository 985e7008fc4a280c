// SPDX-License-Identifier: Apache-2.0
// Authorizes a request for a topic that only the message names. An empty function allows all.
#pragma once

#include <functional>
#include <string_view>

#include "access/policy.h"

namespace gantry::broker {

using TopicCheck = std::function<bool(std::string_view topic, access::Actions actions)>;

}  // namespace gantry::broker

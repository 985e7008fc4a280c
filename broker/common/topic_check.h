// SPDX-License-Identifier: Apache-2.0
// Whether the user of a request may do something to a topic that only the log tells. Empty: yes.
#pragma once

#include <functional>
#include <string_view>

#include "access/policy.h"

namespace gantry::broker {

using TopicCheck = std::function<bool(std::string_view topic, access::Actions actions)>;

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// A callback that checks a client's permission on a topic, for requests whose topic is known only
// from the message itself. An empty function allows every topic.
#pragma once

#include <functional>
#include <string_view>

#include "access/policy.h"

namespace gantry::broker {

using TopicCheck = std::function<bool(std::string_view topic, access::Actions actions)>;

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// The known attributes of topics and groups, and the rules for changing them. Pure functions.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gantry::state {

using Attributes = std::map<std::string, std::string, std::less<>>;

// Applies an attribute text like `+message.type=FIFO,-reserve.time` to a topic's attributes.
// `current` is nullptr when the topic is being created. An empty text changes nothing. Fails with
// kInvalidArgument and RocketMQ's remark, and also for a value that RocketMQ accepts but Gantry
// does not honour.
Result<Attributes> alter_topic_attributes(const Attributes* current, std::string_view text);
// The same for a group, whose changes come as a table: {"+priority.factor": "50"}.
Result<Attributes> alter_group_attributes(const Attributes* current, const Attributes& changes);
// Converts a table of changes, such as {"+message.type": "FIFO", "-reserve.time": ""}, to text.
std::string attribute_text(const Attributes& changes);

// Returns the changes in `text` that are not yet applied to `current`.
std::string outstanding_changes(const Attributes& current, std::string_view text);

}  // namespace gantry::state

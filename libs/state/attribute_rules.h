// SPDX-License-Identifier: Apache-2.0
// The attributes of topics and groups: which there are, and how an administrator changes them. Pure
// functions.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gantry::state {

using Attributes = std::map<std::string, std::string, std::less<>>;

// Applies an attribute text like `+message.type=FIFO,-reserve.time` to a topic's attributes.
// `current` is nullptr when the topic is being created. Errors: kInvalidArgument with RocketMQ's
// remark, or a value that RocketMQ takes and Gantry does not honour. Blank text of zero length
// changes nothing.
Result<Attributes> alter_topic_attributes(const Attributes* current, std::string_view text);
// The same for those of a group, which come as a table: {"+priority.factor": "50"}.
Result<Attributes> alter_group_attributes(const Attributes* current, const Attributes& changes);
// The text of changes that came as a table: {"+message.type": "FIFO", "-reserve.time": ""}.
std::string attribute_text(const Attributes& changes);

// The changes of `text` that `current` does not show yet.
std::string outstanding_changes(const Attributes& current, std::string_view text);

}  // namespace gantry::state

// SPDX-License-Identifier: Apache-2.0
// Finds the owner of a retry topic. RocketMQ's names are ambiguous: %RETRY%shop_refunds belongs to
// the group shop_refunds, but is also the POP retry topic of group shop for topic refunds.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "state/proposals.h"

namespace gantry::broker {

// In a retry from a light message queue, RETRY_TOPIC names that queue. This extra property holds
// the message's original topic, for permission checks.
inline constexpr std::string_view kSourceTopicProperty = "__GANTRY_SOURCE_TOPIC";

// Whether the name `retry_topic` can be parsed as a retry topic of some existing group.
bool retry_topic_has_group(const state::Proposals& tables, std::string_view retry_topic);
// Whether the name %RETRY%group_topic can also be parsed as a retry topic of another group.
bool is_pop_retry_name_shared(const state::Proposals& tables, std::string_view group,
                              std::string_view topic);
// Returns %RETRY%group_topic, the name that all clients support. If another group's retry topic
// could have that name, returns %RETRY%group+topic instead.
std::string own_pop_retry_topic(const state::Proposals& tables, std::string_view group,
                                std::string_view topic);
// Returns the POP retry topics for `topic` that belong to this group alone. They need not exist.
std::vector<std::string> pop_retry_topics(const state::Proposals& tables, std::string_view group,
                                          std::string_view topic);

}  // namespace gantry::broker

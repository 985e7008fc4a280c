// SPDX-License-Identifier: Apache-2.0
// Administration of consumer groups. Log shard only.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/common/refusal.h"
#include "broker/control/admin/arrival.h"
#include "broker/control/admin/handler_context.h"
#include "protocol/subscription_group_config.h"

namespace gantry::broker {

// Stores all groups or none.
void put_groups(HandlerContext& context, std::string_view user,
                std::vector<protocol::SubscriptionGroupConfig> groups, Arrival arrival,
                WhenDone done);
void delete_groups(HandlerContext& context, const std::vector<std::string>& groups,
                   state::CleanOffsets clean, WhenDone done);
void delete_group(HandlerContext& context, std::string_view group, state::CleanOffsets clean,
                  WhenDone done);

// Copies the offsets of group `from` to group `to`. An empty `topic` selects all topics.
void clone_offsets(HandlerContext& context, std::string_view from, std::string_view to,
                   std::string_view topic, WhenDone done);

void allow_to_read(HandlerContext& context, const std::string& group, const std::string& topic,
                   bool allowed, WhenDone done);

}  // namespace gantry::broker

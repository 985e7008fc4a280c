// SPDX-License-Identifier: Apache-2.0
// Changes of the configuration of a running broker. Log shard only.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "broker/common/refusal.h"
#include "broker/control/admin/handler_context.h"
#include "config/changes.h"
#include "config/source.h"

namespace gantry::broker {

// Applies all entries or none, in memory and in the configuration file. `done` receives a remark
// with caveats, such as keys that need a restart or a file that cannot be written.
using WhenUpdated = std::move_only_function<void(std::expected<std::string, Refusal>)>;
void update_config(HandlerContext& context, std::vector<config::Entry> entries, WhenUpdated done);
// Applies the changes in the reloaded configuration `read`, except those that need a restart.
config::Reread take_over_config(HandlerContext& context, const config::BrokerConfig& read);
// Sets leaderExternalAddress without saving it, so a restart or a reload of the file overrides it.
Result<void> set_external_address(HandlerContext& context, const std::string& address);

// Returns the configuration to show to tools. Its brokerId and brokerRole say whether this member
// is currently the leader.
config::BrokerConfig config_with_role(const HandlerContext& context);

}  // namespace gantry::broker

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

// All of them or none, here and in the file that the configuration came from. `done` gets what
// about it is not as one might think: keys that need a restart, a file that cannot be written.
using WhenUpdated = std::move_only_function<void(std::expected<std::string, Refusal>)>;
void update_config(HandlerContext& context, std::vector<config::Entry> entries, WhenUpdated done);
// What can change in the running broker does so; the result says what did, and what did not.
config::Reread take_over_config(HandlerContext& context, const config::BrokerConfig& read);
// The key leaderExternalAddress, without storing it: the next start, or the file when it is read
// again, has the last word. The error says what is wrong with the address.
Result<void> set_external_address(HandlerContext& context, const std::string& address);

// The configuration for tools, in which brokerId and brokerRole say whether this member leads.
config::BrokerConfig config_with_role(const HandlerContext& context);

}  // namespace gantry::broker

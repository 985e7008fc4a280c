// SPDX-License-Identifier: Apache-2.0
// Users and their rules as administrators make, change and delete them. Log shard only.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "broker/common/refusal.h"
#include "broker/control/admin/arrival.h"
#include "broker/control/context.h"
#include "protocol/access_bodies.h"

namespace gantry::broker {

// `by_super`: only super users make, change and delete super users, and are told passwords.
void create_user(BrokerContext& context, const protocol::UserInfo& user, bool by_super,
                 Arrival arrival, WhenDone done);
// What is not given stays as it is.
void update_user(BrokerContext& context, const protocol::UserInfo& user, bool by_super,
                 WhenDone done);
// With the user's rules.
void delete_user(BrokerContext& context, std::string_view name, bool by_super, WhenDone done);
// Those whose name contains `filter`.
std::vector<protocol::UserInfo> users(const BrokerContext& context, std::string_view filter,
                                      bool by_super);

// Each rule replaces the user's one for the same resource.
void put_rules(BrokerContext& context, const protocol::AclInfo& acl, WhenDone done);
// `resource` empty: all rules. `policy`: Custom or Default; empty: Custom.
void delete_rules(BrokerContext& context, std::string_view subject, std::string_view policy,
                  std::string_view resource, Arrival arrival, WhenDone done);
// Of users whose subject contains the first filter; rules whose resource contains the second.
std::vector<protocol::AclInfo> rules(const BrokerContext& context, std::string_view subject_filter,
                                     std::string_view resource_filter);
std::expected<protocol::AclInfo, Refusal> rules_of(const BrokerContext& context,
                                                   std::string_view subject);

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Converts the tables' values to and from Protobuf. Private to libs/state. Pure functions.
#pragma once

#include <span>
#include <string_view>

#include "base/result.h"
#include "protocol/data_version.h"
#include "protocol/subscription_group_config.h"
#include "protocol/topic_config.h"
#include "state/commands.h"
#include "state/tier_table.h"
#include "state/topic_table.h"

namespace gantry::state {

namespace proto {
class DataVersion;
class TopicConfig;
class GroupConfig;
class LockedQueue;
class ChangeRules;
class ChangeUser;
class GroupSubscriptions;
class LiteSubscriptionChange;
class OpenTransaction;
class PopStep;
class PopWindow;
class Quota;
class SiteRetention;
class RequestMode;
class Segment;
class TopicStart;
class User;
}  // namespace proto

void to_proto(const protocol::DataVersion& in, proto::DataVersion& out);
protocol::DataVersion from_proto(const proto::DataVersion& in);

void to_proto(const protocol::TopicConfig& in, proto::TopicConfig& out);
// Fails with kCorrupt for a missing name or an unknown enum value.
Result<protocol::TopicConfig> from_proto(const proto::TopicConfig& in);

void to_proto(const protocol::SubscriptionGroupConfig& in, proto::GroupConfig& out);
Result<protocol::SubscriptionGroupConfig> from_proto(const proto::GroupConfig& in);

void to_proto(const LockedQueue& in, proto::LockedQueue& out);
LockedQueue from_proto(const proto::LockedQueue& in);

void to_proto(std::string_view group, const GroupSubscriptions& in, proto::GroupSubscriptions& out);
// Omits the group's name. Fails with kCorrupt for a missing name or an unknown enum value.
Result<GroupSubscriptions> from_proto(const proto::GroupSubscriptions& in);

void to_proto(const OpenTransaction& in, proto::OpenTransaction& out);
OpenTransaction from_proto(const proto::OpenTransaction& in);

void to_proto(const PopStep& in, proto::PopStep& out);
// Fails with kCorrupt for impossible offsets, or for lists that are not parallel.
Result<PopStep> from_proto(const proto::PopStep& in);

void to_proto(const PopHeld& in, proto::PopWindow& out);
Result<PopHeld> from_proto(const proto::PopWindow& in);

void to_proto(const LiteSubscriptionChange& in, proto::LiteSubscriptionChange& out);
LiteSubscriptionChange from_proto(const proto::LiteSubscriptionChange& in);

// Without the topic's name.
void to_proto(const TopicStart& in, proto::TopicStart& out);
Result<TopicStart> from_proto(const proto::TopicStart& in);

void to_proto(const Segment& in, proto::Segment& out);
Result<Segment> from_proto(const proto::Segment& in);

void to_proto(const protocol::Quota& in, proto::Quota& out);

void to_proto(const access::User& in, proto::User& out);
// Fails with kCorrupt for a missing name, or for a rule with an invalid resource.
Result<access::User> from_proto(const proto::User& in);
void to_proto(const UserChange& in, proto::ChangeUser& out);
Result<UserChange> from_proto(const proto::ChangeUser& in);
void to_proto(const RulesChange& in, proto::ChangeRules& out);
Result<RulesChange> from_proto(const proto::ChangeRules& in);

void to_proto(const protocol::SetMessageRequestMode& in, proto::RequestMode& out);
// Fails with kCorrupt for a missing name or an unknown mode.
Result<protocol::SetMessageRequestMode> from_proto(const proto::RequestMode& in);

void to_proto(const SiteRetention& in, proto::SiteRetention& out);
SiteRetention from_proto(const proto::SiteRetention& in);

}  // namespace gantry::state

// SPDX-License-Identifier: Apache-2.0
// Prepares a broker set to accept messages of a topic that other sets have. Each function creates
// only what the target lacks, so it can be repeated.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "client/set_tables.h"

namespace gantry::client {

using Settings = std::map<std::string, std::string, std::less<>>;
Result<Settings> read_settings(Broker broker);
// The settings that `target` needs to serve the clients of `source`, and to reject all others.
Settings missing_settings(const Settings& source, const Settings& target);

// Fails if `to` admits a user that `from` does not, or has different rules for a user. That happens
// when a set was down while a user was changed.
Result<void> check_users_agree(Broker from, Broker to);

// Copies users with their ACL rules.
Result<void> copy_users(Broker from, Broker to);
Result<void> copy_quotas(Broker from, Broker to);

// Also replaces a group that has only default settings, as a consumer's heartbeat creates it, and
// copies the read bans of topics that the target does not have. Returns the groups that it stored.
Result<Names> copy_groups(Connections& connections, const SetTables& source, SetTables& target);

// Copies the request modes and read bans of a topic that the target has. Clients ask any set of a
// topic whether to pull or to pop.
Result<void> copy_reading_rules(Connections& connections, const SetTables& source,
                                SetTables& target, const std::string& topic);

// Where a group without an offset starts in a queue that has messages.
enum class StartAt : std::uint8_t {
  kFirstMessage,
  kFurthestGroup,  // the messages have been drained, so they are older than the group
  kOwnChoice,      // no offset is stored
};

// Gives the groups an offset in each of the target's queues in which they have none. Without one, a
// group that is stopped now would later start at the queue's end. Returns whether any was missing.
Result<bool> store_start_offsets(Connections& connections, SetTables& target,
                                 const std::string& topic, const Names& groups, StartAt start);

}  // namespace gantry::client

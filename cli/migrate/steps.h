// SPDX-License-Identifier: Apache-2.0
// The steps of a live migration.
#pragma once

#include <map>
#include <string>

#include "cli/migrate/migration.h"

namespace gantry::cli {

// Creates the users and rules that the targets lack. Fails where two brokers disagree about a user.
Result<void> copy_users(Migration& migration);
// The names of the users that the brokers store.
Result<client::Names> user_names(const Migration& migration);

// Fails if a target's settings would break clients or weaken access control, or if it would reject
// a group or a topic. Changes nothing.
Result<void> check_copy(const Migration& migration);
// Creates everything that the targets lack, users included. New topics are closed.
Result<void> copy_metadata(Migration& migration);

// Topics that have yet to move, each with the evidence that it is ordered.
using OrderedTopics = std::map<std::string, std::string, std::less<>>;
struct TopicOrder {
  OrderedTopics ordered;
  OrderedTopics undecided;  // only the user can decide these
  // Further topics in which an offline group has a backlog. No broker knows if it is orderly.
  OrderedTopics of_offline_groups;
};
Result<TopicOrder> find_ordered_topics(Migration& migration);

Result<void> show_migration(Migration& migration);

// Copies, and then makes topics writable on the targets and read-only on the sources.
Result<void> switch_writes(Migration& migration);

}  // namespace gantry::cli

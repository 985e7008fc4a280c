// SPDX-License-Identifier: Apache-2.0
// Finds the messages that clients would lose if a broker set, or one of its topics, became
// unreadable. Each function returns one text for each kind of message. `sets` are all sets that
// have the topics, because a stopped group may have offsets only on the others.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/set_tables.h"

namespace gantry::client {

using Reasons = std::vector<std::string>;

// The messages of the topic from the group's offsets on. Deleted messages do not count.
std::int64_t count_unconsumed(const SetTables& set, const std::string& topic,
                              std::string_view group, const QueueEnds& queues);

// The stored messages of the topic and its POP retry topics that a group has not consumed, or that
// no group consumes.
Result<Reasons> unconsumed_messages(Connections& connections, const SetTables& set, Sets sets,
                                    const std::string& topic);
// The same, and the topic's timers, open transactions and broadcast consumers that are behind.
// Delay levels are not counted by topic.
Result<Reasons> messages_left(Connections& connections, const SetTables& set, Sets sets,
                              const std::string& topic);
// For the whole set, with its delay levels, retries and dead letters.
Result<Reasons> messages_left(Connections& connections, const SetTables& set, Sets sets);

// The first few reasons in one line.
std::string join_reasons(const Reasons& reasons);

}  // namespace gantry::client

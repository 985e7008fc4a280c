// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kNoGroup, "The consumer group does not exist",
     "The name is misspelled, or `autoCreateSubscriptionGroup` is off and nobody has created the "
     "group.",
     "Compare the name with `gantry group list`. Create the group with `gantry group create`."},
    {Cause::kNotReadable, "Consuming is forbidden",
     "The topic's permission, the group's settings or `brokerPermission` forbid it.",
     "Check the one that the message names with `gantry topic describe` or `gantry group "
     "describe`, or in the broker's configuration."},
    {Cause::kNoSubscription, "The broker does not know the subscription",
     "The consumer's heartbeat has not arrived yet, or the members of the group subscribe to "
     "different things.",
     "After a start, this passes within 30 seconds. If it lasts, give all members the same "
     "subscriptions; `gantry group describe` shows the group's."},
    {Cause::kBadFilter, "The filter cannot be used",
     "The expression has a mistake, or it is SQL92 and `enablePropertyFilter` is off.",
     "Correct the expression at the place that the message names, or switch the key on.",
     "protocol/sql92.md"},
    {Cause::kNoOffset, "The group has no offset for this queue",
     "The group has never consumed from the queue.",
     "Nothing is wrong. The consumer starts where its own settings say."},
    {Cause::kBadOffset, "The offset is outside the queue",
     "The offset is negative or beyond the end of the queue, or retention has deleted its message.",
     "`gantry topic describe` shows the offsets of each queue, and `gantry group reset-offset` "
     "moves a group."},
    {Cause::kBadReceipt, "The receipt is not valid",
     "The receipt handle is malformed or out of date. Its invisible time may have ended.",
     "Use the newest handle of the message. If processing takes long, ask for a longer invisible "
     "time.",
     "guide/pop.md"},
    {Cause::kNoMessage, "The message was not found",
     "The id, key or time does not match, or retention has deleted the message.",
     "Search a longer period with `gantry message query`. `fileReservedTime` says how long "
     "messages are kept."},
    {Cause::kClientOffline, "The client is not connected",
     "The request needs a running producer or consumer of the group, and this broker has none that "
     "matches.",
     "Start the client, and wait for its first heartbeat. `gantry group describe` shows the "
     "members of a consumer group."},
    {Cause::kClientDoesNotAnswer, "The client does not answer the question",
     "The broker has passed a question on to a client that is stuck, has left, or does not support "
     "it.",
     "Read the client's log. Old clients, and some in other languages than Java, do not answer "
     "every question."},
    {Cause::kWrongLiteGroup, "The group cannot consume these lite topics",
     "The group is missing or disabled, is bound to another topic, or already consumes all lite "
     "topics.",
     "Create the group with the attribute lite.bind.topic, and use it only for that topic.",
     "guide/lite.md"},
    {Cause::kGroupInUse, "The group still has members",
     "A running member would create the group again with its next heartbeat.",
     "Stop the consumers first. `gantry group describe` lists them."},
});

}  // namespace

Section consuming_section() { return {"Groups and consuming", kRows}; }

}  // namespace gantry::errors

// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kNoGroup, "The consumer group does not exist",
     "The name is misspelled, or `autoCreateSubscriptionGroup` is off and the group was never "
     "created.",
     "Check the name with `gantry group list`, or create the group with `gantry group create`."},
    {Cause::kNotReadable, "Consuming is forbidden",
     "The topic's permission, the group's settings or `brokerPermission` forbid consuming.",
     "Check the reported setting with `gantry topic describe` or `gantry group describe`, or in "
     "the broker's configuration."},
    {Cause::kNoSubscription, "The broker does not know the subscription",
     "The consumer's heartbeat has not arrived yet, or the group's consumers have different "
     "subscriptions.",
     "After a start, the error clears within 30 seconds. If it persists, give all consumers the "
     "same subscriptions; `gantry group describe` shows the group's."},
    {Cause::kBadFilter, "The filter is invalid or disabled",
     "The expression is invalid, or it is SQL92 and `enablePropertyFilter` is off.",
     "Correct the expression at the reported position, or enable the key.",
     "reference/protocol/sql92.md"},
    {Cause::kNoOffset, "The group has no offset for this queue",
     "The group has never consumed from the queue.",
     "No action is needed. The consumer starts from its configured initial position."},
    {Cause::kBadOffset, "The offset is out of range",
     "The offset is negative or beyond the end of the queue, or retention has deleted its message.",
     "`gantry topic describe` shows each queue's offsets, and `gantry group reset-offset` resets a "
     "group's."},
    {Cause::kBadReceipt, "The receipt handle is invalid",
     "The handle is malformed or stale. Its invisible time may have expired.",
     "Use the message's latest handle. If processing is slow, request a longer invisible time.",
     "guide/pop.md"},
    {Cause::kNoMessage, "The message was not found",
     "The id, key or time does not match, or retention has deleted the message.",
     "Search a longer time range with `gantry message query`. `fileReservedTime` sets the "
     "retention time."},
    {Cause::kClientOffline, "The client is not connected",
     "The request needs a running producer or consumer of the group, and none that matches is "
     "connected to this broker.",
     "Start the client and wait for its first heartbeat. `gantry group describe` lists a group's "
     "consumers."},
    {Cause::kClientDoesNotAnswer, "The client did not respond",
     "The broker forwarded a request to a client that is stuck, has disconnected, or does not "
     "support it.",
     "Read the client's log. Old clients and some non-Java clients do not support every request."},
    {Cause::kWrongLiteGroup, "The group cannot consume these lite topics",
     "The group is missing or disabled, is bound to another topic, or already consumes all lite "
     "topics.",
     "Create the group with the attribute lite.bind.topic, and use it only for that topic.",
     "guide/lite.md"},
    {Cause::kGroupInUse, "The consumer group still has consumers",
     "A running consumer would recreate the group with its next heartbeat.",
     "Stop the consumers first. `gantry group describe` lists them."},
});

}  // namespace

Section consuming_section() { return {"Consumer groups and consuming", kRows}; }

}  // namespace gantry::errors

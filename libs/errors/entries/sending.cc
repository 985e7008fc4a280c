// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kNoTopic, "The topic does not exist",
     "The name is misspelled, the topic was never created, or none of its brokers is registered "
     "with the NameServer.",
     "Check the name with `gantry topic list`, or create the topic with `gantry topic create`. "
     "`gantry cluster` shows the registered brokers."},
    {Cause::kBadName, "The name is not allowed",
     "The topic or group name is empty, too long, or contains an illegal character.",
     "Use letters, digits, '-' and '_'. The message gives the rule."},
    {Cause::kReservedName, "The name is reserved",
     "The broker uses this topic or group internally.",
     "Choose another name. `gantry topic list --all` includes the system topics."},
    {Cause::kBadSettings, "The topic or group settings are invalid",
     "A queue count or attribute is invalid, or conflicts with the current settings.",
     "Correct the reported value. `gantry topic describe` and `gantry group describe` show the "
     "current settings."},
    {Cause::kNoQueue, "The queue does not exist",
     "The topic has fewer queues on this broker. The client's route may be stale.",
     "Clients refresh their routes within 30 seconds. If you select queues yourself, check them "
     "with `gantry topic describe`."},
    {Cause::kNotWritable, "The topic or broker is not writable",
     "The topic's permission, `brokerPermission` or `startAcceptSendRequestTimeStamp` forbids "
     "sending, or the broker set is being removed.",
     "Check the permission with `gantry topic describe`, and the two keys in the broker's "
     "configuration."},
    {Cause::kMessageTooLarge, "The message is too large",
     "The body exceeds `maxMessageSize`, or the properties are too many or too long.",
     "Send less, such as a reference to the data, or raise `maxMessageSize` on brokers and "
     "producers. The limit for properties is fixed."},
    {Cause::kBadMessage, "The message is invalid",
     "A tag, key or property is malformed or reserved, or the message combines incompatible "
     "features.",
     "Fix the producer. Retrying will not help."},
    {Cause::kWrongMessageType, "The message type does not match the topic",
     "A topic accepts one message type, such as NORMAL, FIFO or LITE.",
     "Check the type with `gantry topic describe`, and create a matching topic with `gantry topic "
     "create --type`."},
    {Cause::kMaybeStored, "The message may or may not be stored",
     "The leader changed or stopped during the send, or a quorum did not store the message within "
     "`syncFlushTimeout`.",
     "Resend it, and make consumers tolerate duplicates. If this happens often, run `gantry "
     "doctor`."},
    {Cause::kBadDeliveryTime, "The delivery time is not allowed",
     "The time is invalid, or more than `timerMaxDelaySec` ahead.",
     "Check the time unit and the producer's clock, or raise the limit.", "guide/later.md"},
    {Cause::kNotRecalled, "The message cannot be recalled",
     "The delivery time has passed, or the recall handle belongs to another topic or broker.",
     "Use the handle that the send returned, before the delivery time.", "guide/later.md"},
    {Cause::kNoTransaction, "No open transaction matches",
     "The transaction has ended or is awaiting the broker's check, or the request has the wrong "
     "message or producer group.",
     "Let the producer respond to the broker's transaction checks, which resolve every open "
     "transaction."},
    {Cause::kTooManyTransactions, "Too many transactions are open",
     "Producers begin transactions, but neither end them nor respond to transaction checks.",
     "Keep a producer of each group online, and have it respond to checks with a commit or "
     "rollback.",
     "reference/limits.md#table-limits"},
    {Cause::kTooManyLiteTopics, "There are too many lite topics or subscriptions",
     "The broker's memory limits lite topics, and `maxLiteSubscriptionCount` limits subscriptions.",
     "Expire lite topics with the attribute lite.topic.expiration, unsubscribe from unused ones, "
     "or raise the limit.",
     "guide/lite.md"},
    {Cause::kReplyNotDelivered, "The reply was not delivered",
     "The requester has disconnected, or the reply does not identify it.",
     "Build the reply from the request with the client's helper, and keep the requester running "
     "until the reply arrives.",
     "guide/request-reply.md"},
});

}  // namespace

Section sending_section() { return {"Topics and sending", kRows}; }

}  // namespace gantry::errors

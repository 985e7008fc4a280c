// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kNoTopic, "The topic does not exist",
     "The name is misspelled, the topic has not been created, or none of its brokers is registered "
     "at the NameServer.",
     "Compare the name with `gantry topic list`, and create the topic with `gantry topic create`. "
     "`gantry cluster` shows the registered brokers."},
    {Cause::kBadName, "The name is not allowed",
     "The name of a topic or group is empty, is too long, or contains a character that is not "
     "allowed.",
     "Use letters, digits, '-' and '_'. The message names the rule."},
    {Cause::kReservedName, "The name belongs to the system",
     "The broker uses this topic or group for its own work.",
     "Choose another name. `gantry topic list --all` includes the topics of the system."},
    {Cause::kBadSettings, "The settings of the topic or group are refused",
     "A number of queues or an attribute is not valid, or it conflicts with what exists.",
     "Correct the value that the message names. `gantry topic describe` and `gantry group "
     "describe` show the current settings."},
    {Cause::kNoQueue, "The queue does not exist",
     "The topic has fewer queues on this broker. The client's route may be out of date.",
     "Clients refresh their routes within 30 seconds. If you choose queues yourself, check them "
     "with `gantry topic describe`."},
    {Cause::kNotWritable, "The topic or broker takes no messages",
     "The topic's permission, `brokerPermission` or `startAcceptSendRequestTimeStamp` forbids "
     "sending. A broker set that is being removed takes no messages either.",
     "Check the permission with `gantry topic describe`, and the two keys in the broker's "
     "configuration."},
    {Cause::kMessageTooLarge, "The message is too large",
     "The body exceeds `maxMessageSize`, or there are too many or too long properties.",
     "Send less, for example a reference to the data. You can raise `maxMessageSize` on brokers "
     "and producers, but the limit for properties is fixed."},
    {Cause::kBadMessage, "The message is not valid",
     "A tag, key or property is malformed or reserved, or the message combines features that "
     "exclude each other.",
     "Change the producer. Sending the same message again will fail again."},
    {Cause::kWrongMessageType, "The topic has another type",
     "A topic takes one type of message, such as NORMAL, FIFO or LITE.",
     "Check its type with `gantry topic describe`, and make a topic of the right type with `gantry "
     "topic create --type`."},
    {Cause::kMaybeStored, "The message may or may not be stored",
     "The leader has changed or stopped while it stored the message, or the disks of a majority "
     "took longer than `syncFlushTimeout`.",
     "Send it again, and let consumers cope with a duplicate. If it happens often, run `gantry "
     "doctor`."},
    {Cause::kBadDeliveryTime, "The delivery time is not allowed",
     "The time is not valid, or it lies more than `timerMaxDelaySec` ahead.",
     "Check the unit of the time and the producer's clock, or raise the limit.", "guide/later.md"},
    {Cause::kNotRecalled, "The message cannot be recalled",
     "Its time has come, or the handle belongs to another topic or broker.",
     "Use the handle that the send returned, before the delivery time.", "guide/later.md"},
    {Cause::kNoTransaction, "No open transaction matches",
     "The transaction has already ended or now waits for the broker's check, or the request names "
     "the wrong message or producer group.",
     "Let the producer answer the broker's checks. They settle every transaction that is still "
     "open."},
    {Cause::kTooManyTransactions, "Too many transactions are open",
     "Producers begin transactions, but neither end them nor answer the broker's checks.",
     "Keep a producer of each group online, and let it answer checks with a commit or a rollback.",
     "operations/limits.md#what-stays"},
    {Cause::kTooManyLiteTopics, "There are too many lite topics or subscriptions",
     "The broker's memory limits the lite topics, and `maxLiteSubscriptionCount` limits the "
     "subscriptions to them.",
     "Let lite topics expire with the attribute lite.topic.expiration, unsubscribe from finished "
     "ones, or raise the limit.",
     "guide/lite.md"},
    {Cause::kReplyNotDelivered, "The reply has not reached the requester",
     "The requester is no longer connected, or the reply does not name it.",
     "Make the reply from the request with the client's helper, and keep the requester running "
     "until the reply arrives.",
     "guide/request-reply.md"},
});

}  // namespace

Section sending_section() { return {"Topics and sending", kRows}; }

}  // namespace gantry::errors

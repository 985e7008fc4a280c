# SPDX-License-Identifier: Apache-2.0
"""One success and one error of each gRPC method."""

import time

from parity.shapes import of_message
from rpc.client import Client, message, ok, time_of
from wire.framework import unique, wait

METHODS = [
    "QueryRoute",
    "QueryAssignment",
    "Telemetry",
    "Heartbeat",
    "NotifyClientTermination",
    "SendMessage",
    "ReceiveMessage",
    "AckMessage",
    "ChangeInvisibleDuration",
    "ForwardMessageToDeadLetterQueue",
    "EndTransaction",
    "RecallMessage",
    "SyncLiteSubscription",
]


def connect(context, **options):
    return Client(context.grpc[0], context.user, **options)


def topic_of(context, kind):
    return context.topic("topic", 1, attributes=f"+message.type={kind}")


def consumer(context, topic):
    client, group = connect(context), context.group("group")
    ok(client.introduce(topic, group))
    return client, group


def case(client, name, **fields):
    return name, of_message(client.call(name.split()[0], **fields))


def grpc_sessions(context):
    topic, group, client = topic_of(context, "NORMAL"), context.group("group"), connect(context)
    named = {"topic": {"name": topic}, "endpoints": client.endpoints}
    yield "Telemetry ok producer", of_message(connect(context).introduce(topic))
    yield "Telemetry ok", of_message(client.introduce(topic, group))
    yield "Telemetry error", telemetry_error(connect(context), topic)
    yield case(client, "QueryRoute ok", **named)
    yield case(client, "QueryRoute error", **{**named, "topic": {"name": unique("missing")}})
    yield case(client, "QueryAssignment ok", group={"name": group}, **named)
    yield case(client, "QueryAssignment error", group={"name": "a b"}, **named)
    yield case(client, "Heartbeat ok", group={"name": group}, client_type="SIMPLE_CONSUMER")
    yield case(connect(context, client_id=""), "Heartbeat error", group={"name": group}, client_type="SIMPLE_CONSUMER")
    yield case(client, "NotifyClientTermination ok", group={"name": group})
    yield case(connect(context, client_id=""), "NotifyClientTermination error", group={"name": group})


def telemetry_error(client, topic):
    """A server may refuse settings with a status, or by ending the stream."""
    try:
        return {"refused": str(client.introduce(topic, "a b").status.code != 20000)}
    except (StopIteration, AssertionError, OSError, RuntimeError):
        return {"refused": "True"}


def grpc_messages(context):
    topic = topic_of(context, "NORMAL")
    client, group = consumer(context, topic)
    yield case(client, "SendMessage ok", messages=[message(topic, properties={"colour": "red"}, tag="paid", keys=["order-1"])])
    yield case(client, "SendMessage error", messages=[message(topic, message_group="g")])
    (first,) = client.take(topic, group)
    yield "ReceiveMessage ok", of_message(first)
    yield "ReceiveMessage error", of_message(client.answers("ReceiveMessage", client.begin_receive(topic, group, invisible=0))[0])
    yield "ReceiveMessage error nothing new", of_message(client.answers("ReceiveMessage", client.begin_receive(topic, group))[0])
    hidden = client.hide(group, first, 30)
    yield "ChangeInvisibleDuration ok", of_message(hidden)
    yield "ChangeInvisibleDuration error", of_message(client.hide(group, first, -1))
    yield "AckMessage error replaced handle", of_message(client.ack(group, first))
    first.system_properties.receipt_handle = hidden.receipt_handle
    yield "AckMessage ok", of_message(client.ack(group, first))
    yield "AckMessage ok again", of_message(client.ack(group, first))
    client.send(topic)
    (second,) = client.take(topic, group)
    dead = {"group": {"name": group}, "topic": {"name": topic}, "message_id": second.system_properties.message_id}
    yield case(client, "ForwardMessageToDeadLetterQueue ok", receipt_handle=second.system_properties.receipt_handle, **dead)
    yield case(client, "ForwardMessageToDeadLetterQueue error", **{**dead, "group": {"name": "a b"}})


def grpc_expired_handles(context):
    topic = topic_of(context, "NORMAL")
    client, group = consumer(context, topic)
    client.send(topic)
    (expired,) = client.take(topic, group, invisible=10)
    end = time.time() + 10.5
    wait(lambda: time.time() > end, "the end of the invisible time")
    yield "ChangeInvisibleDuration error expired handle", of_message(client.hide(group, expired, 10))
    client.send(topic)
    (expired, *_) = client.take(topic, group, invisible=10, count=1)
    end = time.time() + 10.5
    wait(lambda: time.time() > end, "the end of the invisible time")
    yield "AckMessage error expired handle", of_message(client.ack(group, expired))


def grpc_transactions(context):
    topic, client = topic_of(context, "TRANSACTION"), connect(context)
    client.introduce(topic)
    sent = client.send(topic, message_type="TRANSACTION")
    end = {"topic": {"name": topic}, "message_id": sent.message_id, "resolution": "COMMIT"}
    yield case(client, "EndTransaction error", transaction_id="", **end)
    yield case(client, "EndTransaction ok", transaction_id=sent.transaction_id, **end)
    reader, group = consumer(context, topic)
    yield "ReceiveMessage ok committed", of_message(reader.take(topic, group)[0])


def grpc_timers(context):
    topic, client = topic_of(context, "DELAY"), connect(context)
    context.to_broker().call(25, {}, b"recallMessageEnable=true\n")
    sent = client.send(topic, delivery_timestamp=time_of(time.time() + 600))
    yield case(client, "RecallMessage ok", topic={"name": topic}, recall_handle=sent.recall_handle)
    yield case(client, "RecallMessage error", topic={"name": topic}, recall_handle="none")


def grpc_lite_topics(context):
    topic, client = topic_of(context, "LITE"), connect(context)
    group = context.group("group", attributes={"+lite.bind.topic": topic})
    client.introduce(topic, group, kind="LITE_PUSH_CONSUMER")
    change = {"action": "PARTIAL_ADD", "topic": {"name": topic}, "lite_topic_set": ["chat"]}
    yield case(client, "SyncLiteSubscription ok", group={"name": group}, **change)
    yield case(client, "SyncLiteSubscription error", group={"name": "a b"}, **change)


SCENARIOS = [grpc_sessions, grpc_messages, grpc_expired_handles, grpc_transactions, grpc_timers, grpc_lite_topics]

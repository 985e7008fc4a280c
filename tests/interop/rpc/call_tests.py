# SPDX-License-Identifier: Apache-2.0
"""Single gRPC calls: what clients rely on but do not show, and messages that cross between the protocols."""

import gzip
import hashlib
import time
import zlib

from rpc.client import Client, message, ok, protocol, status, time_of
from rpc.client_tests import differs, topic_of
from wire.framework import check, equal, send, test, unique, wait_records


def connect(context, **options):
    return Client(context.grpc[0], context.user, **options)


def consumer(context, topic, **config):
    client, group = connect(context), context.group(**config)
    ok(client.introduce(topic, group))
    return client, group


@test("call.route")
def route(context):
    client, topic = connect(context), topic_of(context, "FIFO", 3)
    queues = ok(client.route(topic)).message_queues
    equal([(q.id, q.broker.name, q.broker.id, q.permission, list(q.accept_message_types)) for q in queues],
          [(i, "broker-a", 0, protocol().READ_WRITE, [protocol().FIFO]) for i in range(3)], "queues")
    equal(queues[0].broker.endpoints, protocol().Endpoints(**client.endpoints), "endpoints")
    admin = Client(context.grpc[0], context.admin)  # the application has no permission on these names
    equal([status(admin.route(name)) for name in ("no-such-topic", "a b", "TBW102")], ["TOPIC_NOT_FOUND", "ILLEGAL_TOPIC", "ILLEGAL_TOPIC"], "refusals")
    equal(status(connect(context, client_id="").route(topic)), "CLIENT_ID_REQUIRED", "without an id")


@test("call.assignment")
def assignment(context):
    topic = topic_of(context, "FIFO", 3)
    for in_order, ids in ((False, [-1]), (True, [0, 1, 2])):
        client, group = consumer(context, topic, consumeMessageOrderly=in_order)
        answer = ok(client.call("QueryAssignment", topic={"name": topic}, group={"name": group}, endpoints=client.endpoints))
        equal([one.message_queue.id for one in answer.assignments], ids, "queues")


@test("call.settings")
def settings(context):
    topic = topic_of(context, "NORMAL")
    got = ok(connect(context).introduce(topic)).settings
    equal((got.publishing.max_body_size, got.publishing.validate_message_type, got.backoff_policy.max_attempts,
           got.backoff_policy.exponential_backoff.initial.ToMilliseconds(), got.request_timeout.seconds), (4 << 20, True, 3, 10, 3), "of a producer")
    got = ok(connect(context).introduce(topic, context.group(retryMaxTimes=4, consumeMessageOrderly=True))).settings
    equal((got.subscription.fifo, got.subscription.receive_batch_size, got.subscription.long_polling_timeout.seconds, got.backoff_policy.max_attempts,
           [delay.seconds for delay in got.backoff_policy.customized_backoff.next][:4]), (True, 32, 20, 5, [1, 5, 10, 30]), "of a consumer")


@test("call.a-new-group-consumes-a-fifo-topic-in-order")
def new_group_in_order(context):
    differs(context, "the proxy creates every group with concurrent delivery")
    for kind, in_order in (("FIFO", True), ("NORMAL", False)):
        for address in context.grpc:
            topic, group, client = topic_of(context, kind), unique("wiregroup"), Client(address, context.user)
            equal(ok(client.introduce(topic, group)).settings.subscription.fifo, in_order, f"the settings for a {kind} topic")
            for body in (b"first", b"second"):
                client.send(topic, body, **({"message_group": "key"} if in_order else {}))
            client.take(topic, group, count=1)
            equal(not client.receive(topic, group, wait=1), in_order, "the second message waits")


@test("call.a-push-consumer-gets-the-filter-of-its-settings")
def filter_of_settings(context):
    """Java's push consumer keeps its first filter in its requests."""
    differs(context, "the proxy uses the filter of the request")
    for address in context.grpc:
        topic, group, client = topic_of(context, "NORMAL"), context.group(), Client(address, context.user)

        def delivered(requested):
            for tag in "ABC":
                client.send(topic, tag.encode(), tag=tag)
            got = client.take(topic, group, tags=requested)
            ok(client.ack(group, *got))
            return [one.body for one in got]

        ok(client.introduce(topic, group, kind="PUSH_CONSUMER", tags="A"))
        equal(delivered("A"), [b"A"], "at first")
        for _ in range(2):
            ok(client.introduce(topic, group, kind="PUSH_CONSUMER", tags="B"))
            equal(delivered("A"), [b"B"], "after the settings have changed")
        ok(client.introduce(topic, group, kind="PUSH_CONSUMER", tags="A"))
        equal(delivered("A"), [b"A"], "after they have changed back")
        equal(delivered("C"), [b"C"], "after unsubscribe() and subscribe()")


@test("call.illegal-messages")
def illegal(context):
    client, topic, later = connect(context), topic_of(context, "NORMAL"), topic_of(context, "DELAY")
    cases = [("MESSAGE_CORRUPTED", []), ("MESSAGE_CORRUPTED", [message(topic), message(later)]),
             ("MESSAGE_BODY_EMPTY", [message(topic, b"")]), ("MESSAGE_BODY_TOO_LARGE", [message(topic, bytes((4 << 20) + 1))]),
             ("ILLEGAL_MESSAGE_TAG", [message(topic, tag="a|b")]), ("ILLEGAL_MESSAGE_KEY", [message(topic, keys=["a\2b"])]),
             ("ILLEGAL_MESSAGE_ID", [message(topic, message_id="")]), ("ILLEGAL_MESSAGE_GROUP", [message(topic, message_group="g" * 64)]),
             ("ILLEGAL_MESSAGE_PROPERTY_KEY", [message(topic, properties={"DELAY": "3"})]),
             ("ILLEGAL_MESSAGE_PROPERTY_KEY", [message(topic, properties={"a": "b\2DELAY\0013"})]),
             ("MESSAGE_PROPERTIES_TOO_LARGE", [message(topic, properties={f"p{i}": "v" for i in range(129)})]),
             ("MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", [message(topic, message_group="g")]),
             ("ILLEGAL_DELIVERY_TIME", [message(later, delivery_timestamp=time_of(time.time() + 100 * 86400))])]
    equal([status(client.call("SendMessage", messages=messages)) for _, messages in cases], [code for code, _ in cases], "statuses")


@test("call.message-groups-have-the-same-queues")
def hashing(context):
    topic = topic_of(context, "FIFO", 8)
    client, group = consumer(context, topic)
    keys = ["a", "order-4711", "customer-1", "customer-2", "polygenelubricants", "\u8ba2\u5355"]
    for key in keys:
        client.send(topic, message_group=key)
    queues = {m.system_properties.message_group: m.system_properties.queue_id for m in client.take(topic, group, len(keys))}
    equal([queues[key] for key in keys], [0, 3, 5, 1, 2, 7], "queues")


@test("call.nothing-to-receive")
def nothing(context):
    topic = topic_of(context, "NORMAL")
    client, group = consumer(context, topic)
    began = time.monotonic()
    equal(status(client.answers("ReceiveMessage", client.begin_receive(topic, group, wait=20))[0]), "MESSAGE_NOT_FOUND", "status")
    check(time.monotonic() - began > 19, "it has not waited")


@test("call.tags-with-the-same-hash")
def same_hash(context):
    topic = topic_of(context, "NORMAL")
    client, group = consumer(context, topic)
    for tag in ("Aa", "BB"):
        client.send(topic, tag.encode(), tag=tag)
    equal([m.body for m in client.take(topic, group, tags="BB")], [b"BB"], "bodies")


@test("call.receipts")
def receipts(context):
    topic = topic_of(context, "NORMAL")
    client, group = consumer(context, topic)
    client.send(topic)
    first, = client.take(topic, group, invisible=3600)
    first.system_properties.receipt_handle = ok(client.hide(group, first, 1)).receipt_handle
    second, = client.take(topic, group)
    equal(second.system_properties.delivery_attempt, 2, "attempt")
    equal([status(client.ack(group, one)) for one in (first, second, second)], ["INVALID_RECEIPT_HANDLE", "OK", "OK"], "acks")
    late = client.ack(group, first).status
    check(late.message.startswith("INVALID_RECEIPT_HANDLE"), "the overall status names its code", late)


@test("call.a-poll-without-a-polling-time-leaves-half-of-the-request-timeout", slow=True)
def implied_poll(context):
    """As older clients poll. The deadline is 30 s, so the poll ends after 15 s instead of the maximum of 20 s."""
    topic = topic_of(context, "NORMAL")
    client, group = consumer(context, topic)
    subscription = {"group": {"name": group}, "subscriptions": [{"topic": {"name": topic}, "expression": {"type": "TAG", "expression": "*"}}]}
    client.tell(settings={"client_type": "SIMPLE_CONSUMER", "subscription": subscription, "request_timeout": time_of(30),
                          "user_agent": {"language": "JAVA", "version": "5.0.3"}})
    ok(client.command())
    stream = client.begin("ReceiveMessage", group={"name": group}, batch_size=1, invisible_duration=time_of(60),
                          message_queue={"topic": {"name": topic}, "id": -1, "broker": {"name": "broker-a"}},
                          filter_expression={"type": "TAG", "expression": "*"})
    other, other_group = consumer(context, topic)
    equal(other.receive(topic, other_group, wait=17), [], "a longer poll")
    other.send(topic)
    equal(client.received(stream), [], "messages of the poll that has ended")


@test("call.errors-have-the-words-that-programs-match")
def error_words(context):
    topic = topic_of(context, "NORMAL")
    client, group = consumer(context, topic)
    client.send(topic)
    one, = client.take(topic, group)
    too_long = 13 * 3600
    receive = client.answers("ReceiveMessage", client.begin_receive(topic, group, invisible=too_long))[0]
    for response in (receive, client.hide(group, one, too_long)):
        check("the invisibleTime is too large. max is 43200000" in response.status.message, "13 hours", response)
    one.system_properties.receipt_handle = "no handle"
    for response in (client.hide(group, one, 20), client.ack(group, one)):
        check("Parse failed, dataList size 2" in str(response), "a malformed handle", response)


@test("call.a-producer-whose-heartbeat-names-a-group-gets-checks")
def producer_heartbeat(context):
    client, topic = connect(context), topic_of(context, "TRANSACTION")
    ok(client.introduce(topic))
    sent = client.send(topic, message_type="TRANSACTION", born_timestamp=time_of(time.time()))
    ok(client.call("Heartbeat", group={"name": context.group()}, client_type="PRODUCER"))
    asked = client.command().recover_orphaned_transaction_command
    equal(asked.message.system_properties.message_id, sent.message_id, "the checked message")


@test("call.checks-go-to-the-sender-while-it-is-connected")
def checks_of_sender(context):
    differs(context, "the proxy asks any producer of the topic")
    topic = topic_of(context, "TRANSACTION")
    sender, other = Client(context.grpc[-1], context.user), connect(context)
    for client in (sender, other):
        ok(client.introduce(topic))

    def send_half(client):
        return client.send(topic, message_type="TRANSACTION", born_timestamp=time_of(time.time()))

    def answer_a_check(client):
        asked = client.command().recover_orphaned_transaction_command
        message_id = asked.message.system_properties.message_id
        ids = {"message_id": message_id, "transaction_id": asked.transaction_id}
        ok(client.call("EndTransaction", topic={"name": topic}, resolution="COMMIT", source="SOURCE_SERVER_CHECK", **ids))
        return message_id

    waiting = {send_half(sender).message_id for _ in range(4)}
    own = send_half(other).message_id
    equal(answer_a_check(other), own, "the first check of the other producer")
    while waiting:
        waiting.discard(answer_a_check(sender))
    orphan = send_half(sender).message_id
    sender.close()
    while answer_a_check(other) != orphan:
        pass


@test("call.properties-that-are-not-reserved")
def unreserved(context):
    """A consumer finds the message group among the properties, and can send those on."""
    first, second = topic_of(context, "FIFO"), topic_of(context, "FIFO")
    client, group = consumer(context, first, consumeMessageOrderly=True)
    client.send(first, b"created", {"shop": "north"}, message_group="order-7")
    (one,) = client.take(first, group)
    equal(one.user_properties.get("__SHARDINGKEY"), "order-7", "the message group")
    client.send(second, one.body, dict(one.user_properties), message_group="parcel-1")
    with context.to_broker() as broker:
        properties = wait_records(broker, second, 1)[0]["properties"]
        equal((properties["__SHARDINGKEY"], properties["shop"]), ("parcel-1", "north"), "the properties that are sent on")
    client.send(topic_of(context, "TRANSACTION"), b"paid", {"CHECK_IMMUNITY_TIME_IN_SECONDS": "60"}, message_type="TRANSACTION")


@test("call.the-same-attempt-gets-the-same-messages")
def attempt(context):
    topic = topic_of(context, "FIFO")
    client, group = consumer(context, topic, consumeMessageOrderly=True)
    client.send(topic, message_group="g")
    client.take(topic, group, attempt_id="one")
    equal([len(client.receive(topic, group, attempt_id=name)) for name in ("other", "one")], [0, 1], "messages")


@test("cross.from-remoting")
def from_remoting(context):
    topic = topic_of(context, "NORMAL")
    with context.to_broker() as broker:
        send(broker, topic, b"old", properties={"TAGS": "paid", "KEYS": "k1 k2", "UNIQ_KEY": "AB" * 16, "color": "gr\u00fcn"}, j="2")
    client, group = consumer(context, topic)
    got, = client.take(topic, group)
    system = got.system_properties
    equal((got.body, dict(got.user_properties), system.tag, list(system.keys), system.message_id, system.delivery_attempt, system.body_digest.checksum),
          (b"old", {"color": "gr\u00fcn"}, "paid", ["k1", "k2"], "AB" * 16, 3, hashlib.md5(b"old").hexdigest().upper()), "message")


@test("cross.to-remoting")
def to_remoting(context):
    topic = topic_of(context, "FIFO")
    sent = connect(context).send(topic, b"new", {"color": "red"}, tag="paid", keys=["k1", "k2"], message_group="g", trace_context="t")
    with context.to_broker() as broker:
        record, = wait_records(broker, topic, 1)
    wanted = {"TAGS": "paid", "KEYS": "k1 k2", "UNIQ_KEY": sent.message_id, "color": "red", "__SHARDINGKEY": "g", "TRACE_CONTEXT": "t"}
    equal((record["body"], record["reconsumeTimes"], {name: record["properties"].get(name) for name in wanted}), (b"new", 0, wanted), "record")


@test("cross.compressed-bodies")
def compressed(context):
    differs(context, "the proxy calls zlib bodies gzip, and stores gzip as if it were zlib")
    topic, body = topic_of(context, "NORMAL"), b"much the same " * 50_000
    client, group = consumer(context, topic)
    client.send(topic, gzip.compress(body), body_encoding="GZIP")
    with context.to_broker() as broker:
        check(wait_records(broker, topic, 1)[0]["body"] == body, "remoting gets another body")
        for _ in range(5):  # more than one answer holds, once they are unpacked
            send(broker, topic, zlib.compress(body), sys_flag=1)
    got = [(m.body == body, m.system_properties.body_encoding, m.system_properties.delivery_attempt) for m in client.take(topic, group, 6)]
    equal(got, [(True, protocol().IDENTITY, 1)] * 6, "messages")


@test("cross.compressed-bodies-above-the-size-limit")
def large_compressed(context):
    topic, body = topic_of(context, "NORMAL"), b"row;" * (5 << 18)
    client, group = consumer(context, topic)
    client.send(topic, gzip.compress(body), body_encoding="GZIP")
    with context.to_broker() as broker:
        send(broker, topic, zlib.compress(body), sys_flag=1)
    any_header = 47
    for one in client.take(topic, group, 2):
        is_compressed = one.system_properties.body_encoding == protocol().GZIP
        check((zlib.decompress(one.body, any_header) if is_compressed else one.body) == body, "another body")


@test("call.batch")
def batch(context):
    differs(context, "the proxy answers for a batch as a whole")
    topic = topic_of(context, "FIFO", 8)
    client, messages = connect(context), [message(topic, message_group="g") for _ in range(3)]
    client.send(topic, message_group="g")
    equal([(entry.message_id, entry.offset) for entry in ok(client.call("SendMessage", messages=messages)).entries],
          [(one["system_properties"]["message_id"], 1 + i) for i, one in enumerate(messages)], "entries")


@test("call.send-to-a-light-message-queue")
def light_queue(context):
    topic, queue = topic_of(context, "NORMAL"), "%LMQ%" + unique("door")
    ok(connect(context).call("SendMessage", messages=[message(topic, b"open", {"INNER_MULTI_DISPATCH": queue})]))
    with context.to_broker() as broker:
        equal([record["body"] for record in wait_records(broker, queue, 1)], [b"open"], "bodies")

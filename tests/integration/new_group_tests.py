# SPDX-License-Identifier: Apache-2.0
"""Where new consumer groups begin, and in which order they consume."""
import functools
import json

from grpc_tests import GROUP, TOPIC, one_broker, start
from harness.broker import send_ext
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import test
from harness.tool import gantry
from harness.wait import until
from rpc.client import Client, ok
from wire.framework import heartbeat_body

QUERY_CONSUMER_OFFSET, NOT_FOUND = 14, 22


@test("new-group.misses-nothing-since-its-first-heartbeat")
def first_heartbeat(context):
    """The stock client asks where to begin some time after its heartbeat; what came meanwhile belongs to the group."""
    broker = context.broker("accessMessageInMemoryMaxRatio=0")  # else a short queue is read from its first message on
    broker.start()
    broker.create_topic("Begin", 2)

    def begin(client, group, queue):
        return client.call(QUERY_CONSUMER_OFFSET, {"consumerGroup": group, "topic": "Begin", "queueId": str(queue)})

    with broker.connect() as client:
        def send(body):
            assert client.call(310, send_ext("Begin", 0), body).code == 0

        def say(group, where):
            assert client.call(34, body=heartbeat_body("it@1", group, ["Begin"], where=where)).code == 0

        for _ in range(3):
            send(b"before")
        say("latest", "CONSUME_FROM_LAST_OFFSET")
        say("all", "CONSUME_FROM_FIRST_OFFSET")
        for _ in range(2):
            send(b"after")
        say("latest", "CONSUME_FROM_LAST_OFFSET")
        assert begin(client, "latest", 0).ext["offset"] == "3", "the first message after the first heartbeat"
        assert begin(client, "latest", 1).ext["offset"] == "0", "the first message there ever is"
        assert begin(client, "all", 0).code == NOT_FOUND, "the client begins with the first message by itself"
        assert begin(client, "offline", 0).code == NOT_FOUND


@test("new-group.misses-nothing-if-the-broker-restarts")
def restart(context):
    broker = context.broker("accessMessageInMemoryMaxRatio=0")
    broker.start()
    broker.create_topic("Begin", 1)

    def heartbeat(client):
        assert client.call(34, body=heartbeat_body("it@1", "latest", ["Begin"], where="CONSUME_FROM_LAST_OFFSET")).code == 0

    def begin(is_back=True):
        with broker.connect() as client:
            if is_back:
                heartbeat(client)
            return client.call(QUERY_CONSUMER_OFFSET, {"consumerGroup": "latest", "topic": "Begin", "queueId": "0"}).ext.get("offset")

    with broker.connect() as client:
        assert client.call(310, send_ext("Begin", 0), b"before").code == 0
        heartbeat(client)
        assert client.call(310, send_ext("Begin", 0), b"after").code == 0
    for stop, source in ((broker.kill, "the log"), (broker.stop, "the snapshot")):
        stop()
        broker.start()
        assert (begin(is_back=False), begin()) == ("1", "1"), f"the start position in {source}"
    with broker.connect() as client:
        assert client.call(207, {"groupName": "latest", "cleanOffset": "true"}).code == 0
    assert begin() == "2", "a group that was deleted is new again"
    broker.stop()
    broker.start()
    with broker.connect() as client:
        assert client.call(215, {"topic": "Begin"}).code == 0
        broker.create_topic("Begin", 1)
        assert client.call(310, send_ext("Begin", 0), b"while it is away").code == 0
    assert begin() == "0", "a group that is older than its recreated topic may only have lost its connection"


@test("new-group.misses-nothing-since-its-grpc-client-came")
def first_settings(context):
    broker = one_broker(context, "accessMessageInMemoryMaxRatio=0")
    producer, consumer = Client(broker.grpc), Client(broker.grpc)
    producer.send(TOPIC, b"before")
    ok(consumer.introduce(TOPIC, GROUP))
    after = [b"first", b"second", b"third"]
    for body in after:
        producer.send(TOPIC, body)
    assert [one.body for one in consumer.receive(TOPIC, GROUP)] == after


@test("new-group.consumes-a-fifo-topic-in-order-unless-told-otherwise")
def order(context):
    names = NameServer(context)
    members = Group(context, f"namesrvAddr={names.address}", "flushDiskType=SYNC_FLUSH")
    start(*members.members)
    until("the leader to register", lambda: names.master("BenchmarkTest"))
    run = functools.partial(gantry, names.address)
    follower = members.followers(members.leader())[0]
    cases = (("FIFO", (), True), ("FIFO", ("--delivery", "concurrent"), False), ("NORMAL", (), False))
    for number, (kind, options, in_order) in enumerate(cases):
        topic, group, client = f"topic{number}", f"group{number}", Client(follower.grpc)
        run("topic", "create", topic, "--type", kind, "--queues", 1)
        run("group", "create", group, *options)
        assert ok(client.introduce(topic, group)).settings.subscription.fifo == in_order, (kind, options)
        for body in (b"first", b"second"):
            client.send(topic, body, **({"message_group": "key"} if kind == "FIFO" else {}))
        client.take(topic, group, count=1)
        assert bool(client.receive(topic, group, wait=0 if in_order else 5)) != in_order, (kind, options)
        assert json.loads(run("group", "create", group, *options, "--json").stdout)["changedBrokers"] == []


@test("new-group.keeps-order-when-a-running-consumer-adds-a-fifo-topic")
def order_later(context):
    names = NameServer(context)
    members = Group(context, f"namesrvAddr={names.address}", "flushDiskType=SYNC_FLUSH")
    start(*members.members)
    until("the leader to register", lambda: names.master("BenchmarkTest"))
    run = functools.partial(gantry, names.address)
    port = members.followers(members.leader())[0].grpc
    run("topic", "create", "plain", "--type", "NORMAL", "--queues", 1)
    run("topic", "create", "ordered", "--type", "FIFO", "--queues", 1)
    running, producer = Client(port), Client(port)
    assert not ok(running.introduce("plain", "both", kind="PUSH_CONSUMER")).settings.subscription.fifo
    for body in (b"a", b"b"):
        producer.send("plain", body)
    assert len(running.take("plain", "both", 2)) == 2
    assert "already exists" in run("group", "create", "both").stdout

    bodies = [b"first", b"second", b"third"]
    for body in bodies:
        producer.send("ordered", body, message_group="key")
    (first,) = running.take("ordered", "both")  # it would process a batch concurrently
    assert first.body == bodies[0]
    assert not running.receive("ordered", "both", wait=0)
    running.ack("both", first)
    restarted = Client(port)
    assert ok(restarted.introduce("ordered", "both", kind="PUSH_CONSUMER")).settings.subscription.fifo
    assert [one.body for one in restarted.take("ordered", "both")] == bodies[1:]
    run("group", "create", "both", "--delivery", "fifo")  # confirms it, so it needs no --update

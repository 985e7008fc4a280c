# SPDX-License-Identifier: Apache-2.0
"""Every queue with messages, and every waiting client, is served within a bounded number of rounds."""

import functools
import itertools
import json
import time

from dedup_tests import TOPIC, batch, create, wait_for_route
from grpc_tests import start
from harness.broker import pull, pull_ext
from harness.mock_s3 import MockS3
from harness.namesrv import NameServer
from harness.quotas import limit
from harness.runner import test
from harness.tiered_sets import FAILURES, offload
from harness.transactions import Producer
from harness.wait import until
from rpc.client import Client
from tier_tests import bodies, pop, tiered, topic_ext
from wire import remoting
from wire.framework import send, send_ext

POP, ACK, NOTIFICATION, POLLING_INFO, POP_LITE = 200050, 200051, 200054, 200055, 200070


def started(context, *settings):
    broker = context.broker(*settings)
    start(broker)
    return broker


def backlog(client, queues, topic="T", count=100, size=0, **settings):
    """Each body is the id of its queue."""
    assert client.call(17, {**topic_ext(topic, queues), **settings}).code == 0
    for queue in range(queues):
        send(client, topic, batch(*[((b"%d" % queue).ljust(size), {})] * count), queue=queue, m="true")


def one(client, group="g", **more):
    (record,) = remoting.decode_records(pop(client, group, "T", maxMsgNums="1", **more).body)
    return record


def pop_ext(**more):
    return {"consumerGroup": "g", "topic": "T", "queueId": "-1", "maxMsgNums": "1", "maxMsgNum": "1", "initMode": "0",
            "invisibleTime": "600000", "pollTime": "0", "bornTime": str(int(time.time() * 1000)), **more}


def ack(client, response):
    (record,) = remoting.decode_records(response.body)
    properties = record["properties"]
    offset = properties.get("INNER_MULTI_QUEUE_OFFSET", str(record["queueOffset"]))
    handle = f"0 {response.ext['popTime']} 600000 {response.ext['reviveQid']} 0 broker-a 0 {offset}"
    fields = pop_ext(queueId="0", offset=offset, extraInfo=handle, liteTopic=properties.get("__LITE_TOPIC", ""))
    assert client.call(ACK, fields).code == 0
    return record["body"]


@test("fairness.other-requests-do-not-move-a-groups-rotation")
def rotation(context):
    with started(context).connect() as client:
        backlog(client, 8)
        backlog(client, 8, "U")
        others = {"group": lambda: one(client, "other"), "topic": lambda: pop(client, "g", "U", maxMsgNums="1"),
                  "notification": lambda: client.call(NOTIFICATION, pop_ext()), "one queue": lambda: one(client, queueId="3")}
        for name, other in others.items():
            assert {other() and one(client)["queueId"] for _ in range(8)} == set(range(8)), name


@test("fairness.retries-and-new-messages-take-turns")
def retries(context):
    with started(context).connect() as client:
        backlog(client, 2)
        assert client.call(200, {}, b'{"groupName":"g"}').code == 0
        assert client.call(17, topic_ext("%RETRY%g_T")).code == 0
        for _ in range(50):
            send(client, "%RETRY%g_T", b"retry", l=str(2**31 - 1))
        records = [one(client, invisibleTime="0") for _ in range(24)]
        served = {(record["body"], record["reconsumeTimes"] > 0) for record in records[12:]}
        assert served == set(itertools.product((b"retry", b"0", b"1"), (False, True))), served


@test("fairness.the-priority-factor-is-counted-for-each-group")
def priority_factor(context):
    with started(context).connect() as client:
        backlog(client, 4, attributes="+message.type=PRIORITY")
        assert client.call(200, {}, b'{"groupName":"g","attributes":{"+priority.factor":"50"}}').code == 0
        served = [one(client, group)["queueId"] for group in ("strict", "g") * 8]
        assert served[::2] == [3] * 8 and served[1::2] == [3, 0, 3, 1, 3, 2, 3, 3], served


def lite_group(client):
    assert client.call(17, {**topic_ext("T"), "attributes": "+message.type=LITE"}).code == 0
    assert client.call(200, {}, b'{"groupName":"g","attributes":{"+lite.bind.topic":"T"}}').code == 0


def subscribe(client, name, *lites):
    entry = {"action": "PARTIAL_ADD", "clientId": name, "group": "g", "topic": "T", "liteTopicSet": lites, "version": 0}
    until("the feature level", lambda: client.call(200071, {}, json.dumps({"subscriptionSet": [entry]}).encode()).code == 0)


def waiting_consumers(code, context):
    """Like a push consumer, each polls again before it acknowledges."""
    broker = started(context)
    with broker.connect() as client, broker.connect() as consumers:
        if code == POP_LITE:
            lite_group(client)
            for name in "ab":
                subscribe(client, name, "chat")
        else:
            broker.create_topic("T", 1)
        waiting, served = {}, []

        def poll(name):
            waiting[consumers.request(code, pop_ext(clientId=name, pollTime="60000"))] = name
            assert consumers.call(POLLING_INFO, pop_ext()).code == 0

        poll("a")
        poll("b")
        for _ in range(6):
            send(client, "T", b"x", properties={"__LITE_TOPIC": "chat"} if code == POP_LITE else {})
            response = consumers.read_frame()
            served.append(waiting.pop(response.header["opaque"]))
            poll(served[-1])
            ack(client, response)
        assert sorted(served) == list("aaabbb"), served


test("fairness.waiting-pop-consumers-take-turns")(functools.partial(waiting_consumers, POP))
test("fairness.waiting-lite-consumers-take-turns")(functools.partial(waiting_consumers, POP_LITE))


@test("fairness.lite-topics-take-turns-while-subscriptions-change")
def lite_subscriptions(context):
    with started(context).connect() as client:
        lite_group(client)
        subscribe(client, "c", *"abc")
        for name in "abc" * 3:
            send(client, "T", name.encode(), properties={"__LITE_TOPIC": name})
        served = set()
        for number in range(3):
            served.add(ack(client, client.call(POP_LITE, pop_ext(clientId="c"))))
            subscribe(client, "c", f"new{number}")
        assert served == {b"a", b"b", b"c"}, served


@test("fairness.a-failing-bucket-holds-up-only-offloaded-lite-topics")
def lite_outage(context):
    s3 = MockS3(context)
    group = tiered(context, "s3://mq/tier", variables=s3.variables)
    group.start()
    broker = group.leader()
    broker.expect_errors = FAILURES
    with broker.connect() as client:
        lite_group(client)
        send(client, "T", b"old", properties={"__LITE_TOPIC": "a"})
        offload(broker)
        s3.fault = lambda request: request.refuse(403, "AccessDenied")
        send(client, "T", b"new", properties={"__LITE_TOPIC": "b"})
        subscribe(client, "c", "a", "b")
        assert [body for _ in range(3) for body in bodies(client.call(POP_LITE, pop_ext(clientId="c")))] == [b"new"]
        s3.fault = lambda _: False
        assert until("the bucket", lambda: bodies(client.call(POP_LITE, pop_ext(clientId="c")))) == [b"old"]


@test("fairness.offloaded-and-local-queues-take-turns")
def offloaded(context):
    group = tiered(context, context.work / "bucket")
    group.start()
    broker = group.leader()
    with broker.connect() as client:
        backlog(client, 7, count=3, size=10_000)
        offload(broker)
        broker.create_topic("T", 8)
        send(client, "T", batch(*[(b"7", {})] * 20), queue=7, m="true")
        assert [one(client, pollTime="15000")["queueId"] for _ in range(8)] == list(range(8))
        limit(broker, "group", "g", coldReadBytes=1)
        assert [one(client)["queueId"] for _ in range(4)] == [0, 7, 7, 7]


@test("fairness.throttled-pops-visit-every-queue")
def throttled_pops(context):
    broker = started(context)
    with broker.connect() as client:
        backlog(client, 8, size=1000)
        limit(broker, "group", "g", receiveBytes=10_000)
        assert pop(client, "g", "T").code == 0
        assert {one(client, pollTime="15000")["queueId"] for _ in range(8)} == set(range(8))


def short_polls(code, quota, context):
    """The line is longer than a short poll lasts, and those who are served join it again."""
    broker = started(context, "accessMessageInMemoryMaxRatio=0")
    with broker.connect() as others, broker.connect() as impatient:
        backlog(others, 1, size=1000)
        limit(broker, "topic", "T", **quota)
        for _ in range(30):
            others.request(11, pull_ext("T", 0, 0, count=1, suspend=60_000))
        for _ in range(12):
            assert others.read_frame().code == 0
        fields = pop_ext if code == POP else lambda: pull_ext("T", 0, 0)
        impatient.request(code, fields())
        for _ in range(60):
            assert others.read_frame().code == 0
            others.request(11, pull_ext("T", 0, 0, count=1, suspend=60_000))
            if response := impatient.read_frame(0.001):
                if response.code == 0:
                    return
                impatient.request(code, fields())
        raise AssertionError("the others were served three times each")


test("fairness.a-pull-keeps-its-place-under-a-rate")(functools.partial(short_polls, 11, {"receiveRate": 10}))
test("fairness.a-pop-keeps-its-place-under-a-byte-rate")(functools.partial(short_polls, POP, {"receiveBytes": 12_000}))
test("fairness.a-pop-keeps-its-place-under-a-cold-rate")(functools.partial(short_polls, POP, {"coldReadBytes": 12_000}))


@test("fairness.a-reader-that-has-missed-its-turn-is-served-once")
def missed_turn(context):
    broker = started(context)
    with broker.connect() as client:
        backlog(client, 2, count=2, size=100_000)
        limit(broker, "topic", "T", receiveBytes=100)
        assert pull(client, "T", 0, 0).code == 0 and pop(client, "g", "T").code == 210
        limit(broker, "topic", "T", receiveBytes=90_000)
        assert pull(client, "T", 0, 0, suspend=15_000).code == 0
        limit(broker, "topic", "T", receiveBytes=100)
        assert len(bodies(pop(client, "g", "T", pollTime="5000"))) == 1 and pop(client, "g", "T").code == 210


@test("fairness.a-flood-does-not-lock-out-a-synchronous-producer")
def flood(context):
    broker = started(context)
    broker.create_topic("T", 1)
    limit(broker, "topic", "T", sendRate=1)
    with broker.connect() as flooder, broker.connect() as patient:
        for _ in range(50):
            flooder.request(310, send_ext("T"), b"x")
        assert any(flooder.read_frame().code == 215 for _ in range(50))
        send(patient, "T", b"x")


@test("fairness.a-grpc-consumer-without-a-broker-set-visits-each")
def broker_sets(context):
    names = NameServer(context)
    brokers = [context.broker(f"brokerName={name}", f"namesrvAddr={names.address}", store=name) for name in "abc"]
    start(*brokers)
    for name, broker in zip("abc", brokers, strict=True):
        create(broker, attributes="")
        with broker.connect() as client:
            send(client, TOPIC, batch(*[(name.encode(), {})] * 30), m="true")
            if name == "c":
                assert client.call(17, {**topic_ext(TOPIC, 2), "perm": "2"}).code == 0
    wait_for_route(names, 3)
    consumers = [Client(brokers[2].grpc) for _ in range(2)]
    served = [[each.receive(TOPIC, "g", broker="virtual", count=1)[0].body for each in consumers] for _ in range(12)]
    for of_one in zip(*served, strict=True):
        assert all(a != b for a, b in itertools.pairwise(of_one[2:])), served  # after the connections are made


@test("fairness.each-transaction-is-checked-with-each-producer")
def checks(context):
    broker = started(context, "transactionCheckInterval=200", "transactionTimeOut=200", "transactionCheckMax=1000")
    broker.create_topic("T", 1)
    with Producer(broker.address) as first, Producer(broker.address):
        halves = {first.half("T", 0, body) for body in "ab"}
        first.connection.pushes.clear()
        assert {first.asked()[0] for _ in range(4)} == halves

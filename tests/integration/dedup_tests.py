# SPDX-License-Identifier: Apache-2.0
"""Deduplication: a retried message is stored once, and a distinct one always."""

import collections
import functools
import json
import shutil
import struct
import subprocess
import sys
import time

from doctor_tests import findings
from driver import install
from grpc_tests import start
from harness import steady_clients
from harness.broker import BINARIES, pull, read_queue
from harness.group import Group
from harness.lossy_proxy import LossyProxy
from harness.namesrv import NameServer
from harness.rolling import earlier_binaries
from harness.runner import Speed, test
from harness.tool import gantry
from harness.transactions import COMMIT, NO_CHECKS, ROLLBACK, Producer
from harness.wait import until
from mirror_tests import cluster, commit, follow, offset_of
from rpc.client import Client, message, ok, status
from tier_tests import topic_ext
from wire import remoting
from wire.framework import send_ext

TOPIC, QUEUES = "Once", 2


def create(broker, topic=TOPIC, attributes="+dedup=true"):
    ext = {"topic": topic, "defaultTopic": "TBW102", "readQueueNums": str(QUEUES), "writeQueueNums": str(QUEUES), "perm": "6"}
    with broker.connect() as client:
        fields = {**ext, "topicFilterType": "SINGLE_TAG", "attributes": attributes}
        until("the feature level", lambda: client.call(17, fields).code == 0)


def alone(context, *settings):
    broker = context.broker(*settings)
    start(broker)
    create(broker)
    return broker


def send(broker, body=b"x", queue=0, topic=TOPIC, code=310, fields=None, **properties):
    with broker.connect() as client:
        answer = client.call(code, send_ext(topic, queue, properties, **(fields or {})), body)
    assert answer.code == 0, answer
    return answer.ext


def stored(broker, topic=TOPIC):
    return sorted(body for queue in range(QUEUES) for body in read_queue(broker, topic, queue).values())


def batch(*items):
    def encoded(body, properties):
        text = remoting.properties_text(properties).encode()
        rest = struct.pack(">iiii", 0, 0, 0, len(body)) + body + struct.pack(">h", len(text)) + text
        return struct.pack(">i", 4 + len(rest)) + rest

    return b"".join(encoded(*item) for item in items)


def wait_for_route(names, sets=1):
    def known():
        with remoting.Connection(names.address) as client:
            answer = client.call(105, {"topic": TOPIC})
        return answer.code == 0 and len(remoting.lenient_json(answer.body)["queueDatas"]) == sets

    until("the route", known)


@test("dedup.every-attempt-gets-the-first-result")
def same_result(context):
    broker = alone(context, "recallMessageEnable=true", "messageDelayLevel=1s")
    kinds = {"plain": {"a": "1", "b": "2"}, "level": {"DELAY": "1"}, "timer": {"TIMER_DELAY_MS": "900"}, "now": {"WAIT": "false"}}
    for name, properties in kinds.items():
        first = send(broker, name.encode(), 1, UNIQ_KEY=name, **properties)
        assert send(broker, name.encode(), 0, **dict(reversed(properties.items())), UNIQ_KEY=name) == first, name
        assert ("recallHandle" in first) == (name == "timer"), first
    first = send(broker, b"order", UNIQ_KEY="first", IDEMPOTENCY_KEY="42")
    assert send(broker, b"changed", 1, UNIQ_KEY="second", IDEMPOTENCY_KEY="42", TAGS="other") == first
    entry = Client(broker.grpc).send(TOPIC, b"by gRPC", {"IDEMPOTENCY_KEY": "42"})
    assert (entry.message_id, entry.offset) == ("first", int(first["queueOffset"])), entry

    items = [(b"item%d" % number, {"UNIQ_KEY": str(number)}) for number in range(3)]
    half, whole, again = (send(broker, batch(*items[:count]), code=320, fields={"m": "true"}) for count in (2, 3, 3))
    assert whole == again and whole["msgId"].startswith(half["msgId"] + ",") and whole["queueOffset"] == half["queueOffset"]
    expected = sorted([*(name.encode() for name in kinds), b"order", *(body for body, _ in items)])
    until("the delayed messages", lambda: stored(broker) == expected)
    send(broker, b"timer", UNIQ_KEY="timer", **kinds["timer"])  # after its delivery
    assert broker.metric("gantry_dedup_duplicates_total") == 4 + 2 + 2 + 3 + 1
    assert broker.metric("gantry_dedup_messages") == len(expected)
    assert broker.metric("gantry_dedup_window_seconds") == 120


@test("dedup.properties-that-the-broker-rewrites-do-not-hide-a-retry")
def rewritten_properties(context):
    broker = alone(context, NO_CHECKS, "enableLmq=true", "enableMultiDispatch=true")
    delivered = {"REAL_TOPIC": "Other", "REAL_QID": "7", "CLUSTER": "other", "TRACE_ON": "false", "POP_CK": "1"}
    half = {"TRAN_MSG": "true", "PGROUP": "P"}
    kinds = {
        "level-above-the-highest": {"DELAY": "99"},
        "forwarded-with-a-level": {**delivered, "DELAY": "9"},
        "forwarded-with-a-timer": {**delivered, "TIMER_DELAY_SEC": "3600"},
        "delivered-timer": {**delivered, "TIMER_DELAY_SEC": "3600", "TIMER_OUT_MS": "1"},
        "light-queues": {"INNER_MULTI_DISPATCH": "%LMQ%a,%LMQ%b"},
        "delayed-light-queues": {"INNER_MULTI_DISPATCH": "%LMQ%a", "DELAY": "9"},
        "forwarded-transaction": {**delivered, **half},
        "transaction-with-a-level": {**half, "DELAY": "9"},
    }

    def attempt(name, queue):
        return send(broker, queue=queue, UNIQ_KEY=name, **kinds[name])

    stored_twice = [name for name in kinds if attempt(name, 0) != attempt(name, 1)]
    assert not stored_twice, stored_twice


@test("dedup.distinct-messages-are-all-stored")
def distinct(context):
    broker = alone(context)
    create(broker, "Other")
    create(broker, "Plain", "+dedup=false")
    sends = [
        *({"body": body, "UNIQ_KEY": "reused"} for body in (b"plumless", b"buckeroo", b"third")),  # two have the same CRC-32
        *({"UNIQ_KEY": "reused", **more} for more in ({}, {"n": "1"}, {"n": "2"}, {"fields": {"flag": 1}})),
        *({"IDEMPOTENCY_KEY": key, "UNIQ_KEY": "reused"} for key in "ab"),
        *[{}, {"UNIQ_KEY": "reused", "fields": {"j": "1"}}] * 2,  # without an id, and from a consumer
        *[{"body": batch((b"go", {})), "code": 320, "fields": {"m": "true"}}] * 2,
    ]
    for arguments in sends:
        send(broker, **arguments)
    assert len(stored(broker)) == len(sends)
    for topic, count in (("Other", 1), ("Plain", 2)):
        for _ in range(2):
            send(broker, topic=topic, UNIQ_KEY="reused")
        assert len(stored(broker, topic)) == count, topic
    with broker.connect() as client:
        (record,) = remoting.decode_records(pull(client, "Other", 0, 0).body)
        send(broker, b"forged", topic="Other", UNIQ_KEY="reused", __GANTRY_DEDUP=record["properties"]["__GANTRY_DEDUP"])
        assert len(stored(broker, "Other")) == 2
        assert client.call(215, {"topic": "Other"}).code == 0
    create(broker, "Other")
    send(broker, topic="Other", UNIQ_KEY="reused")
    assert stored(broker, "Other") == [b"x"]
    broker.stop()
    assert "dedup" not in json.dumps(json.loads((broker.store / "config/topics.json").read_text())["topicConfigTable"][TOPIC])


@test("dedup.a-resent-dead-letter-and-a-purged-message-are-stored-again")
def resent(context):
    namesrv, broker = cluster(context, "store")
    create(broker)
    first = send(broker, UNIQ_KEY="id", IDEMPOTENCY_KEY="42")
    with broker.connect() as client:
        dead = {"group": "g", "offset": str(int(first["msgId"][16:], 16)), "delayLevel": "-1", "originTopic": TOPIC}
        assert client.call(36, dead).code == 0
        until("the route", lambda: gantry(namesrv, "topic", "describe", "%DLQ%g", status=None).returncode == 0)
        gantry(namesrv, "dlq", "resend", "g", "--all-groups", "--offset", 0, "--yes")
        records = [record for queue in range(QUEUES) for record in remoting.decode_records(pull(client, TOPIC, queue, 0).body)]
        assert [record["properties"]["IDEMPOTENCY_KEY"] for record in records] == ["42", "42"]
        assert not any("__GANTRY_RESENT" in record["properties"] for record in records)

        timer = send(broker, UNIQ_KEY="timer", TIMER_DELAY_SEC="3600")
        gantry(namesrv, "topic", "purge", TOPIC, "--yes")
        again = send(broker, b"after the purge", UNIQ_KEY="id", IDEMPOTENCY_KEY="42")
        (record,) = remoting.decode_records(pull(client, TOPIC, 0, int(again["queueOffset"])).body)
        assert record["body"] == b"after the purge"
        assert send(broker, UNIQ_KEY="timer", TIMER_DELAY_SEC="3600") == timer


@test("dedup.the-mirror-copies-messages-that-share-a-key")
def mirrored(context):
    (source, old), (target, new) = cluster(context, "source"), cluster(context, "target")
    create(old, "orders", "+dedup=false")
    bodies = [b"monday", b"tuesday", b"wednesday"]
    for body in bodies:
        send(old, body, topic="orders", IDEMPOTENCY_KEY="42")
    for broker in (old, new):
        create(broker, "orders")
    with old.connect() as before, new.connect() as after:
        commit(before, "billing", 2)
        follow(context, source, target)
        until("every message", lambda: stored(new, "orders") == bodies)
        until("the offset", lambda: offset_of(after, "billing") == 2)


@test("dedup.a-transaction-is-a-duplicate-while-it-is-open")
def transactions(context):
    broker = alone(context, NO_CHECKS)
    with Producer(broker.address) as producer:
        first = producer.half(TOPIC, 0, "paid", IDEMPOTENCY_KEY="42")
        assert producer.half(TOPIC, 1, "paid", IDEMPOTENCY_KEY="42") == first
        assert producer.half(TOPIC, 0, "another", IDEMPOTENCY_KEY="42").position != first.position
        assert producer.end(first, ROLLBACK).code == 0
        second = producer.half(TOPIC, 0, "paid", IDEMPOTENCY_KEY="42")
        assert second != first and producer.half(TOPIC, 0, "paid", IDEMPOTENCY_KEY="42") == second
        assert producer.end(second, COMMIT).code == 0
    assert stored(broker) == [b"paid"]


@test("dedup.a-retried-transaction-gets-its-full-time")
def retried_transaction(context):
    broker = alone(context, NO_CHECKS, "transactionTimeOut=60000")
    born = int(time.time() * 1000) - 61_000
    with Producer(broker.address) as producer:
        halves = []
        for body, more in (("a", {"CHECK_IMMUNITY_TIME_IN_SECONDS": "60"}), ("b", {})):
            halves.append(producer.half(TOPIC, 0, body, born, **more))
            assert producer.half(TOPIC, 0, body, **more) == halves[-1]
        assert producer.end(halves[0], COMMIT).code == 0
    broker.kill()  # the next leader does not know about the retries
    broker.settings += ["transactionCheckInterval=100", "transactionCheckMax=1000"]
    broker.start()
    create(broker)
    with Producer(broker.address) as producer:
        fields = send_ext(TOPIC, 0, {"TRAN_MSG": "true", "PGROUP": producer.group, "UNIQ_KEY": "c"}, sys_flag=4, g=str(born))
        producer.connection.send_bytes(remoting.encode_json(310, ext=fields, body=b"c", flag=remoting.ONEWAY) * 2)
        overdue = producer.half(TOPIC, 0, "never retried", born)
        assert [producer.asked()[0] for _ in range(3)] == [overdue] * 3
        assert producer.end(overdue, ROLLBACK).code == producer.connection.call(25, {}, b"transactionTimeOut=1000").code == 0
        for body in (b"b", b"c"):
            until("its check", lambda body=body: producer.asked()[0].body == body)


@test("dedup.trace-context-and-named-properties-are-ignored")
def ignored_properties(context):
    broker = alone(context)
    create(broker, attributes="+dedup.ignore=attempt; X-Datadog-*")
    ignored = ("traceparent", "Tracestate", "baggage", "b3", "X-B3-SpanId", "uber-trace-id", "uberctx-user", "sw8", "sw8-x",
               "attempt", "x-datadog-parent-id")
    for name in (*ignored, "attempts", "b30", "trace"):
        ids = {send(broker, UNIQ_KEY=name, **more)["msgId"] for more in ({name: "1"}, {name: "2"}, {})}
        assert len(ids) == (1 if name in ignored else 3), name
    rpc = Client(broker.grpc)
    assert len({rpc.send(TOPIC, message_id="ID", trace_context=span).offset for span in "12"}) == 1
    with broker.connect() as client:
        assert remoting.decode_records(pull(client, TOPIC, 0, 0).body)[0]["properties"]["traceparent"] == "1"
        for value, cause in (("*", "UNIQ_KEY"), ("a;tags", "TAGS"), ("a,b", "semicolons")):
            assert cause in client.call(17, {**topic_ext(TOPIC), "attributes": f"+dedup.ignore={value}"}).remark
    create(broker, attributes="+dedup.ignore=span")
    assert send(broker, UNIQ_KEY="changed", span="1") == send(broker, UNIQ_KEY="changed", span="2")
    broker.stop()
    assert "dedup" not in (broker.store / "config/topics.json").read_text()


@test("upgrade.digests-of-the-earlier-release-still-match", speed=Speed.LONG)
def earlier_digests(context):
    broker = context.broker()
    broker.binaries = earlier_binaries()
    broker.start()
    create(broker)
    kinds = ({}, {"traceparent": "1"}, {"IDEMPOTENCY_KEY": "42"})
    first = [send(broker, UNIQ_KEY=str(number), **more) for number, more in enumerate(kinds)]
    broker.stop()
    broker.binaries = BINARIES
    broker.start()
    assert [send(broker, UNIQ_KEY=str(number), **more) for number, more in enumerate(kinds)] == first


@test("dedup.survives-restarts-and-a-wiped-member")
def restarts(context):
    group = Group.of_one(context)
    group.start()
    broker = group.leader()
    create(broker)
    results = {}
    for end in (broker.kill, broker.stop, broker.kill):
        results[str(len(results))] = send(broker, UNIQ_KEY=str(len(results)))
        end()
        broker.start()
        group.leader()
        assert {key: send(broker, queue=1, UNIQ_KEY=key) for key in results} == results
    broker.stop()
    for derived in ("dedup", "consumequeue"):
        shutil.rmtree(broker.store / derived)
    (broker.store / "raft/checkpoint").unlink()
    broker.start()
    joined = group.add_empty()
    joined.start()
    group.join(joined)
    group.converge()
    assert {key: send(broker, UNIQ_KEY=key) for key in results} == results
    group.remove(group.uuid(broker))
    until("the new member to lead", lambda: group.node(joined)["brokerId"] == 0)
    assert {key: send(joined, UNIQ_KEY=key) for key in results} == results
    assert len(stored(joined)) == len(results)


@test("dedup.a-duplicate-waits-for-the-commit-of-its-original")
def uncommitted(context):
    group = Group(context)
    group.start()
    leader = group.leader()
    create(leader)
    for follower in group.followers(leader):
        follower.pause()
    with leader.connect() as client:
        attempts = [client.request(310, send_ext(TOPIC, 0, {"UNIQ_KEY": "id"}), b"x") for _ in range(2)]
        codes = {frame.header["opaque"]: frame.code for frame in (client.read_frame(), client.read_frame())}
    assert set(codes) == set(attempts) and 0 not in codes.values(), codes
    for follower in group.members:
        follower.resume()

    def accepted():
        with group.leader().connect() as client:
            return client.call(310, send_ext(TOPIC, 0, {"UNIQ_KEY": "id"}), b"x").code == 0

    until("a new leader", accepted)
    assert stored(group.leader()) == [b"x"]


@test("dedup.grpc-covers-several-sets-and-remoting-does-not")
def several_sets(context):
    names = NameServer(context)
    a, b, c = (context.broker(f"brokerName={name}", f"namesrvAddr={names.address}", store=name) for name in "abc")
    start(a, b, c)
    for broker in (a, b):
        create(broker)
    wait_for_route(names, 2)
    clients = [Client(broker.grpc) for broker in (a, b, c)]
    for number in range(20):
        sent = message(TOPIC, b"id%d" % number)
        for client in clients:
            ok(client.call("SendMessage", messages=[sent]))
            client.send(TOPIC, b"key%d" % number, {"IDEMPOTENCY_KEY": str(number)})
    assert stored(a) and stored(b) and len(stored(a) + stored(b)) == 40
    assert ("dedup-on-several-sets", f"topic {TOPIC}") in findings(names.address)
    for broker in (a, b):
        send(broker, b"twice", UNIQ_KEY="id")
    assert b"twice" in stored(a) and b"twice" in stored(b)


@test("dedup.a-failover-under-load-loses-and-doubles-nothing")
def failover(context):
    group = Group(context)
    start(*group.members)
    leader = group.leader()
    create(leader)
    group.converge()
    client = Client(group.followers(leader)[0].grpc)
    messages = [message(TOPIC, b"%05d" % number) for number in range(2000)]
    streams = []
    for sent in messages:
        streams.append(client.begin("SendMessage", messages=[sent]))
        if len(streams) == len(messages) // 2:
            leader.kill()
    assert {status(client.answers("SendMessage", stream)[0]) for stream in streams} == {"OK"}
    for sent in messages[900:1100]:
        ok(client.call("SendMessage", messages=[sent]))
    assert stored(group.leader()) == [sent["body"] for sent in messages]


@test("dedup.grpc-retries-stay-with-a-set-that-has-lost-its-leader")
def failover_with_two_sets(context):
    names = NameServer(context)
    group = Group(context, "brokerName=a", f"namesrvAddr={names.address}")
    other = context.broker("brokerName=b", f"namesrvAddr={names.address}", store="b")
    start(*group.members, other)
    leader = group.leader()
    for broker in (leader, other):
        create(broker)
    group.converge()
    wait_for_route(names, 2)
    messages = [message(TOPIC, b"%03d" % number) for number in range(300)]
    first = Client(other.grpc)
    for sent in messages[:100]:
        ok(first.call("SendMessage", messages=[sent]))
    attempts = [(first, first.begin("SendMessage", messages=[sent])) for sent in messages[100:200]]
    leader.kill()
    for client in (first, Client(group.followers(leader)[0].grpc)):  # the second one has not seen the route before
        attempts += [(client, client.begin("SendMessage", messages=[sent])) for sent in messages]
    assert {status(client.answers("SendMessage", stream)[0]) for client, stream in attempts} == {"OK"}
    in_a, in_b = stored(group.leader()), stored(other)
    assert in_a and in_b and sorted(in_a + in_b) == [sent["body"] for sent in messages]


def remoting_client_fails_over(language, context):
    names = NameServer(context)
    group = Group(context, f"namesrvAddr={names.address}")
    group.start()
    create(group.leader())
    wait_for_route(names)
    client = steady_clients.SteadyClient(context, language, names.address, TOPIC)
    client.wait_for(100)
    for _ in range(5):
        leader = group.leader()
        leader.kill()
        leader.start()
        client.wait_for(100)
    acknowledged = {body.encode() for body in client.finish().acked.values()}
    bodies = stored(group.leader())
    assert len(bodies) == len(set(bodies)) and acknowledged <= set(bodies)
    print(f"    {language}: {len(acknowledged)} acknowledged, {len(bodies)} stored, none twice")


def most_copies(context, topic, send_to):
    """`send_to(namesrv, topic)` sends distinct bodies, and the fifth response is lost."""
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}", store=topic)
    start(broker)
    create(broker, topic, "+dedup=false" if topic == "Plain" else "+dedup=true")
    until("the route", lambda: names.master(topic))
    proxy = LossyProxy(context, broker.address, lambda data: b"msgId" in data and b"queueOffset" in data, lost=5)
    routes = LossyProxy(context, names.address, replace=(broker.address.encode(), proxy.address.encode()))
    send_to(routes.address, topic)
    assert proxy.has_lost
    return max(collections.Counter(stored(broker, topic)).values())


def remoting_client_retries(language, context):
    def send_to(namesrv, topic):
        client = steady_clients.SteadyClient(context, language, namesrv, topic)
        client.wait_for(20)
        refusals = client.finish().refusals
        assert not refusals, refusals

    assert [most_copies(context, topic, send_to) for topic in (TOPIC, "Plain")] == [1, 2]


CPP_PRODUCER = """
import sys, time
sys.path.insert(0, sys.argv[1])
from rocketmq.client import Message, Producer
producer = Producer("retrying", timeout=3000)
producer.set_namesrv_addr(sys.argv[2])
producer.start()
time.sleep(0.3)  # see tests/interop/cpp/library.py
for number in range(20):
    message = Message(sys.argv[3])
    message.set_body(str(number))
    if sys.argv[3] == "WithKey":
        message.set_property("IDEMPOTENCY_KEY", str(number))
    assert producer.send_sync(message).status == 0
producer.shutdown()
"""


@test("dedup.client-cpp-retries-with-a-new-id-and-needs-a-key", speed=Speed.HEAVY)
def cpp_client_retries(context):
    def send_to(namesrv, topic):
        command = [sys.executable, "-c", CPP_PRODUCER, install.cpp_client(), namesrv, topic]
        subprocess.run(command, check=True, timeout=120, env={"HOME": str(context.work)})

    assert [most_copies(context, topic, send_to) for topic in ("WithKey", "WithoutKey")] == [1, 2]


def grpc_client_retries(language, context):
    broker = alone(context, "enableTopicMessageTypeCheck=false")
    proxy = LossyProxy(context, broker.grpc, lambda _: broker.metric("gantry_dedup_messages") == 2)
    agent = steady_clients.grpc_client(context, language, proxy.address)
    for body in ("first", "second"):
        agent.send(TOPIC, body)
    assert broker.metric("gantry_dedup_duplicates_total") >= 1 and stored(broker) == [b"first", b"second"]


for each in steady_clients.LANGUAGES:
    test(f"dedup.client-{each}-fails-over", speed=Speed.HEAVY)(functools.partial(remoting_client_fails_over, each))
    test(f"dedup.client-{each}-retries", speed=Speed.HEAVY)(functools.partial(remoting_client_retries, each))
for each in ("java", "go", "python", "node"):
    test(f"dedup.client-grpc-{each}-retries", speed=Speed.HEAVY)(functools.partial(grpc_client_retries, each))

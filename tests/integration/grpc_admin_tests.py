# SPDX-License-Identifier: Apache-2.0
"""The Admin service of gRPC. No release of Apache RocketMQ has it, so there is nothing to compare with."""
import contextlib
import json
import os
import signal
import time

from access_tests import ADMIN, ALICE, FIRST_USER, MEMBERS, call
from authority import Authority, served
from grpc_tests import GROUP, TOPIC, start
from harness.broker import free_port
from harness.limited import Innocent, assert_within_memory, little, produce_and_consume
from harness.namesrv import NameServer
from harness.runner import test
from harness.tool import gantry
from harness.wait import until
from rpc.admin import METHODS, Admin
from rpc.agent import Agent
from rpc.client import Client, ok, status, time_of


def with_admin(broker):
    port = free_port()
    broker.settings += ["grpcAdminServerEnable=true", f"grpcAdminServerPort={port}"]
    return f"{broker.host}:{port}"


@contextlib.contextmanager
def two_sets(context):
    """The service of the first set, the NameServer, and both brokers."""
    names = NameServer(context)
    a, b = (context.broker(f"brokerName={name}", f"namesrvAddr={names.address}", store=name) for name in "ab")
    address = with_admin(a)
    start(a, b)
    for broker in (a, b):
        broker.create_topic(TOPIC, 1)
    with contextlib.closing(Admin(address)) as admin:
        wait_for_route(admin, TOPIC)
        yield admin, names, a, b


def wait_for_route(admin, topic):
    until("both sets in the route", lambda: len(json.loads(admin("GetTopicRoute", topic=topic).text or "{}").get("queueDatas", ())) == 2)


def pages(admin, **query):
    found = [ok(admin("QueryMessage", topic=TOPIC, **query))]
    while found[-1].cursor:
        found.append(ok(admin("QueryMessage", topic=TOPIC, cursor=found[-1].cursor, **query)))
    return [[one.system.message_id for one in page.messages] for page in found]


@test("grpc-admin.messages")
def messages(context):
    with two_sets(context) as (admin, _, a, b):
        sent = [ok(admin("AdminSendMessage", topic=TOPIC, tag="paid", key="k", body=b"%d" % n, properties=[{"name": "color", "value": "red"}])).text
                for n in range(100)]
        found = pages(admin, key="k", count_max=40)
        assert list(map(len, found)) == [40, 40, 20] and sorted(sum(found, [])) == sorted(set(sent))
        assert len(pages(admin, key="k", page_size=1)) == 100
        at_b, = pages(admin, key="k", count_max=100, broker="b")
        got = Client(b.grpc).take(TOPIC, GROUP, len(at_b), broker="b")
        assert {one.system_properties.message_id for one in got} == set(at_b) != set(sent)
        assert (got[0].system_properties.tag, dict(got[0].user_properties)) == ("paid", {"color": "red"})
        assert [one.body for one in admin("QueryMessage", topic=TOPIC, message_id=sent[7]).messages] == [b"7"]
        for _ in range(3):
            Client(a.grpc).send(TOPIC, bytes(2 << 20), keys=["large"])
        assert list(map(len, pages(admin, key="large"))) == [1, 1, 1]  # the library takes 4 MiB

        for fields in ({"queue_id": 1}, {"end": time_of(1)}, {"begin": time_of(time.time() + 3600)}):
            assert status(admin("QueryMessage", topic=TOPIC, key="k", **fields)) == "MESSAGE_NOT_FOUND", fields
        for fields in ({}, {"key": "k", "page": 2}, {"key": "k", "cursor": "a"}):
            assert status(admin("QueryMessage", topic=TOPIC, **fields)) == "BAD_REQUEST", fields
        for code, fields in (("ILLEGAL_DELIVERY_TIME", {"system": {"due": time_of(1)}}), ("TOPIC_NOT_FOUND", {"topic": "Other"}),
                             ("ILLEGAL_MESSAGE_PROPERTY_KEY", {"properties": [{"name": "TAGS", "value": "x"}]})):
            assert status(admin("AdminSendMessage", **{"topic": TOPIC, "body": b"x", **fields})) == code


@test("grpc-admin.progress")
def progress(context):
    with two_sets(context) as (admin, names, a, b):
        def lag(**fields):
            answer = ok(admin("DescribeGroupAccumulation", group=GROUP, **fields))
            assert dict(answer.by_topic) == {TOPIC: answer.lag}
            return answer.lag.in_flight, answer.lag.ready, answer.lag.total

        client = Client(a.grpc)
        for key in map(str, range(40)):
            client.send(TOPIC, message_group=key)
        assert lag(topics=[TOPIC]) == (0, 40, 40)
        for name in "ab":
            held, *rest = client.take(TOPIC, GROUP, 5, count=5, broker=name)
            ok(client.ack(GROUP, *rest))
        assert lag() == (2, 30, 32)
        assert sum(queue["lag"] for queue in json.loads(gantry(names.address, "group", "lag", GROUP, "--json").stdout)["queues"]) == 32
        spans = ok(admin("QueryTimeSpan", group=GROUP, topics=[TOPIC])).spans
        assert [span.queue.broker.name for span in spans] == ["a", "b"]
        assert spans[1].oldest_ms == held.system_properties.store_timestamp.ToMilliseconds() and spans[1].delay_ms > 0
        relation, = ok(admin("ListSubscription", group=GROUP)).relations
        assert (relation.topic.name, relation.is_online) == (TOPIC, False)
        for seconds, left in ((1, 40), (time.time() + 3600, 0)):
            ok(admin("ResetGroupOffset", group=GROUP, topic=TOPIC, time=time_of(seconds)))
            assert lag() == (0, left, left)

        b.pause()  # half an answer is none, and only so many calls wait
        assert b.address in admin("ResetGroupOffset", group=GROUP, topic=TOPIC, time=time_of(1)).status.message
        calls = [admin.begin("QueryTimeSpan", group=GROUP, topics=[TOPIC]) for _ in range(100)]
        until("a refusal", lambda: any(one.done() and status(one.result()) == "TOO_MANY_REQUESTS" for one in calls))
        a.stop()
        b.resume()


@test("limits.grpc-calls-of-the-admin-service")
def waiting_calls(context):
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}", inside=little(context))
    address = with_admin(broker)
    start(broker)
    with Innocent(produce_and_consume(broker)), contextlib.closing(Admin(address)) as admin:
        too_large = admin.begin("AdminSendMessage", topic=TOPIC, body=bytes(256 << 10))
        assert too_large.code().name == "RESOURCE_EXHAUSTED", too_large
        os.kill(names.process.pid, signal.SIGSTOP)
        try:
            calls = [admin.begin("GetTopicRoute", topic=TOPIC) for _ in range(100)]
            until("refusals", lambda: any(one.done() and "32 calls" in one.result().status.message for one in calls))
        finally:
            os.kill(names.process.pid, signal.SIGCONT)
    assert_within_memory(broker)


@test("grpc-admin.consumers-of-both-protocols")
def consumers(context):
    with (two_sets(context) as (admin, names, a, b),
          contextlib.closing(Agent("java4", names.address, None, context.work / "old")) as old,
          contextlib.closing(Agent("java", a.grpc, None, context.work / "new")) as new):
        assert not ok(admin("ListConsumerConnection", group="old")).consumers
        good, bad = (ok(admin("AdminSendMessage", topic=TOPIC, tag=tag, body=body)).text for tag, body in (("paid", b"good"), ("other", b"fail")))
        reports = {}
        for group, agent in (("old", old), ("new", new)):
            job = agent.consume("push", TOPIC, group, filter="paid")
            assert job.next()["id"] == good
            until("both sets to know it", lambda: all(call(broker.address, None, 203, {"consumerGroup": group}).code == 0 for broker in (a, b)))
            client, = ok(admin("ListConsumerConnection", group=group, topic=TOPIC)).consumers
            assert (client.language, client.address, client.model) == ("JAVA", "127.0.0.1", 1)
            who = {"group": group, "client_id": client.id}
            assert "main" in until("a stack", lambda: admin("PrintThreadStackTrace", **who).text)
            reports[group] = ok(admin("GetConsumerRunningInfo", **who)).report
            assert reports[group].filters[TOPIC].expression == "paid"
            subscriber, = ok(admin("DescribeSubscription", group=group)).subscribers
            assert (subscriber.consumer, subscriber.relation.filter.expression) == (client, "paid")
            assert [status(admin("VerifyMessage", topic=TOPIC, message_id=one, **who)) for one in (good, bad, "AB")] == [
                "OK", "MESSAGE_CORRUPTED", "MESSAGE_NOT_FOUND"]
            assert job.take(2) == ["good", "fail"]
        assert any(held.queue.topic.name == TOPIC and held.state.last_pull_ms > 0 for held in reports["old"].queues)
        assert [(one.group.name, one.is_online) for one in admin("ListSubscription", topic=TOPIC).relations] == [("new", True), ("old", True)]
        assert status(admin("GetConsumerRunningInfo", group="old", client_id="nobody")) == "NOT_FOUND"
        assert status(admin("DeleteSubscription", group="old", topic=TOPIC)) == "NOT_FOUND"
        stats = ok(admin("GetProxyRuntimeStats"))
        assert (stats.producers, stats.consumers) == (0, 1) and stats.connections > 0


@test("grpc-admin.lite-topics")
def lites(context):
    with two_sets(context) as (admin, names, a, b):
        gantry(names.address, "topic", "create", "chats", "--type", "LITE")
        wait_for_route(admin, "chats")
        assert [ok(admin("DescribeTopicStatus", topic=topic)).type for topic in (TOPIC, "chats")] == [0, 5]
        for broker in (a, b):
            assert call(broker.address, None, 200, {}, json.dumps({"groupName": GROUP, "attributes": {"+lite.bind.topic": "chats"}}).encode()).code == 0
        clients = {lite: Client(a.grpc) for lite in ("one", "two")}
        for lite, client in clients.items():
            ok(client.introduce("chats", GROUP))
            ok(client.call("SyncLiteSubscription", topic={"name": "chats"}, group={"name": GROUP}, lite_topic_set=[lite]))
        for lite in ("one", "two", "two"):
            ok(admin("AdminSendMessage", topic="chats", body=b"x", system={"lite": lite}))
        assert [one.id for one in ok(admin("ListConsumerConnection", group=GROUP, topic="chats", lite="two")).consumers] == [clients["two"].id]
        assert ok(admin("DescribeGroupAccumulation", group=GROUP, topics=["chats"], lite="two")).by_lite["two"].total == 2


@test("grpc-admin.every-method-needs-its-right")
def rights(context):
    authority, names = Authority(context.work / "authority.pem"), NameServer(context)
    broker = context.broker("authenticationEnabled=true", "authorizationEnabled=true", FIRST_USER, MEMBERS, f"namesrvAddr={names.address}",
                            *served(authority.issue(context.work / "server.pem", "mq")))
    address = with_admin(broker)
    broker.start()
    until("the user", lambda: call(broker.address, ADMIN, 3001, {"username": "alice"}, b'{"password":"alice-password"}').code == 0)

    def admitted(user, refusal):
        with contextlib.closing(Admin(address, user, authority.path.read_bytes())) as admin:
            codes = {method: admin.begin(method).code().name for method in METHODS}
        assert set(codes.values()) <= {"OK", refusal}, codes
        return {method for method, code in codes.items() if code == "OK"}

    assert not admitted(None, "UNAUTHENTICATED") and not admitted(ALICE, "PERMISSION_DENIED")
    for part, action, methods in (
            ("client", "List", "ListSubscription ListConsumerConnection"),
            ("client", "Get", "DescribeSubscription DescribeGroupAccumulation GetConsumerRunningInfo QueryTimeSpan"),
            ("route", "Get", "GetTopicRoute"), ("ops", "Get", "GetProxyRuntimeStats DescribeTopicStatus QueryMessage"),
            ("ops", "Update", "ResetGroupOffset"), ("ops", "Delete", "DeleteSubscription"), ("ops", "Pub", "AdminSendMessage"),
            ("connection", "Update", "PrintThreadStackTrace VerifyMessage"), ("config", "Update", "ChangeLogLevel")):
        rule = {"resource": f"Cluster:proxy.admin.{part}", "actions": [action], "decision": "Allow"}
        assert call(broker.address, ADMIN, 3006, {"subject": "User:alice"}, json.dumps({"policies": [{"entries": [rule]}]}).encode()).code == 0
        assert admitted(ALICE, "PERMISSION_DENIED") == set(methods.split())
        assert call(broker.address, ADMIN, 3008, {"subject": "User:alice"}).code == 0
    assert b"logLevel=trace" in call(broker.address, ADMIN, 26, {}).body
    until("the audit line", lambda: "ChangeLogLevel user=alice" in broker.log_text())
    with contextlib.closing(Admin(address, ADMIN)) as admin:  # the broker signs what it asks on her behalf
        until("an answer", lambda: status(admin("ListConsumerConnection", group=GROUP)) == "OK")
    assert not admitted(("admin", "wrong"), "UNAUTHENTICATED")


@test("grpc-admin.may-insist-on-access-control")
def insists(context):
    users = ["authenticationEnabled=true", FIRST_USER]
    for number, (settings, expected) in enumerate((
            ([], "UNAUTHENTICATED"), (users, "FAILED_PRECONDITION"),
            ([*users, "authorizationEnabled=true", "anonymousAllowed=true"], "UNAUTHENTICATED"),
            ([*users, "authorizationEnabled=true"], "OK"))):
        broker = context.broker("grpcAdminServerAuthEnable=true", *settings, store=f"store-{number}")
        address = with_admin(broker)
        broker.start()
        with contextlib.closing(Admin(address, ADMIN)) as admin:
            assert admin.begin("GetProxyRuntimeStats").code().name == expected, settings

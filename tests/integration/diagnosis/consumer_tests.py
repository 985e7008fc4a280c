# SPDX-License-Identifier: Apache-2.0
"""The doctor, `group describe` and the trace name the cause of a consumer group's incident."""

import time

from harness.diagnosis import Clinic, Consumer
from harness.runner import test
from harness.steady_clients import grpc_client
from harness.tenants import login, rules
from harness.wait import until
from rpc.client import Client, ok


@test("diagnosis.a-deployment-that-changes-a-filter")
def deployment(context):
    clinic = Clinic(context, "messageHistory=true", "enablePropertyFilter=true", sets="ab")
    clinic.topic("parcels")
    old = [Consumer(broker, "shipping", "old").join({"parcels": "domestic"}) for broker in clinic.brokers]
    until("a healthy group", lambda: clinic.json("group", "describe", "shipping")["upToDate"])
    for broker in clinic.brokers:
        Consumer(broker, "shipping", "new").join({"parcels": "weight > 5"}, "SQL92")
    clinic.put("parcels", at=1, TAGS="domestic", KEYS="lost")
    old[1].pull("parcels", sysFlag=0, subVersion=1)
    old[1].commit("parcels", 1)

    members = "shipping@new subscribes to 'weight > 5'; shipping@old subscribes to 'domestic'"
    ((finding, what),) = clinic.findings().items()
    assert finding == ("subscriptions-differ", "group shipping") and members in what, (finding, what)
    first = clinic.json("doctor", status=1)["findings"][0]
    assert (first["subjectKind"], first["subjectName"]) == ("group", "shipping"), first
    described = clinic.json("group", "describe", "shipping")
    assert described["subscriptionsDiffer"] and not described["upToDate"], described
    assert {one["clientId"]: one["subscriptions"] for one in described["members"]} == {
        "shipping@old": [{"topic": "parcels", "type": "TAG", "expression": "domestic"}],
        "shipping@new": [{"topic": "parcels", "type": "SQL92", "expression": "weight > 5"}],
    }
    assert "shipping@old  parcels  TAG domestic" in clinic.run("group", "describe", "shipping").stdout

    for member in old:
        member.leave()
    assert "subscriptions-differ" not in {check for check, _ in clinic.findings()}
    (state,) = clinic.json("message", "trace", "lost")["messages"][0]["groups"]
    assert (state["kind"], state["detail"]) == ("subscriptions-differ", f"it was dropped; {members}"), state


@test("diagnosis.grpc-consumers-of-different-topics")
def grpc_topics(context):
    clinic = Clinic(context)
    clients = [Client(clinic.broker.grpc, client_id=name) for name in ("first", "second")]
    for client, topic in zip(clients, ("orders", "refunds"), strict=True):
        clinic.topic(topic)
        ok(client.introduce(topic, "billing"))
    what = clinic.await_finding("subscriptions-differ", "group billing")
    assert "topic orders" in what and "first subscribes to '*'; second does not subscribe" in what, what


@test("diagnosis.groups-that-fail-every-message")
def failing(context):
    clinic = Clinic(context)
    clinic.topic("orders")
    clinic.put("orders", 20)
    push, postpones, silent, healthy = (
        Consumer(clinic.broker, name).join({"orders": "*"}) for name in ("push", "postpones", "silent", "healthy")
    )
    healthy.must(36, group="healthy", offset=healthy.pull("orders")[0]["physicalOffset"], delayLevel=18)
    healthy.commit("orders", 20)
    push.fail_all("orders")
    for receipt in postpones.pop("orders", 60_000):
        postpones.postpone("orders", receipt)
    for _ in range(3):
        until("a delivery", lambda: silent.pop("orders", 100))
    client = Client(clinic.broker.grpc)
    ok(client.introduce("orders", "grpc"))
    client.receive("orders", "grpc", wait=1)
    clinic.run("group", "reset-offset", "grpc", "--topic", "orders", "--to", "earliest", "--yes")
    for message in client.take("orders", "grpc", 20):
        client.hide("grpc", message, 3600)

    groups = ("push", "postpones", "silent", "grpc")
    found = clinic.findings()
    assert set(found) == {("failing-consumer", f"group {group}") for group in groups}, found
    assert "20 waiting for a retry; 20 of the last 20 deliveries failed" in found["failing-consumer", "group push"]
    for group in groups:
        assert clinic.reasons(group)[0] == "failing", group
    described = clinic.json("group", "describe", "healthy")
    assert (described["lag"], described["upToDate"], clinic.reasons("healthy")) == (0, False, ["retrying"]), described


@test("diagnosis.a-failing-group-among-many")
def among_many(context):
    clinic = Clinic(context)
    clinic.topic("orders")
    clinic.put("orders", 10)
    groups = [{"groupName": f"g{n}", "subscriptionDataSet": [{"topic": "orders", "subString": "*"}]} for n in range(120)]
    clinic.admin.must(34, {"clientID": "c", "consumerDataSet": groups})
    Consumer(clinic.broker, "last").join({"orders": "*"}).fail_all("orders")
    assert {("failing-consumer", "group last"), ("many-groups", "cluster")} <= set(clinic.findings())


@test("diagnosis.an-ordered-consumer-that-suspends")
def suspends(context):
    clinic = Clinic(context)
    clinic.topic("orders")
    clinic.put("orders", 3)
    consumer = Consumer(clinic.broker, "ledger").join({"orders": "*"})
    consumer.pull("orders")
    until("the blocked queue", lambda: consumer.lock("orders") or time.sleep(0.5) or clinic.reasons("ledger") == ["blocked"], 90)
    assert "An ordered queue of topic orders is blocked" in clinic.findings()["stuck-consumer", "group ledger"]
    assert clinic.json("group", "describe", "ledger")["ordered"]


@test("diagnosis.a-team-sees-only-its-own-group")
def team(context):
    clinic = Clinic(context, secured=True)
    for topic, group in (("orders", "billing"), ("salaries", "payroll")):
        clinic.topic(topic)
        clinic.put(topic, 10, KEYS="key")
        Consumer(clinic.broker, group, user=clinic.user).join({topic: "*"}).fail_all(topic)
    Consumer(clinic.broker, "audit", user=clinic.user).join({"orders": "*"})
    clinic.admin.create_user("shop", rules("Allow", "Sub Get", "Topic:orders", "Group:billing*"))
    clinic.admin.create_user("viewer", rules("Allow", "Get", "Group:billing"))
    shop, viewer = login("shop"), login("viewer")
    commands = [f"{words} billing" for words in ("trends --group", "group lag", "group describe", "dlq list", "doctor --group")]
    for user, more in ((shop, ("message trace key",)), (viewer, ())):
        for words in (*commands, *more):
            done = clinic.run(*words.split(), user=user)
            for secret in ("salaries", "payroll", "audit", "NO_PERMISSION"):
                assert secret not in done.stdout + done.stderr, (words, done)
        assert clinic.reasons("billing", user=user) == ["failing"]
    assert set(clinic.findings("--group", "billing", user=shop)) == {("failing-consumer", "group billing")}
    assert ("limit-reached", "group billing") in clinic.findings("--group", "billing", user=viewer)
    for words in ("group describe payroll", "group describe nobody", "doctor --group payroll", "group list"):
        assert "NO_PERMISSION" in clinic.run(*words.split(), user=shop, status=1).stderr
    assert "does not exist" in clinic.run("group", "describe", "billing-typo", user=shop, status=None).stderr
    assert "billing-typo" not in clinic.run("group", "list").stdout


@test("diagnosis-scale.a-stuck-queue-among-50000")
def scale(context):
    clinic = Clinic(context)
    topics = [f"t{n}" for n in range(10)]
    for topic in topics:
        clinic.topic(topic, 100)
        for queue in range(100):
            clinic.put(topic, queue=queue)
    groups = [f"g{n:02}" for n in range(50)]
    members = [Consumer(clinic.broker, group).join(dict.fromkeys(topics, "*")) for group in groups]

    def are_all_stuck():
        for member in members:
            member.join(dict.fromkeys(topics, "*"))
        time.sleep(2)
        return set(clinic.findings("--max-wait", "1h")) == {("stuck-consumer", f"group {group}") for group in groups}

    until("every group to be reported", are_all_stuck, 180)

    def is_last_topic_counted():
        time.sleep(1)
        last = clinic.json("group", "describe", groups[-1])["reasons"][-1]
        return (last["kind"], last["topic"], last["detail"]) == ("stuck", "t9", "100 queues that are not listed")

    until("the last group's last topic", is_last_topic_counted, 60)


def official_client(language, context):
    clinic = Clinic(context)
    for topic in ("orders", "%RETRY%billing"):
        clinic.topic(topic)
    clinic.run("group", "create", "billing")
    until("the routes", lambda: clinic.names.master("%RETRY%billing"))
    agent = grpc_client(context, language, clinic.broker.grpc if language == "java" else clinic.names.address)
    consumer = agent.consume("push", "orders", "billing")
    until("the consumer", lambda: time.sleep(0.5) or clinic.json("group", "describe", "billing")["online"], 120)
    for _ in range(12):
        agent.send("orders", "fail")
    consumer.take(12)
    clinic.await_finding("failing-consumer", "group billing")


@test("diagnosis-clients.a-failing-remoting-consumer")
def remoting_client(context):
    official_client("java5", context)


@test("diagnosis-clients.a-failing-grpc-consumer")
def grpc_consumer(context):
    official_client("java", context)

# SPDX-License-Identifier: Apache-2.0
"""The doctor, `group describe` and the trace name the cause of a consumer group's incident."""

import re
import subprocess
import time

from harness.broker import BINARIES, create_topic, send_ext
from harness.diagnosis import SEND, Clinic, Consumer
from harness.runner import Speed, test
from harness.session import Session
from harness.steady_clients import grpc_client
from harness.tool import gantry
from harness.users import login, rules
from harness.wait import until
from rpc.client import Client, ok
from wire import remoting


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
    assert what.startswith("Only some of its members") and "lost" not in what, what
    clinic.run("doctor", "--group", "billing")
    for name, tag in (("third", "A"), ("fourth", "B")):
        clients.append(Consumer(clinic.broker, "tags", name).join({"orders": tag}, way="CONSUME_POP"))
    assert "a message is lost if a member that rejects it" in clinic.findings()["subscriptions-differ", "group tags"]


@test("diagnosis.lag-does-not-depend-on-the-last-heartbeat")
def stranded(context):
    clinic = Clinic(context)
    members = {topic: Consumer(clinic.broker, "billing", topic) for topic in ("orders", "refunds")}
    for topic, member in members.items():
        clinic.topic(topic, 2)
        member.join({topic: "A"})
        clinic.put(topic, 3, queue=1, TAGS="A")
        clinic.put(topic, 2, queue=1, TAGS="B")
    for topic in 2 * list(members):
        members[topic].join({topic: "A"})
        described = clinic.json("group", "describe", "billing")
        assert described["lagByTopic"] == {"orders": 3, "refunds": 3} and len(described["queues"]) == 4, described
        assert [one["lag"] for one in clinic.json("group", "list")["groups"]] == [6]
    members["orders"].leave()
    members["refunds"].join({"refunds": "A"})
    assert clinic.json("group", "describe", "billing")["lagByTopic"] == {"refunds": 3}


@test("diagnosis.groups-whose-messages-become-dead-letters-at-once")
def dead_at_once(context):
    clinic = Clinic(context)
    for topic in ("orders", "refunds"):
        clinic.topic(topic)
        clinic.put(topic, 5)
    ordered = Consumer(clinic.broker, "ordered").join({"orders": "*", "refunds": "*"})
    for topic in ("orders", "refunds"):
        ordered.commit(topic, len(ordered.pull(topic)))
    for _ in range(5):
        fields = send_ext("%RETRY%ordered", 0, remoting.properties_text({"RETRY_TOPIC": "refunds"}))
        ordered.must(SEND, b"x", **{**fields, "j": 2, "l": 1})
    fifo = Consumer(clinic.broker, "fifo").join({"orders": "*"})
    for record, receipt in zip(ordered.pull("orders"), fifo.pop_many("orders", 5), strict=True):
        fifo.must(36, group="fifo", offset=record["physicalOffset"], delayLevel=-1)
        fifo.acknowledge("orders", receipt)
    found = clinic.findings()
    assert "refunds: 5 of the last 5 deliveries failed; 5 became dead" in found["failing-consumer", "group ordered"], found
    assert "5 of the last 5 deliveries failed; 5 became dead" in found["failing-consumer", "group fifo"], found
    assert clinic.reasons("ordered") == ["failing", "dead-letters"]


@test("diagnosis.groups-that-only-look-failing")
def not_failing(context):
    clinic = Clinic(context)
    clinic.topic("orders")
    clinic.put("orders", 20)
    renews, recovers, poisoned = (
        Consumer(clinic.broker, name).join({"orders": "*"}) for name in ("renews", "recovers", "poisoned")
    )
    for receipt in renews.pop_many("orders", 20):
        renews.postpone("orders", receipt)

    def consume(member, count, failures, invisible_ms=100):
        for n, receipt in enumerate(member.pop_many("orders", count)):
            if n < failures:
                member.postpone("orders", receipt, invisible_ms)
            else:
                member.acknowledge("orders", receipt)

    consume(recovers, 20, 20)
    consume(recovers, 20, 3, 3600_000)
    consume(poisoned, 20, 4)
    for _ in range(6):
        consume(poisoned, 4, 4)
    consume(poisoned, 4, 4, 3600_000)
    assert "failing-consumer" not in {check for check, _ in clinic.findings()}
    details = [one["detail"] for one in clinic.json("group", "describe", "renews")["reasons"]]
    assert "20 postponed for a retry or for more time" in details, details


@test("diagnosis.retries-are-counted-apart")
def retries_apart(context):
    clinic = Clinic(context)
    clinic.topic("orders")
    clinic.put("orders", 6)
    member = Consumer(clinic.broker, "billing").join({"orders": "*", "%RETRY%billing": "*"})
    for n, record in enumerate(member.pull("orders")):
        member.must(36, group="billing", offset=record["physicalOffset"], delayLevel=18 if n else 1)
    until("the retry", lambda: member.pull("%RETRY%billing"))
    what = clinic.findings()["failing-consumer", "group billing"]
    assert "6 of the last 6 first deliveries failed; 0 of the group's last 1 retries failed" in what, what


@test("diagnosis.members-with-one-id-and-a-group-that-never-joined")
def membership(context):
    clinic = Clinic(context, sets="ab")
    clinic.topic("orders")
    members = [Consumer(broker, "billing").join({"orders": "*"}) for broker in clinic.brokers]
    assert clinic.findings() == {}
    members.append(Consumer(clinic.broker, "billing").join({"orders": "*"}))
    assert "client ID billing@1" in clinic.findings()["shared-client-id", "group billing"]
    assert len(clinic.json("group", "describe", "billing")["members"]) == 2
    clinic.run("group", "create", "refused")
    assert not clinic.json("group", "describe", "refused")["upToDate"]
    assert set(clinic.findings("--group", "refused")) == {("no-consumers", "group refused")}


@test("diagnosis.a-broker-set-without-a-leader-is-not-overlooked")
def leaderless(context):
    clinic = Clinic(context)
    clinic.topic("orders")
    member = Consumer(clinic.broker, "billing").join({"orders": "*"})
    assert clinic.json("group", "describe", "billing")["upToDate"]
    follower = Session(clinic.names.address, None)
    table = {"topicConfigTable": {}, "dataVersion": {"counter": 1, "timestamp": 1}}
    follower.must(103, {"topicConfigSerializeWrapper": table, "filterServerList": []}, brokerName="broker-z", brokerId=1,
                  brokerAddr=clinic.broker.grpc, haServerAddr="", clusterName="DefaultCluster", compressed="false")  # fmt: skip
    described = clinic.json("group", "describe", "billing")
    assert not described["upToDate"] and described["notes"] == ["broker-z gave no reasons: it has no leader."], described
    assert set(clinic.findings("--group", "billing")) == {("no-leader", "broker set broker-z")}
    member.leave()


@test("diagnosis.a-broker-set-that-is-down-is-not-overlooked")
def absent(context):
    clinic = Clinic(context)
    clinic.topic("orders")
    member = Consumer(clinic.broker, "billing").join({"orders": "*"})
    other = context.broker("brokerName=broker-z", f"namesrvAddr={clinic.names.address}", store="z")

    def start_other():
        other.start()
        until("the second set", lambda: "broker-z" in str(clinic.json("cluster")))

    def stop_other():
        other.stop()
        until("the second set to leave", lambda: "broker-z" not in str(clinic.json("cluster")))

    start_other()
    stop_other()
    assert clinic.json("group", "describe", "billing")["upToDate"], "it had no topic of an application"
    start_other()
    with other.connect() as client:
        create_topic(client, "orders", 1)
    stop_other()
    described = clinic.json("group", "describe", "billing")
    assert not described["upToDate"] and described["notes"] == ["broker-z gave no reasons: all its members are down."], described
    for words in ((), ("--group", "billing")):
        assert ("set-absent", "broker set broker-z") in clinic.findings(*words)
    traced = gantry(clinic.names.address, "message", "trace", "no-such-key", status=None)
    assert "broker-z was not searched: all its members are down" in traced.stdout + traced.stderr, traced
    start_other()
    assert ("set-absent", "broker set broker-z") not in clinic.findings()
    member.leave()


@test("diagnosis.mistyped-traces")
def mistyped(context):
    clinic = Clinic(context)
    clinic.topic("orders")
    clinic.put("orders", KEYS="key")
    clinic.run("group", "create", "billing")
    assert "stored" in clinic.run("message", "trace", "key", "--group", "billing").stdout
    assert "group biling does not exist" in clinic.run("message", "trace", "key", "--group", "biling", status=3).stderr
    assert "Did you mean 'gantry message trace'?" in clinic.run("trace", "key", status=2).stderr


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
    for invisible_ms in (100, 3600_000):
        for receipt in postpones.pop_many("orders", 20):
            postpones.postpone("orders", receipt, invisible_ms)
    for _ in range(3):
        until("a delivery", lambda: silent.pop("orders", 100))
    client = Client(clinic.broker.grpc)
    ok(client.introduce("orders", "grpc"))
    client.receive("orders", "grpc", wait=1)
    clinic.run("group", "reset-offset", "grpc", "--topic", "orders", "--to", "earliest", "--yes")
    for seconds in (1, 3600):
        for message in client.take("orders", "grpc", 20):
            client.hide("grpc", message, seconds)

    groups = ("push", "postpones", "silent", "grpc")
    found = clinic.findings()
    assert set(found) == {("failing-consumer", f"group {group}") for group in groups}, found
    assert "20 waiting for a retry; 20 of the last 20 deliveries failed" in found["failing-consumer", "group push"]
    assert "20 waiting for a retry; 0 of the last 40 deliveries were ack" in found["failing-consumer", "group postpones"]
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


@test("diagnosis.an-ordered-consumer-that-suspends", speed=Speed.LONG)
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
    for words in ("doctor", "top", "cluster", "group list"):
        done = clinic.run(*words.split(), user=shop, status=1)
        assert "gantry doctor --group NAME" in done.stderr, done
        assert not re.search("no-answer|no response|not respond", done.stdout + done.stderr), done
    assert clinic.run("doctor", "--group", "billing", user=shop).stdout.endswith("\nGroup: billing. Findings: 1.\n")
    listing = [BINARIES / "gantry-compat", "mqadmin", "clusterList", "-n", clinic.names.address]
    as_shop = {"GANTRY_USER": shop[0], "GANTRY_PASSWORD": shop[1]}
    done = subprocess.run(listing, capture_output=True, text=True, timeout=60, check=True, env=as_shop)
    assert "broker-a" in done.stdout and "NO_PERMISSION" in done.stderr, done
    assert "does not exist" in clinic.run("group", "describe", "billing-typo", user=shop, status=None).stderr
    assert "billing-typo" not in clinic.run("group", "list").stdout


@test("diagnosis-scale.a-stuck-queue-among-50000", speed=Speed.HEAVY)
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


@test("diagnosis-clients.a-failing-remoting-consumer", speed=Speed.HEAVY)
def remoting_client(context):
    official_client("java5", context)


@test("diagnosis-clients.a-failing-grpc-consumer", speed=Speed.HEAVY)
def grpc_consumer(context):
    official_client("java", context)

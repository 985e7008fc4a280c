# SPDX-License-Identifier: Apache-2.0
"""Each step of `gantry migrate` checks the clients, and changes nothing that it cannot complete."""

import json
import re

from harness.broker import create_topic, free_port
from harness.codes import Request
from harness.runner import Speed, test
from harness.session import Session
from harness.terminal import Terminal
from harness.tool import gantry
from harness.wait import until
from incident_request_tests import push_consumer
from migration.cluster import OldCluster, WireConsumer, commit, permissions, send
from page import example, missing_lines
from rpc.agent import Agent


def refusal(old, *words):
    return old.tool("migrate", *words, "--settle=1s", status=1).stderr


@test("migrate.names-the-groups-that-have-not-arrived", speed=Speed.HEAVY)
def arrivals(context):
    old = OldCluster(context, "apache")
    with old.connect() as client:
        create_topic(client, "orders", 2)
        send(client, "orders")
        for group in ("billing", "orders"):
            commit(client, group, "orders", 1)
    old.tool("group", "create", "cache")
    new = old.add_gantry("new-a")
    billing = WireConsumer("billing", "orders").join(old.connect())

    assert "--ignore topic:orders or --ignore group:orders" in refusal(old, "switch", "--ignore=orders")
    assert "no consumers and no offsets: cache" in refusal(old, "switch")
    assert permissions(old, "orders") == {"old-a": 6}
    assert "these groups broadcast, or may: cache" in old.tool("migrate", "copy").stderr
    assert permissions(old, "orders") == {"old-a": 6, "new-a": 0}
    switch = ("switch", "--ignore=group:cache")
    assert "group billing: billing@1 is not connected to new-a" in refusal(old, *switch)
    billing.join(new.connect()).pull(0)
    assert "no consumer reads 1 of the 2 queues of orders on new-a" in refusal(old, *switch)
    assert permissions(old, "orders") == {"old-a": 6, "new-a": 0}
    billing.pull(1)
    old.tool("migrate", *switch, "--settle=1s")
    assert permissions(old, "orders") == {"old-a": 0, "new-a": 6}

    # The connection to the new set breaks, and the stopped group misses a message.
    billing.connection.close()
    with new.connect() as client:
        send(client, "orders")
    until("both groups", lambda: len(old.status()["notArrived"]) == 2)
    said = refusal(old, "finish")
    assert "billing@1 is not connected" in said and "group orders: it has consumed none of the 1 messages" in said, said
    assert "ambiguous" in refusal(old, "finish", "--ignore=orders")
    billing.join(new.connect()).pull(0, 1)
    assert "group billing: it has consumed none" in refusal(old, "finish", "--ignore=group:orders")
    commit(billing.connection, "billing", "orders", 1)
    until("the commit", lambda: len(old.status()["notArrived"]) == 1)
    assert "if cache broadcasts, start it" in refusal(old, "finish", "--ignore=group:orders")
    old.tool("migrate", "finish", "--settle=1s", "--ignore=group:orders", "--ignore=stopped")


@test("migrate.checks-ordered-topics-before-it-pauses-them", speed=Speed.HEAVY)
def ordered(context):
    old = OldCluster(context, "apache")
    with old.connect() as client:
        for topic in ("accounts", "plain"):
            create_topic(client, topic, 1)
            send(client, topic)
        commit(client, "live", "accounts", 1)
        commit(client, "forgotten", "accounts", 0)
    new = [old.add_gantry(name) for name in ("new-a", "new-b")]
    silent = WireConsumer("silent", "plain", "CONSUME_PASSIVELY").join(old.connect())
    switch = ("switch", "--keep-order", "--ordered=accounts")
    assert "plain (group silent does not say whether it consumes in order)" in refusal(old, *switch)
    switch += ("--unordered=plain",)
    assert "lag 1 in accounts of group forgotten (no consumer" in refusal(old, *switch)
    assert permissions(old, "accounts") == permissions(old, "plain") == {"old-a": 6}

    old.tool("migrate", "copy")
    for broker in new:
        silent.join(broker.connect()).pull(0)
    old.tool("migrate", *switch, "--ignore=forgotten", "--settle=1s")
    until("the plain topic", lambda: permissions(old, "plain") == {"old-a": 4, "new-a": 6, "new-b": 6})
    # No consumer of the ordered topic gets queues that stay empty.
    until("the ordered topic", lambda: sorted(permissions(old, "accounts").values()) == [0, 0, 6])


@test("migrate.an-offline-group-may-consume-in-order", speed=Speed.HEAVY)
def offline_group(context):
    old = OldCluster(context, "apache")
    with old.connect() as client:
        for topic, consumed in (("audit", 0), ("quiet", 1)):
            create_topic(client, topic, 1)
            send(client, topic)
            commit(client, "nightly", topic, consumed)
    old.add_gantry("new-a")
    evidence = "group nightly is offline, and may consume in order"
    assert old.status()["maybeOrdered"] == {"audit": evidence}
    assert old.status("--ignore=group:nightly")["maybeOrdered"] == {}
    assert f"may be ordered: audit ({evidence})." in refusal(old, "switch", "--keep-order")
    assert permissions(old, "audit") == {"old-a": 6}
    warned = old.tool("migrate", "switch", "--settle=1s").stderr
    assert f"the keys of topic audit move to other queues, and {evidence}" in warned, warned


@test("migrate.the-manuals-transcript", speed=Speed.HEAVY)
def transcript(context):
    old = OldCluster(context, "apache")
    old.tool("topic", "create", "payments", "--queues=1", "--type=FIFO")
    with old.connect() as client:
        create_topic(client, "orders", 1)
        position = str(int(send(client, "orders")["msgId"][-16:], 16))
        commit(client, "billing", "orders", 1)
        commit(client, "ledger", "payments", 0)
        failed = {"offset": position, "group": "billing", "delayLevel": "-1", "maxReconsumeTimes": "16", "unitMode": "false"}
        assert client.call(Request.CONSUMER_SEND_MSG_BACK, failed | {"originTopic": "orders"}).code == 0
    new = old.add_gantry("new-a")
    terminal = Terminal(context, NAMESRV_ADDR=old.namesrv)
    session = example("docs/start/from-rocketmq.md", "$ gantry migrate copy")
    for command, shown in re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", session, re.M):
        if "resend" in command:  # the new set resends only to a group whose consumers it knows
            push_consumer(consumer := Session(new.address, None), "billing", "orders")
            consumer.must(Request.UNREGISTER_CLIENT, clientID="client", consumerGroup="billing")
        if "finish" in command:  # billing consumes what was resent
            for connection in (old.connect(), new.connect()):
                with connection as client:
                    for topic in ("orders", "%RETRY%billing"):
                        end = client.call(Request.GET_MAX_OFFSET, {"topic": topic, "queueId": "0"}).ext["offset"]
                        commit(client, "billing", topic, end)
        settle = " --settle 1s" if re.search("switch|finish", command) else ""
        done = terminal.attempt(f"{command}{settle} 2>&1")
        assert done.returncode == ("GTY-" in shown) and not missing_lines(shown.replace(" 1m ", " 1s "), done.stdout), done


@test("migrate.compares-settings-as-rocketmq-reads-them", speed=Speed.HEAVY)
def settings(context):
    user = 'initAuthenticationUser={"username":"admin","password":"admin-password"}'
    store = "authenticationMetadataProvider=org.apache.rocketmq.auth.authentication.provider.LocalAuthenticationMetadataProvider"
    spelled = ("fileReservedTime=+168", "maxMessageSize=08388608", "authenticationEnabled=TRUE")
    old = OldCluster(context, "apache", *spelled, user, store, user=("admin", "admin-password"))
    old.add_gantry("new-a")
    assert old.tool("migrate", "copy", status=None).returncode != 0, "RocketMQ reads TRUE as true"
    said = old.tool("migrate", "copy", status=1, env={"GANTRY_USER": "admin", "GANTRY_PASSWORD": "admin-password"}).stderr
    assert "authenticationEnabled=true, fileReservedTime=168, maxMessageSize=8388608" in said, said


@test("migrate.from-4.9.0", speed=Speed.HEAVY)
def silent_release(context):
    """Its broker and its NameServer never answer a request that they do not know."""
    old = OldCluster(context, "apache-4.9.0")
    topics = [f"{'t' * 100}{number}" for number in range(500)]  # more than one part of a registration
    with old.connect() as client:
        for topic in ("orders", *topics):
            create_topic(client, topic, 1)
        send(client, "orders")
        for group in ("billing", "order.service"):
            commit(client, group, "orders", 1)
    new = old.add_gantry("new-a")
    assert "order.service" in old.tool("migrate", "copy", status=1).stderr
    assert permissions(old, "orders") == {"old-a": 6}
    old.tool("migrate", "switch", "--ignore=order.service", "--settle=1s")
    until("the last route", lambda: permissions(old, topics[99]) == {"old-a": 4, "new-a": 6})
    new.stop()
    new.start()
    until("the route after a restart", lambda: permissions(old, topics[99]) == {"old-a": 4, "new-a": 6})
    assert "orders" in old.tool("topic", "list").stdout
    old.tool("migrate", "back", "--settle=1s")
    assert permissions(old, "orders")["old-a"] == 6


@test("migrate.names-the-clients-of-a-brokers-own-proxy", speed=Speed.HEAVY)
def local_proxy(context):
    port = free_port()
    old = OldCluster(context, "apache", proxy_port=port)
    old.tool("topic", "create", "orders", "--type=NORMAL")
    old.tool("group", "create", "billing")
    # The proxy gives its clients its own port on this address, where nothing listens.
    old.add_gantry("new-a")
    agent = Agent("java", f"127.0.0.1:{port}", None, context.work / "agent")
    context.processes.append(agent.child)
    received = agent.consume("simple", "orders", "billing")

    def is_online():
        return json.loads(gantry(old.namesrv, "--json", "group", "describe", "billing").stdout)["members"]

    until("the consumer", is_online, 90)
    agent.send("orders", "first")
    assert received.take(1) == ["first"]
    said = refusal(old, "switch")
    assert "group billing" in said and "producers of orders" in said and "--enable-proxy" in said, said
    assert permissions(old, "orders")["old-a"] == 6
    old.tool("migrate", "switch", "--settle=1s", "--ignore=billing", "--ignore=proxy-clients")
    assert "proxy-clients" in [holding["kind"] for holding in old.status()["brokers"]["old-a"]]

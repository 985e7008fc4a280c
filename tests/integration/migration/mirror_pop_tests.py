# SPDX-License-Identifier: Apache-2.0
"""`gantry mirror` and the messages that POP groups have yet to get again."""

import time

from harness.broker import create_topic, read_queue, send_ext
from harness.codes import Request
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.tool import gantry
from harness.wait import until
from migration.cluster import BILLING, OldCluster, commit, send


def second_cluster(context):
    names = NameServer(context)
    broker = context.broker("brokerName=old-a", f"namesrvAddr={names.address}", store="target")
    broker.start()
    until("the broker to register", lambda: names.master("BenchmarkTest"))
    return names.address, broker


def offset_of_billing(client):
    return int(client.call(Request.QUERY_CONSUMER_OFFSET, BILLING).ext.get("offset", -1))


@test("mirror.retries-begin-at-the-first-unacknowledged-pop", speed=Speed.HEAVY)
def popped(context):
    old = OldCluster(context, "apache", "fileReservedTime=168")
    target, broker = second_cluster(context)
    mirror = ("mirror", "--from", old.namesrv, "--topics", "orders", "--once")
    with old.connect() as client, broker.connect() as new:
        create_topic(client, "orders", 1)
        old.tool("group", "create", "billing")
        for _ in range(4):
            send(client, "orders")
        until("the messages", lambda: client.call(Request.GET_MAX_OFFSET, BILLING).ext["offset"] == "4")
        pop = BILLING | {"maxMsgNums": "4", "invisibleTime": "3600000", "pollTime": "9000", "initMode": "0"}
        popped_ms = client.call(Request.POP_MESSAGE, pop | {"bornTime": str(int(1000 * time.time()))}).ext["popTime"]

        def ack(offset):
            receipt = {"extraInfo": f"0 {popped_ms} 3600000 0 0 old-a 0 {offset}", "offset": str(offset)}
            assert client.call(Request.ACK_MESSAGE, BILLING | receipt).code == 0

        def mirrored_offset():
            assert "needs fileReservedTime=168" in gantry(target, *mirror).stderr
            return offset_of_billing(new)

        until("the commit at the pop", lambda: offset_of_billing(client) == 4)
        assert mirrored_offset() == 0
        for offset in (0, 2, 3):
            ack(offset)
        until("the first ack", lambda: mirrored_offset() > 0)
        assert mirrored_offset() == 1
        ack(1)
        until("the last ack", lambda: mirrored_offset() == 4)


@test("mirror.pops-that-the-source-keeps-in-rocksdb", speed=Speed.HEAVY)
def hidden_pops(context):
    old = OldCluster(context, "apache", "popConsumerKVServiceInit=true", "popConsumerKVServiceEnable=true")
    target, broker = second_cluster(context)
    with old.connect() as client:
        create_topic(client, "orders", 1)
        old.tool("group", "create", "billing")
        send(client, "orders")
        pop = BILLING | {"maxMsgNums": "1", "invisibleTime": "5000", "pollTime": "9000", "initMode": "0"}
        assert client.call(Request.POP_MESSAGE, pop | {"bornTime": str(int(1000 * time.time()))}).code == 0
        retries = BILLING | {"topic": "%RETRY%billing_orders"}
        until("the end of the lease", lambda: client.call(Request.GET_MAX_OFFSET, retries).ext["offset"] == "1", 90)
    said = gantry(target, "mirror", "--from", old.namesrv, "--topics", "orders", "--once").stderr
    assert "copied when their invisible time ends" in said, said
    with broker.connect() as new:
        def is_delivered():
            return b"message" in new.call(Request.POP_MESSAGE, pop | {"bornTime": str(int(1000 * time.time()))}).body

        until("the unacknowledged message", is_delivered)
    assert read_queue(broker, retries["topic"], 0)[0] == b"message"


@test("mirror.retries-of-pop-groups-and-old-dead-letters", speed=Speed.HEAVY)
def group_topics(context):
    old = OldCluster(context, "apache-4.9.0")
    target, broker = second_cluster(context)
    topics = ("%RETRY%billing_orders", "%DLQ%billing")
    with old.connect() as client:
        create_topic(client, "orders", 1)
        position = str(int(send(client, "orders")["msgId"][-16:], 16))
        commit(client, "billing", "orders", 1)
        failed = {"offset": position, "group": "billing", "delayLevel": "-1", "maxReconsumeTimes": "16", "unitMode": "false"}
        assert client.call(Request.CONSUMER_SEND_MSG_BACK, failed).code == 0
        create_topic(client, topics[0], 1)
        assert client.call(Request.SEND_MESSAGE_V2, send_ext(topics[0], 0) | {"j": "1", "l": "16"}, b"message").code == 0
        mirror = ("mirror", "--from", old.namesrv, "--topics", "orders", "--once", "--retries")
        assert "%DLQ%billing" in gantry(target, *mirror, status=1).stderr  # this release makes it write-only
        create_topic(client, topics[1], 1)
    for _ in range(2):
        gantry(target, *mirror)
    for topic in topics:
        assert read_queue(broker, topic, 0) == {0: b"message"}
    assert "billing_orders" not in gantry(target, "group", "list").stdout

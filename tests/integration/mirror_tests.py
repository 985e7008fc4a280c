# SPDX-License-Identifier: Apache-2.0
"""`gantry mirror` copies every message in order, and lets no group skip one."""
import json
import random
import subprocess
import zlib

from driver.target import Apache
from harness.broker import create_topic, pull, read_queue, send_ext
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import test
from harness.tool import command, gantry
from harness.wait import until
from wire import remoting

COMPRESSED = 1 | 3 << 8  # with zlib


def cluster(context, store, *settings):
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}", *settings, store=store)
    broker.start()
    until("the broker to register", lambda: names.master("BenchmarkTest"))
    return names.address, broker


def send(client, topic, bodies, queue=0, properties="", **header):
    for body in bodies:
        answer = client.call(310, {**send_ext(topic, queue, properties), **header}, body)
        assert answer.code == 0, answer


def numbered(first, end):
    return [b"m%d" % n for n in range(first, end)]


def bodies(broker, topic, queue=0):
    return list(read_queue(broker, topic, queue).values())


def commit(client, group, offset):
    assert client.call(200, body=json.dumps({"groupName": group, "retryMaxTimes": 5}).encode()).code == 0
    assert client.call(15, {"consumerGroup": group, "topic": "orders", "queueId": "0", "commitOffset": str(offset)}).code == 0


def offset_of(client, group):
    return int(client.call(14, {"consumerGroup": group, "topic": "orders", "queueId": "0"}).ext.get("offset", -1))


def follow(context, source, target):
    with open(context.work / "mirror.log", "ab") as log:
        context.processes.append(subprocess.Popen(command(target, "mirror", "--from", source, "--topics", "orders.*"), stdout=log, stderr=log))
    return context.processes[-1]


@test("mirror.from-apache")
def from_apache(context):
    (context.work / "apache").mkdir()
    apache = Apache(context.work / "apache")
    context.processes.append(apache)
    apache.start()
    target, broker = cluster(context, "target", "autoCreateTopicEnable=false")
    large = [random.Random(seed).randbytes(300_000) for seed in range(3)]
    with remoting.Connection(apache.broker, 30) as old, broker.connect() as new:
        for topic in ("orders", "backorders"):
            create_topic(old, topic)
        send(old, "orders", numbered(0, 100))
        send(old, "orders", [zlib.compress(b"packed")] * 2, 1, "UNIQ_KEY\x01ABC\x02TAGS\x01t\x02KEYS\x01k l\x02colour\x01red\x02", f=str(COMPRESSED), h="7")
        send(old, "orders", large, 2)
        send(old, "orders", [b"delayed"], 3, "DELAY\x011\x02")
        commit(old, "billing", 40)
        mirror = follow(context, apache.namesrv, target)
        until("the offset", lambda: offset_of(new, "billing") == 40)
        for queue, expected in enumerate((numbered(0, 100), [b"packed"] * 2, large, [b"delayed"])):
            until(f"queue {queue}", lambda: bodies(broker, "orders", queue) == expected)
        for copy in remoting.decode_records(pull(new, "orders", 1, 0).body):
            assert copy["properties"].items() >= {"UNIQ_KEY": "ABC", "TAGS": "t", "KEYS": "k l", "colour": "red"}.items() and copy["flag"] == 7, copy
        assert json.loads(new.call(352, {"group": "billing"}).body)["retryMaxTimes"] == 5
        # It follows new topics, queues, messages and offsets.
        create_topic(old, "orders-eu")
        create_topic(old, "orders", 5)
        commit(old, "billing", 100)
        for topic, queue in (("orders-eu", 0), ("orders", 4)):
            send(old, topic, [b"new"], queue)
            until(f"the message to {topic}", lambda: pull(new, topic, queue, 0).code == 0)
        until("the new offset", lambda: offset_of(new, "billing") == 100)
        assert pull(new, "backorders", 0, 0).code == 17
    mirror.terminate()
    assert mirror.wait(30) == 0
    # Whoever moves will want to examine the old cluster as well.
    found = {finding["check"] for finding in json.loads(gantry(apache.namesrv, "doctor", "--json", status=None).stdout)["findings"]}
    assert "auto-create" in found and not found & {"not-examined", "clocks"}, found


@test("mirror.killed-and-with-a-new-leader")
def killed(context):
    source, old = cluster(context, "source")
    names = NameServer(context)
    group = Group(context, f"namesrvAddr={names.address}")
    group.start()
    until("a leader", lambda: names.master("BenchmarkTest"))
    gantry(source, "topic", "create", "orders", "--queues", 1)
    gantry(source, "bench", "produce", "orders", "--size", 16, "--count", 60_000)

    def copied():
        with group.leader().connect() as client:
            return int(client.call(30, {"topic": "orders", "queueId": "0"}).ext.get("offset", 0))

    def ids(namesrv):
        return [json.loads(line)["id"] for line in gantry(namesrv, "consume", "orders", "--from", "earliest", "--json").stdout.splitlines()]

    originals = ids(source)
    for goal in (1000, 5000, 10_000):
        mirror = follow(context, source, names.address)
        until(f"{goal} copies", lambda: copied() >= goal)
        mirror.kill()
        mirror.wait()
    follow(context, source, names.address)
    until("more copies", lambda: copied() >= 20_000)
    group.leader().kill()
    at_failover = copied()
    until("all copies", lambda: copied() >= len(originals), 120)
    until("the route", lambda: names.master("orders") == group.leader().address)
    copies = until("the last copy", lambda: (found := ids(names.address))[-1] == originals[-1] and found, 120)
    print(f"  {len(originals)} messages, leader killed at {at_failover}: lost {len(set(originals) - set(copies))}, twice {len(copies) - len(set(copies))}")
    # Each of the four interruptions may repeat the one batch that was on its way (ADR 0024).
    assert list(dict.fromkeys(copies)) == originals and len(copies) <= len(originals) + 4 * 32


@test("mirror.groups-skip-nothing")
def groups(context):
    (source, old_broker), (target, broker) = cluster(context, "source"), cluster(context, "target", "brokerName=mq-a")

    def once(*more, status=0):
        return gantry(target, "mirror", "--from", source, "--topics", "orders", "--once", *more, status=status)

    rename = ("--rename", "broker-a=mq-a")
    with old_broker.connect() as old, broker.connect() as new:
        create_topic(old, "orders")
        send(old, "orders", numbered(0, 50))
        assert "--rename broker-a=mq-a" in once(status=3).stderr
        assert "both the source and the target" in gantry(source, "mirror", "--from", source, "--topics", ".*", status=2).stderr
        once(*rename)
        # The first producer has moved, and so have two groups.
        send(new, "orders", [b"direct"] * 70)
        commit(new, "ahead", 60)
        commit(new, "online", 1)
        assert new.call(34, {}, b'{"clientID":"c","consumerDataSet":[{"groupName":"online"}]}').code == 0
        send(old, "orders", numbered(50, 300))
        for name, offset in (("early", 20), ("late", 300), ("ahead", 30), ("online", 30)):
            commit(old, name, offset)
        once(*rename)
        assert bodies(broker, "orders") == numbered(0, 50) + [b"direct"] * 70 + numbered(50, 300)
        assert [offset_of(new, name) for name in ("early", "late", "ahead", "online")] == [20, 50, 60, 1]
        gantry(source, "topic", "delete", "orders", "--yes")
        create_topic(old, "orders")
        for _ in range(2):  # shorter than before, and then longer
            send(old, "orders", numbered(0, 200))
            assert "the topic was recreated" in once(*rename, status=1).stderr


@test("mirror.odd-messages")
def odd(context):
    (source, old_broker), (target, broker) = cluster(context, "source"), cluster(context, "target")
    words = ("mirror", "--from", source, "--topics", "urgent|chats", "--once")
    gantry(source, "topic", "create", "urgent", "--type", "PRIORITY")
    gantry(source, "topic", "create", "chats", "--type", "LITE")
    urgent = [b"small", bytes(300_000)]
    with old_broker.connect() as old:
        send(old, "urgent", urgent, 0, "_SYS_MSG_PRIORITY_\x013\x02DELAY\x011\x02")  # they stay in their queue
        for name, flag in (("BEFORE", 0), ("DAMAGED", COMPRESSED), ("BEHIND", 0)):
            send(old, "chats", [name.encode()], 0, f"UNIQ_KEY\x01{name}\x02__LITE_TOPIC\x01chat\x02", f=str(flag))
    until("the delayed messages", lambda: bodies(old_broker, "urgent") == urgent)
    assert "message DAMAGED" in gantry(target, *words, status=1).stderr
    gantry(target, *words, "--skip", "DAMAGED")
    assert bodies(broker, "urgent") == urgent and bodies(broker, "chats") == [b"BEFORE", b"BEHIND"]
    assert json.loads(gantry(target, "lite", "describe", "chats", "chat", "--json").stdout)["brokers"][0]["end"] == 2


@test("mirror.a-source-with-users-and-without-its-oldest-messages")
def trimmed(context):
    source, old_broker = cluster(context, "source", "authenticationEnabled=true", "fileReservedTime=0",
                                 'initAuthenticationUser={"username":"admin","password":"secret"}')
    target, broker = cluster(context, "target")
    with remoting.Connection(old_broker.address, user=("admin", "secret")) as old, broker.connect() as new:
        create_topic(old, "orders")
        send(old, "orders", [body.ljust(100_000) for body in numbered(0, 60)])

        def first_offset():
            old.call(329)
            return int(old.call(31, {"topic": "orders", "queueId": "0"}).ext["offset"])

        first = until("the first file to go", first_offset)
        commit(old, "billing", 55)
        words = ("mirror", "--from", source, "--topics", "orders", "--once")
        gantry(target, *words, status=1)
        gantry(target, *words, "--from-user", "admin", env={"GANTRY_FROM_PASSWORD": "secret"})
        copies = [body.rstrip() for body in bodies(broker, "orders")]
        assert copies == numbered(first, 60) and copies[offset_of(new, "billing")] == b"m55"


@test("mirror.retries-and-dead-letters")
def retries(context):
    (context.work / "apache").mkdir()
    apache = Apache(context.work / "apache")
    context.processes.append(apache)
    apache.start()
    target, broker = cluster(context, "target")
    with remoting.Connection(apache.broker, 30) as old, broker.connect() as new:
        create_topic(old, "orders")
        send(old, "orders", numbered(0, 2))
        commit(old, "billing", 2)
        failed = until("the messages", lambda: len(found := remoting.decode_records(pull(old, "orders", 0, 0).body)) == 2 and found)
        for record, level in zip(failed, (1, -1), strict=True):
            header = {"offset": str(record["physicalOffset"]), "group": "billing", "delayLevel": str(level), "maxReconsumeTimes": "16"}
            assert old.call(36, {**header, "originTopic": "orders"}).code == 0
        with open(context.work / "mirror.log", "ab") as log:
            words = command(target, "mirror", "--from", apache.namesrv, "--topics", "orders", "--retries")
            context.processes.append(subprocess.Popen(words, stdout=log, stderr=log))
        for topic, body in (("%RETRY%billing", b"m0"), ("%DLQ%billing", b"m1")):
            answer = until(topic, lambda topic=topic: (found := pull(new, topic, 0, 0)).code == 0 and found, 90)
            (copy,) = remoting.decode_records(answer.body)
            assert (copy["body"], copy["reconsumeTimes"], copy["properties"]["RETRY_TOPIC"]) == (body, 1, "orders"), copy

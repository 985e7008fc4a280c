# SPDX-License-Identifier: Apache-2.0
"""When offsets are given out a second time, running pull consumers still get every new message."""

import json
import shutil
import time

import recover_tests
from harness.broker import create_topic
from harness.codes import Request
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import test
from harness.stores import back_up, restore
from harness.wait import until
from light_queue_tests import DOOR, ENABLED
from waiting_tests import SMALL_FILES, Client, done, started
from wire import remoting

SETTINGS = (*ENABLED, "flushConsumerOffsetInterval=1")


class Consumer:
    """Keeps its offset in memory, commits it, and goes wherever the broker sends it."""

    def __init__(self, group, topic):
        self.group, self.topic, self.offset = group, topic, 0

    def read(self, broker, client=None):
        client, bodies = client or Client(broker), []
        for _ in range(30):
            answer = client.pull(self.topic, self.offset, consumerGroup=self.group, maxMsgNums="4")
            self.offset = int(answer.ext["nextBeginOffset"])
            bodies += [record["body"] for record in remoting.decode_records(answer.body)]
            is_refused = refuses_commit(client, self.group, self.topic, self.offset)
            if not is_refused and answer.code == 19 and self.stored(client) == self.offset:
                return bodies
        raise AssertionError(f"{self.group} does not reach the end of {self.topic}: {bodies}")

    def stored(self, client):
        return int(done(client.call(14, {"consumerGroup": self.group, "topic": self.topic, "queueId": "0"})).ext["offset"])


def refuses_commit(client, group, topic, offset):
    response = client.call(15, {"consumerGroup": group, "topic": topic, "queueId": "0", "commitOffset": str(offset)})
    assert response.code == 0 or (response.code == 1 and "lost or deleted messages" in response.remark), response
    return response.code != 0


def send(broker, topic, tag, count):
    bodies = [f"{tag}-{number}".encode() for number in range(count)]
    parent, properties = ("home", {"INNER_MULTI_DISPATCH": DOOR}) if topic == DOOR else (topic, {})
    client = Client(broker, parent)
    for body in bodies:
        client.send(parent, body, **properties)
    return bodies


def consumed(broker, consumers, tag):
    for topic in {consumer.topic for consumer in consumers}:
        send(broker, topic, tag, 10)
    for consumer in consumers:
        consumer.read(broker)
    time.sleep(0.3)  # offsets reach the log


def broadcast(broker, topic):
    data = {
        "groupName": "caches",
        "consumeType": "CONSUME_PASSIVELY",
        "messageModel": "BROADCASTING",
        "consumeFromWhere": "CONSUME_FROM_LAST_OFFSET",
        "subscriptionDataSet": [{"topic": topic, "subString": "*"}],
    }
    done(Client(broker).call(34, {}, json.dumps({"clientID": "c@2", "producerDataSet": [], "consumerDataSet": [data]}).encode()))


def restored(context, known, unknown=()):
    """A broker that lacks the last ten messages of each consumer, and what `gantry restore` has printed."""
    lost, _ = started(context, *SETTINGS, store="lost")
    broadcast(lost, "Later")
    consumed(lost, known, "saved")
    back_up(lost, context.work / "backup")
    consumed(lost, [*known, *unknown], "lost")
    lost.kill()
    printed = restore(context.work / "backup", context.work / "restored").stdout
    return started(context, *SETTINGS, store="restored")[0], printed


@test("forks.after-a-restore")
def after_restore(context):
    counts = {"Fewer": 5, "AsMany": 10, "More": 15, DOOR: 15}
    known = [Consumer("billing", topic) for topic in counts]
    unknown = [Consumer("newer", "More"), Consumer("billing", "Newer"), Consumer("%LMQ%phone", DOOR)]
    broker, printed = restored(context, known, unknown)
    sent = {topic: send(broker, topic, "new", count) for topic, count in {**counts, "Newer": 15}.items()}
    broker.stop()
    broker.start()
    for consumer in known:
        assert refuses_commit(Client(broker), consumer.group, consumer.topic, consumer.offset)
        assert consumer.read(broker) == sent[consumer.topic], consumer.topic
    for consumer in unknown:
        assert consumer.read(broker)[-15:] == sent[consumer.topic], consumer.group
    assert printed.endswith("at the broker:\n  caches\n"), printed


@test("forks.after-a-broker-is-made-again-with-an-empty-store")
def made_again(context):
    names = NameServer(context)
    consumers = [Consumer("billing", topic) for topic in ("Fewer", "More")]
    lost, _ = started(context, *SETTINGS, f"namesrvAddr={names.address}", store="lost")
    consumed(lost, consumers, "lost")
    until("the route", lambda: names.master("More"))
    lost.kill()
    broker, _ = started(context, *SETTINGS, f"namesrvAddr={names.address}", store="empty")
    until("the fork", lambda: "replaces another" in broker.log_text())
    for consumer, count in zip(consumers, (5, 15), strict=True):
        sent = send(broker, consumer.topic, "new", count)
        assert consumer.read(broker)[-count:] == sent, consumer.topic


@test("forks.a-second-stale-consumer-and-deliberate-jumps")
def jumps(context):
    consumers = billing, by_tool, by_time = [Consumer(group, "T") for group in ("billing", "by-tool", "by-time")]
    broker, _ = restored(context, consumers)
    send(broker, "T", "first", 2)
    assert len(billing.read(broker)) == 2
    sent, client = send(broker, "T", "second", 15), Client(broker)
    billing.offset = 20
    assert refuses_commit(client, "billing", "T", 20)
    assert billing.read(broker) == sent
    assert client.pull("T", 22, consumerGroup="checkpoints").code == 0
    done(client.call(15, {"consumerGroup": "by-tool", "topic": "T", "queueId": "0", "commitOffset": "25", "gantryReset": "true"}))
    by_tool.offset = 25
    assert by_tool.read(broker) == sent[-2:]
    by_time.offset = int(client.call(29, {"topic": "T", "queueId": "0", "timestamp": str(2**50)}).ext["offset"])
    assert by_time.read(broker, client) == []
    newcomer, client = Consumer("from-the-end", "T"), Client(broker)
    newcomer.offset = int(client.call(30, {"topic": "T", "queueId": "0"}).ext["offset"])
    assert newcomer.read(broker, client) == []


@test("forks.after-a-recovery-and-a-failover")
def after_recovery(context):
    group, consumer = Group(context, *SETTINGS), Consumer("billing", "T")
    group.start()
    leader = group.leader()
    broadcast(leader, "T")
    consumed(leader, [consumer], "saved")
    group.converge()
    survivor, other = group.followers(leader)
    survivor.stop()
    consumed(leader, [consumer], "lost")
    recover_tests.wipe(group, leader, other)
    survivor.start()
    group.until("the advice to recover", lambda: "gantry cluster recover" in group.readiness(survivor)[1])
    plan = recover_tests.gantry("recover", "--http", recover_tests.http_of(survivor), "--accept-loss")
    sent = send(survivor, "T", "new", 15)
    recover_tests.refill(group, survivor)
    group.converge()
    survivor.stop()
    moved = Client(group.followers(group.leader())[0]).pull("T", 20, consumerGroup="billing")
    assert (moved.code, moved.ext["nextBeginOffset"]) == (21, "10"), moved
    assert consumer.read(group.leader()) == sent
    assert plan["groupsToReset"] == ["caches"], plan


@test("forks.after-a-single-broker-has-lost-the-end-of-its-log")
def lost_end(context):
    """After a clean stop, its snapshot is newer than its log, so the stored offsets are beyond the end too."""
    for ending in ("kill", "stop"):
        broker, client = started(context, *SETTINGS, *SMALL_FILES[:2], store=ending)
        consumer, log = Consumer("billing", "T"), broker.store / "commitlog"
        consumed(broker, [consumer], "saved")
        earlier = shutil.copytree(log, context.work / "earlier")
        consumed(broker, [consumer], "lost")
        assert len(client.pop("T", "jobs")) == 20
        for _ in range(200):
            client.send("Later", bytes(1500))
        getattr(broker, ending)()
        shutil.rmtree(log)
        earlier.rename(log)
        broker.start()
        sent = send(broker, "T", "new", 15)
        assert consumer.read(broker) == sent, ending
        assert Client(broker).pop("T", "jobs")[-15:] == sent, ending


@test("forks.a-topic-is-created-again-after-a-restart")
def recreated(context):
    (broker, client), consumer = started(context, *SETTINGS, topics=("T",)), Consumer("billing", "T")
    consumed(broker, [consumer], "old")
    done(client.call(215, {"topic": "T"}))
    create_topic(client.connection, "T", 1)
    done(client.call(215, {"topic": "T"}))
    broker.stop()
    broker.start()
    create_topic(Client(broker).connection, "T", 1)
    sent = send(broker, "T", "new", 15)
    assert consumer.read(broker) == sent


def recreate(broker, topic):
    client = Client(broker)
    done(client.call(Request.DELETE_TOPIC_IN_BROKER, {"topic": topic}))
    create_topic(client.connection, topic, 1)


@test("forks.a-purge-does-not-end-the-guard")
def purged(context):
    (broker, client), consumer = started(context, *SETTINGS, topics=("T",)), Consumer("billing", "T")
    consumed(broker, [consumer], "old")
    recreate(broker, "T")
    send(broker, "T", "purged", 3)
    done(client.call(Request.GANTRY_PURGE_TOPIC, {"topic": "T"}))
    sent = send(broker, "T", "new", 15)
    assert refuses_commit(client, "billing", "T", consumer.offset)
    assert consumer.read(broker) == sent


@test("forks.a-group-starts-a-recreated-topic-at-its-beginning")
def from_the_beginning(context):
    broker, _ = started(context, *SETTINGS, "accessMessageInMemoryMaxRatio=0", topics=("T",))
    consumer = Consumer("billing", "T")
    consumed(broker, [consumer], "old")
    recreate(broker, "T")
    send(broker, "T", "new", 5)
    client = Client(broker)
    client.heartbeat("billing", "T")
    assert consumer.stored(client) == 0


@test("forks.followers-neither-serve-stale-offsets-nor-get-guarded-groups")
def followers(context):
    group, consumer = (
        Group(context, *SETTINGS, "slaveReadEnable=true", "accessMessageInMemoryMaxRatio=0"),
        Consumer("billing", "T"),
    )
    group.start()
    leader = group.leader()
    client = Client(leader, "T")
    client.heartbeat("billing", "T")
    consumed(leader, [consumer], "old")
    assert client.pull("T", 0, consumerGroup="billing", maxMsgNums="1").ext["suggestWhichBrokerId"] != "0"
    recreate(leader, "T")
    sent = send(leader, "T", "new", 15)
    group.converge()
    moved = Client(group.followers(leader)[0]).pull("T", consumer.offset, consumerGroup="billing")
    assert (moved.code, moved.ext["nextBeginOffset"]) == (21, "0"), moved
    assert consumer.read(leader, client) == sent
    assert client.pull("T", 0, consumerGroup="billing", maxMsgNums="1").ext["suggestWhichBrokerId"] == "0"


@test("forks.other-clients-do-not-vouch-for-a-stale-offset")
def others(context):
    consumer = Consumer("billing", "T")
    broker, _ = restored(context, [consumer])
    sent, other = send(broker, "T", "first", 10), Client(broker)
    assert other.call(29, {"topic": "T", "queueId": "0", "timestamp": str(2**50)}).ext["offset"] == "20"
    sent += send(broker, "T", "second", 5)
    assert other.pull("T", 10, consumerGroup="billing").code == 0
    assert consumer.read(broker) == sent


@test("forks.the-outcome-of-a-lost-transaction-ends-no-other")
def transactions(context):
    client = Client(restored(context, [])[0])
    half = client.send("Later", b"new", TRAN_MSG="true", PGROUP="it_producer", UNIQ_KEY="B" * 32).ext
    place = {"tranStateTableOffset": half["queueOffset"], "commitLogOffset": str(int(half["msgId"][16:], 16))}
    for message_id, outcome in (("A" * 32, "12"), ("B" * 32, "8")):
        client.call(37, {**place, "producerGroup": "it_producer", "msgId": message_id, "commitOrRollback": outcome})
    assert client.bodies("Later") == [b"new"]

# SPDX-License-Identifier: Apache-2.0
"""A store of Apache RocketMQ opens as it is, and Apache opens ours again: there and back."""
import os
import shutil
import signal
import time
from pathlib import Path

from driver import target as interop_target
from harness.broker import BINARIES, check_acked, create_topic, read_queue, send_ext
from harness.group import Group, Recorder
from harness.rolling import earlier_binaries
from harness.runner import test
from harness.tool import gantry
from harness.wait import until
from refusal_tests import refused
from wire import remoting

MESSAGES = 40


class ApacheHere(interop_target.Apache):
    """Apache on a store directory of the test's choice."""

    settings = ()

    def stop_all(self):
        self.stop_broker(signal.SIGTERM)
        for other in self.others:
            other.stop(signal.SIGTERM)


def unique_key(tag, i):
    return f"7F000001{tag.upper():0>8}{i:016X}"


def send(address, topic, tag, count=MESSAGES, queues=4):
    sent = {}
    with remoting.Connection(address, 30) as c:
        for i in range(count):
            body = f"{tag}-{i}".encode()
            answer = c.call(310, send_ext(topic, i % queues, f"KEYS\x01{tag}{i}\x02TAGS\x01{tag}\x02"
                                             f"UNIQ_KEY\x01{unique_key(tag, i)}\x02"), body)
            assert answer.code == 0, answer
            sent[(int(answer.ext["queueId"]), int(answer.ext["queueOffset"]))] = body
    return sent


def create_group(connection, name):
    body = (b'{"groupName":"%s","consumeEnable":true,"retryMaxTimes":5,"retryQueueNums":1,"brokerId":0,'
            b'"whichBrokerWhenConsumeSlowly":1,"consumeFromMinEnable":true,"consumeBroadcastEnable":true,'
            b'"notifyConsumerIdsChangedEnable":true}' % name.encode())
    assert connection.call(200, body=body).code == 0


def check(broker, topic, sent):
    for queue in range(4):
        found = read_queue(broker, topic, queue)
        wanted = {o: b for (q, o), b in sent.items() if q == queue}
        assert found == wanted, f"queue {queue}: {len(found)} messages, expected {len(wanted)}"


def query(connection, topic, key, unique=False):
    """Bodies of the messages with that key, newest first."""
    fields = {"topic": topic, "key": key, "maxNum": "32", "beginTimestamp": "0", "endTimestamp": str(2**63 - 1)}
    if unique:
        fields["_UNIQUE_KEY_QUERY"] = "true"
    answer = connection.call(12, fields)
    return [r["body"] for r in remoting.decode_records(answer.body)] if answer.code == 0 else []


def wait_indexed(connection, topic, tag):
    """RocketMQ indexes in the background."""
    deadline = time.monotonic() + 30
    last = f"{tag}{MESSAGES - 1}"
    while not query(connection, topic, last):
        assert time.monotonic() < deadline, f"{last} is not indexed"


def check_keys(broker, topic, tags):
    with broker.connect() as c:
        for tag in tags:
            for i in range(MESSAGES):
                wanted = [f"{tag}-{i}".encode()]
                assert query(c, topic, f"{tag}{i}") == wanted, f"key {tag}{i}"
                assert query(c, topic, unique_key(tag, i), True) == wanted, f"unique key of {tag}-{i}"


class At:
    """What read_queue needs of a broker that is not ours."""

    def __init__(self, address):
        self.address = address

    def connect(self):
        return remoting.Connection(self.address, 30)


@test("apache-store.there-and-back-and-there")
def there_and_back(context):
    apache = ApacheHere(context.work)
    ours = context.broker("mappedFileSizeCommitLog=67108864")
    try:
        apache.start()
        with remoting.Connection(apache.broker, 30) as c:
            create_topic(c, "Move")
        sent = send(apache.broker, "Move", "one")
        with remoting.Connection(apache.broker, 30) as c:
            wait_indexed(c, "Move", "one")
            create_group(c, "movers")
            assert c.call(15, {"consumerGroup": "movers", "topic": "Move", "queueId": "2", "commitOffset": "7"}).code == 0
        apache.stop_all()

        ours.start()
        assert "taking over a store of Apache RocketMQ" in ours.log_text()
        check(ours, "Move", sent)
        check_keys(ours, "Move", ["one"])
        with ours.connect() as c:
            assert c.call(14, {"consumerGroup": "movers", "topic": "Move", "queueId": "2"}).ext["offset"] == "7"
            assert b'"retryMaxTimes":5' in c.call(352, {"group": "movers"}).body
        sent.update(send(ours.address, "Move", "two"))
        check(ours, "Move", sent)
        with ours.connect() as c:
            assert c.call(15, {"consumerGroup": "movers", "topic": "Move", "queueId": "2", "commitOffset": "11"}).code == 0
        ours.stop()

        back = ApacheHere(context.work)
        back.start()
        apache = back
        check(At(back.broker), "Move", sent)
        with remoting.Connection(back.broker, 30) as c:
            assert c.call(14, {"consumerGroup": "movers", "topic": "Move", "queueId": "2"}).ext["offset"] == "11"
        sent.update(send(back.broker, "Move", "three"))
        check(At(back.broker), "Move", sent)
        back.stop_all()

        ours.start()
        assert "continued by Apache RocketMQ" in ours.log_text()
        check(ours, "Move", sent)
        sent.update(send(ours.address, "Move", "four"))
        check(ours, "Move", sent)
        check_keys(ours, "Move", ["one", "two", "three", "four"])
        ours.kill()
        ours.start()
        check(ours, "Move", sent)
        check_keys(ours, "Move", ["one", "two", "three", "four"])
    finally:
        apache.kill()


class ApacheWithLmq(ApacheHere):
    settings = interop_target.LIGHT_QUEUES


@test("apache-store.offsets-of-a-broker-with-lmq")
def offsets_with_lmq(context):
    """It keeps the offsets of all groups in another file."""
    ours = context.broker("mappedFileSizeCommitLog=67108864")
    offset = {"consumerGroup": "movers", "topic": "Move", "queueId": "2"}

    def at_apache(work):
        apache = ApacheWithLmq(context.work)
        apache.start()
        try:
            with remoting.Connection(apache.broker, 30) as c:
                return work(apache, c)
        finally:
            apache.stop_all()

    def fill(apache, c):
        create_topic(c, "Move")
        create_group(c, "movers")
        send(apache.broker, "Move", "one")
        assert c.call(15, {**offset, "commitOffset": "7"}).code == 0

    at_apache(fill)
    ours.start()
    with ours.connect() as c:
        assert c.call(14, offset).ext["offset"] == "7"
        assert c.call(15, {**offset, "commitOffset": "9"}).code == 0
    ours.stop()
    assert at_apache(lambda _, c: c.call(14, offset).ext["offset"]) == "9"


@test("apache-store.unread-light-queues-stop-a-takeover")
def unread_light_queues(context):
    ours, apache = context.broker("mappedFileSizeCommitLog=67108864"), ApacheWithLmq(context.work)
    apache.start()
    try:
        with remoting.Connection(apache.broker, 30) as c:
            create_topic(c, "Move")
            for _ in range(3):
                assert c.call(310, send_ext("Move", 0, "INNER_MULTI_DISPATCH\x01%LMQ%a,%LMQ%b,%LMQ%c\x02"), b"x").code == 0
            until("the queues", lambda: c.call(30, {"topic": "%LMQ%c", "queueId": "0"}).ext["offset"] == "3")
            create_group(c, "movers")
            for queue, group, offset in (("%LMQ%a", "%LMQ%reader", "3"), ("%LMQ%b", "movers", "1")):
                assert c.call(15, {"consumerGroup": group, "topic": queue, "queueId": "0", "commitOffset": offset}).code == 0
    finally:
        apache.stop_all()
    for queue, words in (("%LMQ%b", "%LMQ%b has 2 that group movers"), ("%LMQ%c", "%LMQ%c has 3 that no group")):
        assert words in gantry("127.0.0.1:1", "store", "check", ours.store, status=1).stdout
        refused(ours, words, "catch up")
        (ours.store / "consumequeue" / queue).rename(context.work / queue)
    ours.start()
    assert len(read_queue(ours, "Move", 0)) == 3


@test("apache-store.after-a-crash-of-apache")
def after_crash(context):
    apache = ApacheHere(context.work)
    ours = context.broker("mappedFileSizeCommitLog=67108864")
    try:
        apache.start()
        sent = send(apache.broker, "Crashed", "c")
        apache.kill()
        ours.start()
        check(ours, "Crashed", sent)
        sent.update(send(ours.address, "Crashed", "d"))
        check(ours, "Crashed", sent)
    finally:
        apache.kill()


@test("apache-store.topic-made-again")
def made_again(context):
    """RocketMQ's log does not say that a topic was deleted; only its queue files show it."""
    apache = ApacheHere(context.work)
    ours = context.broker("mappedFileSizeCommitLog=67108864")
    try:
        apache.start()
        send(apache.broker, "Again", "old")
        send(apache.broker, "Emptied", "old")
        with remoting.Connection(apache.broker, 30) as c:
            for topic in ("Again", "Emptied"):
                wait_indexed(c, topic, "old")  # what its queues get later would be there again
                assert c.call(215, {"topic": topic}).code == 0
                create_topic(c, topic)
        sent = send(apache.broker, "Again", "new", 12)
        apache.stop_all()
        ours.start()
        check(ours, "Again", sent)
        check(ours, "Emptied", {})
        sent.update(send(ours.address, "Again", "more"))
        check(ours, "Again", sent)
    finally:
        apache.kill()


@test("apache-store.keys-in-rocketmqs-index")
def keys_in_rocketmqs_index(context):
    """Older files of the log are not read again: RocketMQ's own index files answer for them."""
    apache = ApacheHere(context.work)
    ours = context.broker("mappedFileSizeCommitLog=67108864")
    try:
        apache.start()
        send(apache.broker, "Keyed", "one")
        with remoting.Connection(apache.broker, 30) as c:
            for _ in range(18):
                assert c.call(310, send_ext("Bulk", 0), b"x" * 4_000_000).code == 0
        send(apache.broker, "Keyed", "two")
        with remoting.Connection(apache.broker, 30) as c:
            wait_indexed(c, "Keyed", "two")
        apache.stop_all()

        ours.start()
        assert "RocketMQ's index files serve queries by key below=67108864" in ours.log_text()
        check_keys(ours, "Keyed", ["one", "two"])
        send(ours.address, "Keyed", "three")
        ours.kill()
        ours.start()
        check_keys(ours, "Keyed", ["one", "two", "three"])
        ours.stop()

        back = ApacheHere(context.work)
        back.start()
        apache = back
        send(back.broker, "Keyed", "four")
        with remoting.Connection(back.broker, 30) as c:
            wait_indexed(c, "Keyed", "four")
            assert query(c, "Keyed", "one7") == [b"one-7"]
        back.stop_all()

        ours.start()
        check_keys(ours, "Keyed", ["one", "two", "three", "four"])
    finally:
        apache.kill()


@test("apache-store.grows-to-three-members")
def grows(context):
    """It opens as a broker set of one; members with empty stores join and get all of it, and any of them may lead."""
    apache = ApacheHere(context.work)
    group = Group.of_one(context, "mappedFileSizeCommitLog=67108864")
    first = group.members[0]
    shutil.rmtree(first.store, ignore_errors=True)
    try:
        apache.start()
        sent = send(apache.broker, "Grow", "one")
        with remoting.Connection(apache.broker, 30) as c:
            create_group(c, "growers")
            assert c.call(15, {"consumerGroup": "growers", "topic": "Grow", "queueId": "3", "commitOffset": "5"}).code == 0
        apache.stop_all()
        (context.work / "store").rename(first.store)

        group.start()
        assert "taking over a store of Apache RocketMQ" in first.log_text()
        sent.update(send(first.address, "Grow", "two"))
        for _ in range(2):
            group.add_empty().start()
            group.join(group.members[-1])
        with Recorder(group, "After") as recorder:
            recorder.more(20)
            first.kill()
            recorder.more(20)
            sent.update(send(group.leader().address, "Grow", "three"))
            first.start()
            recorder.more(20)
        group.converge()
        for member in group.members:
            check(member, "Grow", sent)
            check_keys(member, "Grow", ["one", "two", "three"])
            check_acked(member, "After", recorder.acked)
        group.equal_logs()
        with group.leader().connect() as c:
            assert c.call(14, {"consumerGroup": "growers", "topic": "Grow", "queueId": "3"}).ext["offset"] == "5"
    finally:
        apache.kill()


@test("first-release.timers-of-a-store-that-it-took-over")
def timers_across_an_upgrade(context):
    """Release e48fb80 has no timers, and does not index those of RocketMQ."""
    ours = context.broker("mappedFileSizeCommitLog=67108864")
    ours.binaries = earlier_binaries()
    apache = ApacheHere(context.work)
    bodies = [b"timer-%d" % number for number in range(5)]
    try:
        apache.start()
        with remoting.Connection(apache.broker, 30) as c:
            create_topic(c, "Later", 1)
            due_ms = int(time.time() * 1000) + 60_000  # after RocketMQ has stopped
            for body in bodies:
                assert c.call(310, send_ext("Later", 0, f"TIMER_DELIVER_MS\x01{due_ms}\x02"), body).code == 0
        apache.stop_all()
    finally:
        apache.kill()
    ours.start()
    ours.stop()
    ours.binaries = BINARIES
    ours.start()
    until("the timers", lambda: len(read_queue(ours, "Later", 0)) >= len(bodies), 90)
    assert time.time() * 1000 > due_ms - 1000, "RocketMQ rounds the time to a second, but the timers came earlier"
    assert list(read_queue(ours, "Later", 0).values()) == bodies
    assert ours.metric("gantry_store_repairs_total") == 0, "the doctor would suspect the disk"

# SPDX-License-Identifier: Apache-2.0
"""Without a retention key, nothing unread is deleted, and nothing else keeps the log (docs/operations/retention.md)."""

import json
import os

from harness.broker import send_ext
from harness.codes import Request
from harness.disk import SmallDisk
from harness.group import Group, restart_days_later
from harness.queue_kinds import FILE_BYTES, Queue, Stage
from harness.runner import Speed, test
from harness.session import Session
from harness.tenants import ADMIN
from harness.transactions import COMMIT, Producer
from harness.wait import until
from wire import remoting
from wire.framework import heartbeat_body

KINDS = ("topic", "retry topic", "static topic", "lite topic", "light message queue")
SMALL_FILES = (f"mappedFileSizeCommitLog={FILE_BYTES}", "maxMessageSize=400000")


class Log:
    """The log of a leader, as an administrator sees and changes it."""

    def __init__(self, broker, user=None):
        self.broker, self.session = broker, Session(broker.address, user)

    def bound(self, name):
        return self.broker.request("GET", "/v1/node")[1]["log"][name]

    def next_file(self):
        """Fills a log file with messages that nobody needs. Returns the start of the next one."""
        wanted = self.bound("end") // FILE_BYTES * FILE_BYTES + FILE_BYTES
        self.session.create_topic("filler")
        while self.bound("end") < wanted:
            self.session.must(Request.SEND_MESSAGE_V2, bytes(FILE_BYTES // 8), **send_ext("filler", 0))
        self.session.must(Request.DELETE_TOPIC_IN_BROKER, topic="filler")
        return wanted

    def is_trimmed_to(self, position):
        until("the trim", lambda: self.session.must(Request.DELETE_EXPIRED_COMMITLOG) and self.bound("begin") >= position)
        return self.bound("begin") == position

    def commit(self, group, topic, offset):
        self.session.must(Request.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, {"groupName": group})
        self.session.must(Request.UPDATE_CONSUMER_OFFSET, consumerGroup=group, topic=topic, queueId=0, commitOffset=offset)

    def consumer(self, group, *topics):
        """A session that is online as the group's only consumer."""
        session = Session(self.broker.address, None)
        session.must(Request.HEART_BEAT, heartbeat_body("consumer", group, topics))
        return session

    def stop(self, session, group):
        session.must(Request.UNREGISTER_CLIENT, clientID="consumer", consumerGroup=group)

    def publish(self, topic, *texts, attributes=""):
        self.session.create_topic(topic, attributes)
        return [self.session.send(topic, text) for text in texts]

    def dead_letter(self, group, sent):
        self.session.must(Request.CONSUMER_SEND_MSG_BACK, group=group, offset=int(sent["msgId"][16:], 16), delayLevel=-1)

    def first_offset(self, topic):
        return int(self.session.ask(Request.GET_MIN_OFFSET, topic).ext["offset"])

    def stored(self, topic):
        from_first = self.session.ask(Request.PULL_MESSAGE, topic, queueOffset=self.first_offset(topic))
        return remoting.decode_records(from_first.body)

    def bodies(self, topic):
        return [record["body"].decode() for record in self.stored(topic)]


def days_later(stage, days=5):
    restart_days_later([stage.broker], days)
    stage.act_as(ADMIN)
    stage.root = stage.session
    return Log(stage.broker, ADMIN)


def queues_with_a_backlog(stage, log):
    """One queue of each kind. Its group has consumed one message, and the next two are in a log file of their own."""
    queues = [Queue(stage, kind, "remoting") for kind in KINDS]
    for queue in queues:
        queue.send("read")
        assert queue.pop() == ["read"], queue.kind
    files = []
    for queue in queues:
        files.append(log.next_file())
        queue.send("unread")
        log.next_file()
        queue.send("unread too")
    return queues, files


@test("unread.every-kind-of-queue-keeps-its-log-file-until-it-is-consumed")
def every_kind(context):
    stage = Stage(context)
    log = Log(stage.broker, ADMIN)
    queues, files = queues_with_a_backlog(stage, log)
    end = log.next_file()
    log = days_later(stage)
    for queue, file in zip(queues, files, strict=True):
        assert log.is_trimmed_to(file), queue.kind
        assert queue.pop() == ["unread", "unread too"], queue.kind
    assert log.is_trimmed_to(end)


@test("unread.the-bucket-keeps-every-kind-of-queue-and-dead-letters")
def in_the_bucket(context):
    (context.work / "bucket").mkdir()
    stage = Stage(context, f"tierPlace={context.work}/bucket", "tierLocalTime=0")
    log = Log(stage.broker, ADMIN)
    # Topics expire in the order of their names, so this one is the last.
    log.dead_letter("invoicing", *log.publish("witness", "failed"))
    log.commit("invoicing", "witness", 1)
    log.publish("orphan", "nobody's")
    queues, _ = queues_with_a_backlog(stage, log)
    end = log.next_file()
    log.next_file()
    log.is_trimmed_to(end)
    log = days_later(stage)
    until("the expiry", lambda: log.session.must(Request.DELETE_EXPIRED_COMMITLOG) and log.first_offset("witness") == 1)
    assert (log.bodies("%DLQ%invoicing"), log.bodies("orphan")) == (["failed"], ["nobody's"])
    assert log.first_offset(queues[0].topic) == 1
    for queue in queues:
        found = []
        until(queue.kind, lambda queue=queue, found=found: found.extend(queue.pop()) or len(found) >= 2)
        assert found == ["unread", "unread too"], queue.kind


@test("unread.only-consumers-and-written-retentions-hold-the-log")
def who_holds(context):
    broker = context.broker(*SMALL_FILES)
    broker.start()
    log = Log(broker)
    log.publish("looked-at", "one", "two")
    log.commit("billing", "looked-at", 2)
    log.commit("TOOLS_CONSUMER", "looked-at", 0)
    log.publish("short", "unread, but expired", attributes="+reserve.time=1")
    log.commit("billing", "short", 0)
    abandoned = log.next_file()
    log.publish("orders", "one")
    log.commit("billing", "orders", 1)
    log.commit("forgotten", "orders", 0)
    without_group = log.next_file()
    log.publish("early", "before its consumer")
    reserved = log.next_file()
    log.publish("audit", "consumed", attributes="+reserve.time=720")
    log.commit("billing", "audit", 1)
    end = log.next_file()
    restart_days_later([broker], 5)
    log = Log(broker)
    assert log.is_trimmed_to(abandoned)
    log.session.must(Request.DELETE_SUBSCRIPTIONGROUP, groupName="forgotten")
    assert log.is_trimmed_to(without_group)
    log.session.must(Request.GANTRY_PURGE_TOPIC, topic="early")
    assert log.is_trimmed_to(reserved)
    log.session.must(Request.UPDATE_BROKER_CONFIG, b"fileReservedTime=1")
    assert log.is_trimmed_to(reserved) and log.bodies("audit") == ["consumed"]
    restart_days_later([broker], 31)
    assert Log(broker).is_trimmed_to(end)


def check_dropped_topics(brokers, leader, converge):
    log = Log(leader())
    topics = {"done": "consumed", "without-offset": "first", "with-offset": "second"}
    for group, topic in topics.items():
        log.session.create_topic(topic)
        log.stop(log.consumer(group, topic, "other"), group)
    log.commit("with-offset", "second", 0)
    log.publish("consumed", "one")
    log.commit("done", "consumed", 1)
    log.stop(log.consumer("done", "other"), "done")
    log.publish("consumed", "after the group has left")
    log.commit("witness", "consumed", 2)
    files = {}
    for group in ("without-offset", "with-offset"):
        files[group] = log.next_file()
        log.publish(topics[group], "unread")
        log.commit("witness", topics[group], 1)
        log.stop(log.consumer(group, "other"), group)
    end = log.next_file()
    converge()
    restart_days_later(brokers, 5)
    log = Log(leader())
    online = [log.consumer(group, "other") for group in topics]
    for group, file in files.items():
        assert log.is_trimmed_to(file), group
        assert log.bodies(topics[group]) == ["unread"]
        log.session.must(Request.INVOKE_BROKER_TO_RESET_OFFSET, group=group, topic=topics[group], timestamp=-1, isForce="true")
        log.publish(topics[group], "after the reset")
        log.commit("witness", topics[group], 2)
    assert log.is_trimmed_to(end)
    end = log.next_file()
    converge()
    restart_days_later(brokers, 10)
    log = Log(leader())
    online = [log.consumer(group, "other") for group in topics]
    assert log.is_trimmed_to(end)
    for session, group in zip(online, topics, strict=True):
        log.stop(session, group)


@test("unread.a-dropped-topic-is-held-from-its-backlog-on-until-a-reset")
def dropped(context):
    broker = context.broker(*SMALL_FILES, "flushDiskType=SYNC_FLUSH")
    broker.start()
    check_dropped_topics([broker], lambda: broker, lambda: None)


@test("unread.a-set-holds-a-dropped-topic-until-a-reset", speed=Speed.LONG)
def dropped_on_a_set(context):
    members = Group(context, *SMALL_FILES, "flushDiskType=SYNC_FLUSH")
    members.start()
    check_dropped_topics(members.members, members.leader, members.converge)


@test("unread.one-among-thousands-of-topics-and-groups-holds-the-log", speed=Speed.HEAVY)
def thousands(context):
    broker = context.broker(*SMALL_FILES, "flushDiskType=ASYNC_FLUSH")
    broker.start()
    log = Log(broker)
    for number in range(2000):
        log.publish(f"topic-{number:04}", "consumed")
        log.commit(f"group-{number:04}", f"topic-{number:04}", 1)
    files = {}
    for number in (1999, 1000, 0):
        files[number] = log.next_file()
        log.publish(f"topic-{number:04}", "unread")
    end = log.next_file()
    restart_days_later([broker], 5)
    log = Log(broker)
    for number, file in files.items():
        assert log.is_trimmed_to(file), number
        log.commit(f"group-{number:04}", f"topic-{number:04}", 2)
    assert log.is_trimmed_to(end)


@test("unread.a-written-retention-deletes-unread-messages-and-dead-letters")
def written(context):
    broker = context.broker(*SMALL_FILES, "fileReservedTime=72")
    broker.start()
    log = Log(broker)
    log.dead_letter("billing", *log.publish("orders", "one"))
    log.commit("billing", "orders", 0)
    end = log.next_file()
    restart_days_later([broker], 5)
    log = Log(broker)
    assert log.is_trimmed_to(end)
    assert log.bodies("orders") == log.bodies("%DLQ%billing") == []


@test("unread.dead-letters-stay-on-every-member-and-do-not-hold-the-log")
def dead_letters(context):
    members = Group(context, *SMALL_FILES, "flushDiskType=SYNC_FLUSH")
    members.start()
    log = Log(members.leader())
    texts = [f"invoice {number}" for number in range(20)]
    for sent in log.publish("invoices", *texts):
        log.dead_letter("invoicing", sent)
    log.commit("invoicing", "invoices", len(texts))
    died = [str(record["storeTimestamp"]) for record in log.stored("%DLQ%invoicing")]
    for days in (5, 10):
        end = log.next_file()
        members.converge()
        restart_days_later(members.members, days)
        log = Log(members.leader())
        assert log.is_trimmed_to(end)
        members.converge()
        for member in members.members:
            letters = Log(member).stored("%DLQ%invoicing")
            assert [letter["body"].decode() for letter in letters] == texts
            assert [letter["properties"]["__GANTRY_FIRST_STORED"] for letter in letters] == died
    log.session.must(Request.GANTRY_PURGE_TOPIC, topic="%DLQ%invoicing")
    assert log.bodies("%DLQ%invoicing") == []


@test("unread.discarded-and-open-transactions-stay-and-do-not-hold-the-log")
def transactions(context):
    discards = "TRANS_CHECK_MAX_TIME_TOPIC"
    stage = Stage(context, "transactionTimeOut=0", "transactionCheckInterval=50", "transactionCheckMax=1")
    log = Log(stage.broker, ADMIN)
    log.session.create_topic("orders")
    with Producer(stage.broker.address, user=ADMIN) as producer:
        producer.half("orders", 0, "discarded")
        producer.let_discard(stage.broker)
    with Producer(stage.broker.address, online=False, user=ADMIN) as producer:
        late = producer.half("orders", 0, "open")
    end = log.next_file()
    log = days_later(stage)
    assert log.is_trimmed_to(end) and log.bodies(discards) == ["discarded"]
    with Producer(stage.broker.address, user=ADMIN) as producer:
        assert producer.end(late, COMMIT).code == 0
        until("the route", lambda: stage.names.master(discards))
        stage.tool("transaction", "reopen", "KEY-discarded")
        while (half := producer.asked()[0]).body != b"discarded":
            pass
        assert producer.end(half, COMMIT, from_check=True).code == 0
    assert log.bodies("orders") == ["open", "discarded"]
    stage.tool("topic", "purge", discards, "--yes")
    assert log.bodies(discards) == []


@test("unread.a-restore-starts-the-retention-time-again")
def restore(context):
    stage = Stage(context, "fileReservedTime=48")
    log = Log(stage.broker, ADMIN)
    log.publish("orders", "one")
    end = log.next_file()
    stage.tool("backup", context.work / "backup")
    stage.broker.store = context.work / "restored"
    stage.tool("restore", context.work / "backup", "--broker", "broker-a", "--to", stage.broker.store)
    for days in (5, 6):
        log = days_later(stage, days)
        log.session.must(Request.DELETE_EXPIRED_COMMITLOG)
        log.next_file()  # commits follow the trim, if there is one
        assert log.bodies("orders") == ["one"], days
    assert days_later(stage, 8).is_trimmed_to(end + 2 * FILE_BYTES)


def fill_disk(disk, percent):
    space = os.statvfs(disk.path)
    with open(disk.path / f"other-{percent}", "wb") as other:
        os.posix_fallocate(other.fileno(), 0, int((space.f_bavail - (1 - percent / 100) * space.f_blocks) * space.f_frsize))


@test("unread.a-full-disk-deletes-only-consumed-messages-and-names-the-group")
def full_disk(context):
    disk = SmallDisk(context.work, 100)
    try:
        stage = Stage(context, "cleanFileForciblyEnable=", store=disk.path / "store")
        log = Log(stage.broker, ADMIN)
        log.dead_letter("invoicing", *log.publish("invoices", "consumed"))
        log.commit("invoicing", "invoices", 1)
        held = log.next_file()
        log.publish("orders", "unread")
        log.commit("billing", "orders", 0)
        for _ in range(12):
            log.next_file()

        def findings():
            log.session.must(Request.DELETE_EXPIRED_COMMITLOG)
            return [one for one in json.loads(stage.tool("doctor", "--json"))["findings"] if one["check"] == "disk-held"]

        (finding,) = until("the doctor's warning, long before the disk is full", findings)
        assert "billing" in json.dumps(finding) and "12.0 MiB" in json.dumps(finding), finding
        assert stage.broker.metric("gantry_retention_held_bytes{") > 11 * FILE_BYTES
        assert "gantry_retention_full_in_seconds{" in stage.broker.request("GET", "/metrics")[1]
        assert log.bound("begin") == 0

        fill_disk(disk, 93)
        assert log.is_trimmed_to(held)
        refusal = until("a refusal that names the group", lambda: refusal_of_a_send(log))
        assert "group billing" in refusal and "fileReservedTime" in refusal, refusal
        assert (log.bodies("orders"), log.bodies("%DLQ%invoicing")) == (["unread"], ["consumed"])

        log.commit("billing", "orders", 1)
        until("a send", lambda: refusal_of_a_send(log) is None)
        stage.broker.kill()
    finally:
        disk.close()


def refusal_of_a_send(log):
    """None if the send has succeeded, and an empty text if the refusal names nobody."""
    log.session.must(Request.DELETE_EXPIRED_COMMITLOG)
    response = log.session.call(Request.SEND_MESSAGE_V2, b"new", **send_ext("invoices", 0))
    if response.code == 0:
        return None
    return response.header["remark"] if "because" in response.header["remark"] else ""

# SPDX-License-Identifier: Apache-2.0
"""`gantry store convert` turns the store of a real DLedger group into one that Gantry opens."""

import contextlib
import fcntl
import hashlib
import json
import shutil
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from apache_store_tests import create_group, query
from driver import install
from driver.target import BROKER_MAIN, Apache, Process, java_command
from harness.broker import create_topic, free_port, pull, read_queue, send_ext
from harness.group import Group
from harness.runner import Speed, test
from harness.tool import gantry
from harness.transactions import COMMIT, Producer
from harness.wait import until
from refusal_tests import refused
from wire import remoting

FILE_BYTES = 1 << 20
NO_NAMESRV = "127.0.0.1:1"


class DledgerGroup:
    def __init__(self, context, jars, members):
        peers = ";".join(f"n{number}-127.0.0.1:{free_port()}" for number in range(members))
        self.members = []
        for number in range(members):
            home, port = context.work / f"n{number}", free_port()
            home.mkdir()
            settings = (
                f"brokerName=broker-a brokerIP1=127.0.0.1 listenPort={port} haListenPort={free_port()} "
                f"storePathRootDir={home}/store storePathCommitLog={home}/store/commitlog mappedFileSizeCommitLog={FILE_BYTES} "
                f"enableDLegerCommitLog=true dLegerGroup=broker-a dLegerPeers={peers} dLegerSelfId=n{number} "
                "waitTimeMillsInSendQueue=20000 osPageCacheBusyTimeOutMills=20000 cleanFileForciblyEnable=false "
                "transactionTimeOut=3600000 maxMessageSize=131072"
            ).split()
            settings.append("messageDelayLevel=1s 1s 1s 1h")
            command = java_command(install.jars(jars), home, BROKER_MAIN, settings, *Apache.broker_jvm)
            self.members.append((Process(command, home / "out", cwd=home), f"127.0.0.1:{port}", home / "store"))
        context.processes.append(self)
        self.leader, self.address, self.store = until("a leader", self.leading, 240)

    def leading(self):
        for member in self.members:
            assert member[0].alive(), member[0].log.read_text()
            with contextlib.suppress(OSError, EOFError), remoting.Connection(member[1], 20) as client:
                if client.call(310, send_ext("probes", 0), b"probe").code == 0:
                    return member
        time.sleep(0.5)
        return None

    def stop(self):
        """The followers go first, so that no other member leads later."""
        for process, _, _ in sorted(self.members, key=lambda member: member[0] is self.leader):
            assert process.stop(signal.SIGTERM)

    def kill(self):
        for process, _, _ in self.members:
            process.stop(signal.SIGKILL)


def send(client, queue, body, properties=""):
    answer = client.call(310, send_ext("orders", queue, properties), body)
    assert answer.code == 0, answer
    return answer


def records(client, topic):
    answer = pull(client, topic, 0, 0)
    return remoting.decode_records(answer.body) if answer.code == 0 else []


def fill(group):
    """Returns the bodies by queue and offset. They span three files."""
    bodies = {queue: {} for queue in range(4)}
    with remoting.Connection(group.address, 30) as client, Producer(group.address, online=False) as producer:
        for topic in ("orders", "payments", "later", "deleted"):
            create_topic(client, topic)
        create_group(client, "billing")
        assert client.call(310, send_ext("deleted", 0), b"gone").code == 0
        for number in range(120):
            body = b"%d" % number + bytes(20_000)
            answer = send(client, number % 4, body, f"KEYS\x01key{number}\x02")
            bodies[number % 4][int(answer.ext["queueOffset"])] = body
        failed = until("the first messages", lambda: len(found := records(client, "orders")) > 2 and found)
        for record, level in zip(failed[1:], (1, -1), strict=False):
            header = {"offset": str(record["physicalOffset"]), "group": "billing", "delayLevel": str(level), "unitMode": "false"}
            answer = client.call(36, {**header, "originTopic": "orders", "maxReconsumeTimes": "16"})
            assert answer.code == 0, answer
        until("the retry and the dead letter", lambda: records(client, "%RETRY%billing") and records(client, "%DLQ%billing"))
        assert client.call(15, {"consumerGroup": "billing", "topic": "orders", "queueId": "2", "commitOffset": "17"}).code == 0
        # Before the transactions: release 4.9 also deletes the half messages if it has not checked any yet.
        assert client.call(215, {"topic": "deleted"}).code == 0
        producer.end(producer.half("payments", 0, "settled"), COMMIT, oneway=True)
        until("the committed message", lambda: records(client, "payments"))
        producer.half("payments", 0, "open")
        assert client.call(310, send_ext("later", 0, "DELAY\x014\x02"), b"in an hour").code == 0
        until("the last messages", lambda: client.call(30, {"topic": "SCHEDULE_TOPIC_XXXX", "queueId": "3"}).ext["offset"] == "1")
    return bodies


def add_timers(group):
    """One is delivered, and one is pending."""
    with remoting.Connection(group.address, 30) as client:
        create_topic(client, "timed")
        for seconds in (3600, 2):
            assert client.call(310, send_ext("timed", 0, f"TIMER_DELAY_SEC\x01{seconds}\x02"), b"%d" % seconds).code == 0
        until("the first timer", lambda: records(client, "timed"), 90)


def check_timers(broker):
    with broker.connect() as client:
        assert remoting.lenient_json(client.call(61).body)["timingCount"]["timed"]["count"] == 1
        assert [record["body"] for record in records(client, "timed")] == [b"2"]


def digest(store):
    return {path: hashlib.sha256(path.open("rb").read(4 << 20)).digest() for path in store.rglob("*") if path.is_file()}


def convert(source, target, status=0):
    return gantry(NO_NAMESRV, "--json", "store", "convert", source, target, status=status)


@contextlib.contextmanager
def paused_conversion(source, target):
    """A file lease stops the conversion when it opens the log's last file. It finishes after the block."""
    with ThreadPoolExecutor() as pool, sorted(source.glob("dledger-*/data/*"))[-1].open("rb") as leased:
        fcntl.fcntl(leased, fcntl.F_SETSIG, signal.SIGURG)  # SIGIO, the default, would end this process
        fcntl.fcntl(leased, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        conversion = pool.submit(convert, source, target)
        until("the conversion opens the log", lambda: fcntl.fcntl(leased, fcntl.F_GETLEASE) != fcntl.F_WRLCK)
        yield
    conversion.result()


def is_locked(store):
    with (store / "lock").open("r+b") as file:
        try:
            fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


def check_converted(broker, bodies):
    assert {queue: read_queue(broker, "orders", queue) for queue in range(4)} == bodies
    with broker.connect() as client:
        assert client.call(14, {"consumerGroup": "billing", "topic": "orders", "queueId": "2"}).ext["offset"] == "17"
        assert query(client, "orders", "key77") == [b"77" + bytes(20_000)]
        for topic, offset in (("%RETRY%billing", 1), ("%DLQ%billing", 2)):
            (returned,) = records(client, topic)
            position = int(returned["properties"]["ORIGIN_MESSAGE_ID"][16:], 16)
            (original,) = remoting.decode_records(client.call(33, {"offset": str(position), "topic": "orders"}).body)
            assert (original["topic"], original["body"], returned["body"]) == ("orders", bodies[0][offset], bodies[0][offset])
        assert client.call(351, {"topic": "deleted"}).code == 17


def converts(context, jars, has_timers):
    old = DledgerGroup(context, jars, members=3)
    bodies = fill(old)
    if has_timers:
        add_timers(old)
    old.stop()
    checked = json.loads(gantry(NO_NAMESRV, "--json", "store", "check", old.store, status=1).stdout)
    assert [finding["verdict"] for finding in checked["findings"]][:1] == ["convert"], checked
    # As after a crash of the leader, the checkpoint is behind what was acknowledged.
    (checkpoint,) = old.store.glob("dledger-*/checkpoint")
    checkpoint.write_text("endIndex=5\ncommittedIndex=5\n")
    before = digest(old.store)
    group = Group.of_one(
        context,
        f"mappedFileSizeCommitLog={FILE_BYTES}",
        "maxMessageSize=131072",
        "messageDelayLevel=1s 1s 1s 1s",
        "transactionTimeOut=1",
        "transactionCheckInterval=200",
    )
    first = group.members[0]
    report = json.loads(convert(old.store, first.store).stdout)
    assert report["lastIndex"] > report["committedIndex"] == 5, report
    assert "offset message ids" in str(report["findings"]), report
    assert digest(old.store) == before
    first.start()
    check_converted(first, bodies)
    with Producer(first.address) as producer:
        half, _, _ = producer.asked()
        assert half.body == b"open"
        assert producer.end(half, COMMIT, from_check=True).code == 0
    assert list(read_queue(first, "payments", 0).values()) == [b"settled", b"open"]
    for _ in range(2):
        member = group.add_empty()
        member.start()
        group.join(member)
    group.converge()
    first.stop()
    check_converted(group.leader(), bodies)
    if has_timers:
        check_timers(group.leader())
    with group.leader().connect() as client:
        assert send(client, 0, b"new").ext["queueOffset"] == "30"
        assert client.call(30, {"topic": "SCHEDULE_TOPIC_XXXX", "queueId": "3"}).ext["offset"] == "1"


@test("dledger.a-group-of-5.5", speed=Speed.HEAVY)
def release_5(context):
    converts(context, "apache", has_timers=True)


@test("dledger.a-group-of-4.9", speed=Speed.HEAVY)
def release_4(context):
    converts(context, "apache-4.9", has_timers=False)


@test("dledger.refusals-and-a-second-attempt", speed=Speed.HEAVY)
def refusals(context):
    old = DledgerGroup(context, "apache-4.9", members=1)
    bodies = fill(old)
    ours = context.broker(f"mappedFileSizeCommitLog={FILE_BYTES}", "maxMessageSize=131072")

    def is_refused(source, *words):
        done = convert(source, ours.store, status=1)
        assert all(word in done.stdout + done.stderr for word in words), done
        assert not ours.store.exists()

    is_refused(old.store, "a broker is using the store")
    old.stop()
    is_refused(context.work / "n0", "is not a store of Apache RocketMQ")
    for name, damage in (
        ("flipped", lambda data: data[:500_000] + b"\xff" + data[500_001:]),
        ("zeroed", lambda data: bytes(len(data))),
    ):
        copy = shutil.copytree(old.store, context.work / name, ignore=shutil.ignore_patterns("index"))
        second = sorted(copy.glob("dledger-*/data/*"))[1]
        second.write_bytes(damage(second.read_bytes()))
        is_refused(copy, str(copy), "corrupt")

    convert(old.store, ours.store)
    assert "is not empty" in (done := convert(old.store, ours.store, status=1)).stdout + done.stderr
    # What a conversion leaves that was killed halfway.
    (ours.store / "conversion-in-progress").write_text("")
    sorted((ours.store / "commitlog").iterdir())[-1].unlink()
    refused(ours, "gantry store convert")
    with paused_conversion(old.store, ours.store):
        assert is_locked(old.store) and is_locked(ours.store)
    ours.start()
    assert f"a broker is using the store {ours.store}" in (done := convert(old.store, ours.store, status=1)).stdout + done.stderr
    check_converted(ours, bodies)


@test("dledger.a-log-on-another-disk", speed=Speed.HEAVY)
def another_disk(context):
    old = DledgerGroup(context, "apache", members=1)
    bodies = fill(old)
    old.stop()
    disk = next(old.store.glob("dledger-*/data")).rename(context.work / "disk")  # as storePathDLedgerCommitLog leaves it
    broker = context.broker(f"mappedFileSizeCommitLog={FILE_BYTES}", "maxMessageSize=131072")
    assert "--log" in convert(old.store, broker.store, status=1).stderr
    gantry(NO_NAMESRV, "store", "convert", old.store, broker.store, "--log", disk)
    broker.start()
    check_converted(broker, bodies)

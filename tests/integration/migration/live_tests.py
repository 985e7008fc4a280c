# SPDX-License-Identifier: Apache-2.0
"""`gantry migrate` there, back and there again, under the load of clients that never restart."""

import collections
import json
import subprocess
import threading
import time

from driver import install
from harness.broker import create_topic
from harness.codes import Request
from harness.runner import Speed, test
from harness.terminal import Terminal
from harness.wait import until
from migration.cluster import OldCluster, permissions, send

KEYS = 7
LAST = 0x7FFFFFFF  # the number of a message that the test sends itself
SETTLE = "--settle=20s"  # the arrival of a broadcasting consumer takes a long poll of 15 s
CHECKS = ("transactionCheckInterval=10000",)


class Clients:
    """`numbers` has the message numbers by event and topic."""

    def __init__(self, context, cluster, jars, topics, sends=True, default_intervals=False):
        self.topics, self.numbers = topics, collections.defaultdict(list)
        options = (
            f"-Duser.home={context.work}",
            f"-Drocketmq.namesrv.addr={cluster.namesrv}",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-DdefaultIntervals=true" if default_intervals else "-Drocketmq.client.rebalance.waitInterval=1000",
            "-Dcom.rocketmq.remoting.client.connect.timeout=10000",
        )
        command = ["java", *options, "-cp", install.java_classes(jars, ["migration"]), "MigrationLoad", *topics]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd=context.work)
        context.processes.append(self.process)
        threading.Thread(target=self._read, daemon=True).start()
        until("the consumers", lambda: self.numbers["started", "-"], 120)
        if sends:
            time.sleep(8)  # broadcast consumers get only what is sent after their first rebalance
            print(file=self.process.stdin, flush=True)

    def _read(self):
        for words in map(str.split, self.process.stdout):
            if len(words) == 3 and words[2].isdigit():
                self.numbers[words[0], words[1]].append(int(words[2]))

    def wait_for_traffic(self):
        """Until every topic has delivered a message that is sent a few seconds from now."""
        goals = {topic: len(self.numbers["sent", topic]) + 150 for topic in self.topics}
        for topic, goal in goals.items():
            until(topic, lambda topic=topic, goal=goal: any(goal < got < LAST for got in self.numbers["got", topic]), 120)

    def stop_and_check(self):
        print(file=self.process.stdin, flush=True)
        for topic in self.topics:
            sent, got, stopped = (self.numbers[event, topic] for event in ("sent", "got", "stopped"))
            until(f"all of {topic}", lambda sent=sent, got=got, stopped=stopped: stopped and set(got) >= set(sent), 150)
            print(f"{topic}: {len(sent)} sent, {len(got) - len(set(got))} repeated, {len(self.numbers['failed', topic])} failed")
            assert topic == "ordered" or not self.numbers["failed", topic]
        got = dict.fromkeys(self.numbers["got", "ordered"])
        for key in range(KEYS):
            firsts = [number for number in got if number % KEYS == key and number != LAST]
            assert firsts == sorted(firsts), f"key {key} lost its order"


def stored(broker):
    return broker.metric("rocketmq_messages_in_total")


def migrate_under_load(context, servers, client_jars, *more_topics):
    topics = ("plain", "delayed", "transaction", "broadcast", "ordered", *more_topics)
    old = OldCluster(context, servers, *CHECKS, brokers=("old-a", "old-b"))
    for name in old.addresses:
        with old.connect(name) as client:
            for topic in topics:
                create_topic(client, topic, 2)
    if "pop" in topics:
        old.tool("group", "create", "pop")
        mode = json.dumps({"topic": "pop", "consumerGroup": "pop", "mode": "POP", "popShareQueueNum": 0}).encode()
        for name in old.addresses:
            with old.connect(name) as client:
                assert client.call(Request.SET_MESSAGE_REQUEST_MODE, {}, mode).code == 0
    clients = Clients(context, old, client_jars, topics)
    clients.wait_for_traffic()
    new = [old.add_gantry(name, *CHECKS) for name in ("new-a", "new-b")]
    terminal = Terminal(context, NAMESRV_ADDR=old.namesrv)
    copy, switch, status, finish = (f"gantry migrate {step}" for step in ("copy", "switch", "status", "finish"))
    terminal.run(copy)
    assert "created" not in terminal.run(copy) and not any(map(stored, new))
    assert "group ordered consumes it in order" in terminal.run(switch, status=1)

    # The ordered consumer stalls while its topic is paused, so the first run cannot finish.
    first = terminal.start(f"{switch} --keep-order {SETTLE} --wait 4", "Waiting for the producers", 120)
    (context.work / "stall").touch()
    with old.connect() as client:
        send(client, "ordered", body=b"%d" % LAST)  # in case its producer has stopped already
    assert first.wait(120) == 1 and "of group ordered" in first.log.read_text(), first.log.read_text()
    assert "other direction" in old.tool("migrate", "back", "--keep-order", status=1).stderr
    terminal.run(finish, status=1)
    (context.work / "stall").unlink()
    terminal.run(f"{switch} --keep-order {SETTLE}")
    clients.wait_for_traffic()
    assert all(map(stored, new))

    old.tool("migrate", "back", "--keep-order", SETTLE)
    until("Gantry to drain", lambda: old.status("--back", "--ignore=kind:broadcast")["drained"], 180)
    terminal.run(f"{switch} --keep-order {SETTLE}")
    terminal.run(f"{switch} --settle=4s")
    until("RocketMQ to drain", lambda: old.status("--ignore=kind:broadcast")["drained"], 240)
    terminal.run(f"{finish} --ignore kind:broadcast {SETTLE}")
    for name in old.addresses:
        old.stop(name)
    until("the next step", lambda: "replace NameServer" in terminal.attempt(status).stdout)
    old.stop("namesrv")
    terminal.start(f"gantry-namesrv --set listenPort={old.port} --set httpPort=0 --set bindAddress=127.0.0.1", "boot success")
    until("the end", lambda: "complete" in terminal.attempt(status).stdout)
    clients.wait_for_traffic()
    clients.stop_and_check()


@test("migrate.under-load-from-4.9", speed=Speed.HEAVY)
def release_4(context):
    migrate_under_load(context, "apache-4.9", "java4")


@test("migrate.under-load-from-5.5", speed=Speed.HEAVY)
def release_5(context):
    migrate_under_load(context, "apache", "java5", "timer", "pop")


@test("migrate.with-the-defaults-of-the-clients-and-of-the-command", speed=Speed.HEAVY)
def defaults(context):
    old = OldCluster(context, "apache", *CHECKS)
    topics = ("plain", "delayed", "transaction", "ordered")
    with old.connect() as client:
        for topic in topics:
            create_topic(client, topic, 2)
    clients = Clients(context, old, "java5", topics, default_intervals=True)
    clients.wait_for_traffic()
    new = old.add_gantry("new-a", *CHECKS)
    terminal = Terminal(context, NAMESRV_ADDR=old.namesrv)
    terminal.run("gantry migrate copy")
    assert terminal.start("gantry migrate switch --keep-order", "Waiting", 60).wait(600) == 0
    clients.wait_for_traffic()
    assert stored(new)
    until("RocketMQ to drain", lambda: old.status()["drained"], 300)
    old.tool("migrate", "finish")
    old.stop("old-a")
    clients.wait_for_traffic()
    clients.stop_and_check()


@test("migrate.back-names-a-group-that-reads-only-gantrys-queues", speed=Speed.HEAVY)
def pinned(context):
    old = OldCluster(context, "apache")
    with old.connect() as client:
        create_topic(client, "pinned", 2)
    Clients(context, old, "java5", ("pinned",), sends=False)
    with old.connect() as client:  # neither step waits for a group that no broker knows
        group = {"consumerGroup": "pinned"}
        until("its heartbeat", lambda: client.call(Request.GET_CONSUMER_CONNECTION_LIST, group).code == 0, 90)
    old.add_gantry("new-a")
    old.tool("migrate", "switch", SETTLE)
    said = old.tool("migrate", "back", "--settle=10s", status=1).stderr
    assert "no consumer reads 2 of the 2 queues of pinned on old-a" in said, said
    assert permissions(old, "pinned")["new-a"] == 6


@test("migrate.both-consumers-of-a-group-keep-their-share", speed=Speed.HEAVY)
def load_stays_spread(context):
    old = OldCluster(context, "apache")
    topics = ("shared", "shared-timer", "shared-delay")
    with old.connect() as client:
        for topic in topics:
            create_topic(client, topic, 4)
        send(client, "shared-timer", "TIMER_DELAY_SEC\x013600\2")
        send(client, "shared-delay", "DELAY\x015\2")
    clients = Clients(context, old, "java5", topics)
    clients.wait_for_traffic()
    old.add_gantry("new-a")
    old.tool("migrate", "switch", SETTLE)
    assert [permissions(old, topic)["old-a"] for topic in topics] == [0, 4, 4]

    def is_spread(topic):
        latest = set(sorted(clients.numbers["got", topic])[-200:])
        return 50 <= len(latest.intersection(clients.numbers["second", topic])) <= 150

    clients.wait_for_traffic()
    for topic in topics:
        until(f"both consumers of {topic}", lambda topic=topic: is_spread(topic), 90)

    # A producer that names its queue still reaches the closed topic.
    with old.connect() as client:
        send(client, "shared", body=b"%d" % LAST)
    until("the advice", lambda: "reopens" in json.dumps(old.status()))
    assert "reopened topic shared" in old.tool("migrate", "switch", SETTLE).stderr
    until("the late message", lambda: LAST in clients.numbers["got", "shared"], 90)
    until("the topic to close", lambda: old.tool("migrate", "switch", "--settle=4s") and permissions(old, "shared")["old-a"] == 0)
    old.tool("migrate", "back", SETTLE)
    assert permissions(old, "shared")["old-a"] == 6
    clients.wait_for_traffic()
    clients.stop_and_check()


@test("migrate.a-broadcasting-consumer-stops-after-the-switch", speed=Speed.HEAVY)
def broadcast(context):
    old = OldCluster(context, "apache")
    with old.connect() as client:
        create_topic(client, "broadcast", 1)
    first = Clients(context, old, "java5", ("broadcast",), sends=False)
    until("the consumer", lambda: "broadcast" in [one["kind"] for one in old.status()["brokers"]["old-a"]])
    new = old.add_gantry("new-a")
    old.tool("migrate", "switch", "--settle=30s")
    first.process.terminate()
    first.process.wait(60)
    with new.connect() as client:
        send(client, "broadcast", body=b"1")
    until("its name", lambda: "stopped 1 of group broadcast" in old.tool("migrate", "finish", "--ignore=unread", status=1).stderr)
    second = Clients(context, old, "java5", ("broadcast",), sends=False)
    until("the message", lambda: second.numbers["got", "broadcast"] == [1], 60)

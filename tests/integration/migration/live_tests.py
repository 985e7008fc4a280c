# SPDX-License-Identifier: Apache-2.0
"""`gantry migrate` there, back and there again, under the load of clients that never restart."""

import collections
import json
import subprocess
import threading
import time

import request_codes
from driver import install
from harness.broker import create_topic
from harness.runner import test
from harness.terminal import Terminal
from harness.wait import until
from migration.cluster import OldCluster
from page import example

KEYS = 7
SETTLE = "--settle=8"
CHECKS = ("transactionCheckInterval=10000",)


class Clients:
    """`numbers` has the message numbers by event and topic."""

    def __init__(self, context, cluster, jars, topics):
        self.topics, self.numbers = topics, collections.defaultdict(list)
        options = (
            f"-Duser.home={context.work}",
            f"-Drocketmq.namesrv.addr={cluster.namesrv}",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Drocketmq.client.rebalance.waitInterval=1000",
            "-Dcom.rocketmq.remoting.client.connect.timeout=10000",
        )
        command = ["java", *options, "-cp", install.java_classes(jars, ["migration"]), "MigrationLoad", *topics]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, cwd=context.work)
        context.processes.append(self.process)
        threading.Thread(target=self._read, daemon=True).start()
        until("the consumers", lambda: self.numbers["started", "-"], 120)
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
            until(topic, lambda topic=topic, goal=goal: max(self.numbers["got", topic], default=0) > goal, 120)

    def stop_and_check(self):
        print(file=self.process.stdin, flush=True)
        for topic in self.topics:
            sent, got, stopped = (self.numbers[event, topic] for event in ("sent", "got", "stopped"))
            until(f"all of {topic}", lambda sent=sent, got=got, stopped=stopped: stopped and set(got) >= set(sent), 150)
            print(f"{topic}: {len(sent)} sent, {len(got) - len(set(got))} repeated, {len(self.numbers['failed', topic])} failed")
            assert topic == "ordered" or not self.numbers["failed", topic]
        for key in range(KEYS):
            firsts = [number for number in dict.fromkeys(self.numbers["got", "ordered"]) if number % KEYS == key]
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
                assert client.call(request_codes.SET_MESSAGE_REQUEST_MODE, {}, mode).code == 0
    clients = Clients(context, old, client_jars, topics)
    clients.wait_for_traffic()
    new = [old.add_gantry(name, *CHECKS) for name in ("new-a", "new-b")]
    terminal = Terminal(context, NAMESRV_ADDR=old.namesrv)
    copy, switch, status, finish = example("docs/start/from-rocketmq.md", "migrate copy").splitlines()
    terminal.run(copy)
    assert "created" not in terminal.run(copy) and not any(map(stored, new))
    assert "group ordered consumes it in order" in terminal.run(switch, status=1)

    # The ordered consumer is behind, so the first run cannot finish.
    (context.work / "stall").touch()
    assert "of group ordered" in terminal.run(f"{switch} --keep-order {SETTLE} --wait 4", status=1)
    assert "other direction" in old.tool("migrate", "back", "--keep-order", status=1).stderr
    terminal.run(finish, status=1)
    (context.work / "stall").unlink()
    terminal.run(f"{switch} --keep-order {SETTLE}")
    clients.wait_for_traffic()
    assert all(map(stored, new))

    old.tool("migrate", "back", "--keep-order", SETTLE)
    until("Gantry to drain", lambda: old.status("--back", "--ignore=broadcast")["drained"], 180)
    terminal.run(f"{switch} --keep-order {SETTLE}\n{switch}")
    until("RocketMQ to drain", lambda: old.status("--ignore=broadcast")["drained"], 240)
    terminal.run(f"{finish} --ignore broadcast {SETTLE}")
    for name in old.addresses:
        old.stop(name)
    until("the next step", lambda: "replace NameServer" in terminal.attempt(status).stdout)
    old.stop("namesrv")
    terminal.start(f"gantry-namesrv --set listenPort={old.port} --set httpPort=0 --set bindAddress=127.0.0.1", "boot success")
    until("the end", lambda: "complete" in terminal.attempt(status).stdout)
    clients.wait_for_traffic()
    clients.stop_and_check()


@test("migrate.under-load-from-4.9")
def release_4(context):
    migrate_under_load(context, "apache-4.9", "java4")


@test("migrate.under-load-from-5.5")
def release_5(context):
    migrate_under_load(context, "apache", "java5", "timer", "pop")

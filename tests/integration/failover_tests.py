# SPDX-License-Identifier: Apache-2.0
"""The pauses of Java clients when a leader's host is lost, with one broker set and with four."""

import collections
import itertools
import statistics
import subprocess
import threading
import time

from driver import install
from harness.forwarder import Forwarder
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.wait import until

CONSUMERS = 20
# Members wake no consumers in their first 35 s, and clients learn the routes of their retry topics after 30 s.
SETTLE_SECONDS = 40


class Scene:
    """The leader of broker-0 has an address that follows it, as in the chart. The other sets have one member."""

    def __init__(self, context, sets, classes):
        self.sets, namesrv = sets, NameServer(context)
        service = Forwarder(context, "127.0.0.1", lambda: self.leader().address)
        settings = (f"namesrvAddr={namesrv.address}", "flushDiskType=ASYNC_FLUSH")
        self.group = Group(context, *settings, "brokerName=broker-0", f"leaderAdvertisedAddress={service.address}")
        others = [Group.of_one(context, *settings, f"brokerName=broker-{n}") for n in range(1, sets)]
        self.lost = None
        for n, group in enumerate((self.group, *others)):
            for member in group.members:
                member.store = member.store.with_name(f"{sets}-{n}-{member.store.name}")
            group.start()
            group.leader().create_topic("Orders", queues=1)
        self.seen = collections.defaultdict(list)  # client -> (its milliseconds, offset)
        java = ("java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Duser.home={context.work}/{sets}")
        self.log = context.work / f"clients-{sets}.log"
        with self.log.open("w") as log:
            command = [*java, "-cp", classes, "ManySets", namesrv.address, "Orders", str(CONSUMERS), "broker-0"]
            self.clients = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log, text=True)
        context.processes.append(self.clients)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for words in map(str.split, self.clients.stdout):
            if len(words) == 3 and words[0].isdigit():
                self.seen[words[1]].append((int(words[0]), int(words[2])))

    def leader(self):
        members = [member for member in self.group.members if member is not self.lost]
        return until("a leader", lambda: next((m for m in members if self.group.node(m)["brokerId"] == 0), None))

    def await_delivery(self):
        """Of every message that is acknowledged so far, and of some more."""
        goal = len(self.seen["producer"]) + 10
        until("ten more messages", lambda: len(self.seen["producer"]) >= goal or self.clients.poll() is not None, 180)
        assert self.clients.poll() is None, f"the clients have ended: {self.log.read_text()[-2000:]}"
        acked = {offset for _, offset in self.seen["producer"][:goal]}
        for name in (f"consumer-{n}" for n in range(CONSUMERS)):
            until(f"{name} to get them", lambda name=name: acked <= {offset for _, offset in self.seen[name][:]}, 180)

    def lose_leader(self):
        """A stopped process keeps its connections open and silent, as a lost host does."""
        self.await_delivery()
        before = {name: len(seen) - 1 for name, seen in self.seen.items()}
        self.lost = self.leader()
        self.lost.pause()
        self.await_delivery()
        self.clients.kill()
        self.lost.kill()
        gaps = {
            name: max(b[0] - a[0] for a, b in itertools.pairwise(self.seen[name][start:])) / 1000
            for name, start in before.items()
        }
        sending, receiving = gaps.pop("producer"), sorted(gaps.values())
        return (
            f"{self.sets} set(s): sending {sending:.1f} s, receiving {receiving[0]:.1f} to {receiving[-1]:.1f} s, "
            f"median {statistics.median(receiving):.1f} s"
        )


@test("failover.a-lost-host-with-one-set-and-with-four", speed=Speed.HEAVY)
def lost_host(context):
    classes = install.java_classes("java5", ["failover"])
    scenes = [Scene(context, sets, classes) for sets in (1, 4)]
    for scene in scenes:
        scene.await_delivery()
    time.sleep(SETTLE_SECONDS)
    for scene in scenes:
        print(scene.lose_leader(), flush=True)

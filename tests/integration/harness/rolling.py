# SPDX-License-Identifier: Apache-2.0
"""A broker set of an earlier release that is upgraded member by member, and all that goes on in it meanwhile."""
import os
import subprocess
import time
from pathlib import Path

from harness.broker import BINARIES, Load, check_acked, read_queue, send_ext
from harness.group import Group, Recorder
from harness.namesrv import NameServer
from harness.runner import Skip
from harness.transactions import COMMIT, ROLLBACK, Producer
from harness.witness import Consumer
from wire import remoting

EARLIER = "GANTRY_EARLIER_BIN_DIR"
DELAYS = {1: 1, 2: 5}  # delay level -> seconds
# What a delay may lack in a mixed set: the next leader has store time from the records, which were on their way, and the
# earlier release goes by its wall clock.
ON_THE_WAY = 0.5


def earlier_binaries():
    folder = os.environ.get(EARLIER)
    if not folder:
        raise Skip(f"{EARLIER} does not name a folder with the programs of an earlier release")
    assert (Path(folder) / "gantry-broker").exists(), f"{EARLIER}: there is no gantry-broker in {folder}"
    return Path(folder)


class Arrivals(Consumer):
    """Remembers when each message came first: never before it was due."""

    def __init__(self, namesrv, topic):
        super().__init__(namesrv, topic, timeout=5.0)
        self.first = {}  # body -> when

    def received(self, answer):
        for record in remoting.decode_records(answer.body):
            self.first.setdefault(record["body"], self.times[-1])


class RollingSet:
    """Three members of the earlier release; in the block, a producer and a consumer never stop."""

    def __init__(self, context, *settings, inside=tuple):
        self.earlier = earlier_binaries()
        settings = ("forwardAfterStopMillis=0", *settings)  # as for this build; a leader would take 35 s to stop
        self.namesrv = NameServer(context)
        self.group = Group(context, f"namesrvAddr={self.namesrv.address}", "compareStateInterval=200", *settings,
                           inside=inside)
        for member in self.group.members:
            member.binaries = self.earlier
        self.group.start()
        for topic, queues in (("Steady", 4), ("Delayed", 1), ("Decided", 1)):
            self.group.leader().create_topic(topic, queues)
            self.group.until("the route to the topic", lambda: self.namesrv.master(topic))
        self.recorder = Recorder(self.group, "Steady", pause=0.005)
        self.consumer = Consumer(self.namesrv, "Steady", timeout=5.0)
        self.arrivals = Arrivals(self.namesrv, "Delayed")
        self.kept = {}  # topic -> what was acknowledged
        self.delayed = {}  # body -> when it is due at the earliest
        self.open = []  # half messages of the last step
        self.committed = []  # bodies
        self.level = self.level_of(self.group.members[0])

    def __enter__(self):
        self.recorder.__enter__()
        self.consumer.__enter__()
        self.arrivals.__enter__()
        return self

    def __exit__(self, kind, *more):
        self.recorder.__exit__(kind, *more)
        if kind is None:
            self._consumers_get_everything()
        self.consumer.__exit__(kind, *more)
        self.arrivals.__exit__(kind, *more)

    def _consumers_get_everything(self):
        end = 1 + max(offset for queue, offset in self.recorder.acked if queue == 0)
        self.group.until("the consumer to get everything", lambda: self.consumer.committed_by(time.monotonic()) >= end)
        assert self.consumer.kept(self.group.leader()) >= end
        self.group.until("all delayed messages", lambda: len(self.arrivals.first) >= len(self.delayed))
        early = [(body, f"{by:.3f} s") for body, due in self.delayed.items() if (by := due - self.arrivals.first[body]) > ON_THE_WAY]
        assert not early, f"{len(early)} of {len(self.delayed)} delayed messages came too early: {early[:5]}"

    @staticmethod
    def level_of(member):
        return member.metric("gantry_state_feature_level")

    def waiting(self):
        """Members that still run the earlier release: followers first, the leader last."""
        leader = self.group.leader()
        return sorted((m for m in self.group.members if m.binaries == self.earlier), key=lambda m: m is leader)

    def restart(self, member, binaries, kill=False):
        """With the programs of that folder. A planned restart keeps the offsets that were committed."""
        committed = self.consumer.committed_by(time.monotonic())
        member.kill() if kill else member.stop()
        if committed and not kill:
            kept = self.consumer.kept(self.group.leader())
            assert kept >= committed, f"the group is at {kept}, and had committed {committed}"
        member.binaries = binaries
        member.start()
        self.group.until("the member to be ready", lambda: self.group.readiness(member)[0] == 200)

    def upgrade(self, member, kill=False):
        self.restart(member, BINARIES, kill)

    def lead(self, member):
        self.group.lead(member)

    def live(self, step, level=None):
        """What clients ask for in one step: messages, topics made, deleted and made again, delayed messages, transactions
        that end in the next step. Then every member has the same state."""
        leader = self.group.leader()
        self._send(leader, f"Of-{step}")
        with leader.connect() as client:
            if "Again" in self.kept:
                answer = client.call(215, {"topic": "Again"})
                assert answer.code == 0, answer
            self._send(leader, "Again", step)
            for number in range(10):
                for delay_level, delay in DELAYS.items():
                    body = f"{step}-{delay_level}-{number}".encode()
                    self.delayed[body] = time.monotonic() + delay
                    answer = client.call(310, send_ext("Delayed", 0, f"DELAY\x01{delay_level}\x02"), body)
                    assert answer.code == 0, answer
        self._transactions(leader, step)
        self.recorder.more(50)
        self._compare(self.level if level is None else level)

    def _transactions(self, leader, step):
        with Producer(leader.address, online=False) as producer:
            for number, half in enumerate(self.open):
                outcome = ROLLBACK if number % 2 else COMMIT
                answer = producer.end(half, outcome)
                assert answer.code == 0, answer
                if outcome == COMMIT:
                    self.committed.append(half.body)
            self.open = [producer.half("Decided", 0, f"{step}-{number}") for number in range(4)]

    def _send(self, leader, topic, tag="m"):
        leader.create_topic(topic)
        load = Load(leader, topic, window=8, tag=tag)
        load.run(30)
        load.drain()
        assert not load.refused, load.refused
        self.kept[topic] = load.acked

    def _compare(self, level):
        seen = {m: m.metric("gantry_state_comparisons_total") for m in self.group.members}
        for member in self.group.members:
            self.group.until("members to compare their state", lambda: member.metric("gantry_state_comparisons_total") > seen[member] + 1)
            assert member.metric("gantry_state_differences_total") == 0, member.address
            assert self.level_of(member) == level, (member.address, self.level_of(member), level)

    def risen(self):
        """The feature level of this build, once every member has it. The earlier release may have the same."""
        probe = self.group.context.broker(store="newest-level")
        probe.start()
        newest = self.group.until("a new store's feature level", lambda: self.level_of(probe))
        probe.stop()
        assert newest >= self.level, f"this build has the feature level {newest}, and the earlier release {self.level}"
        self.group.until("the feature level to rise", lambda: set(map(self.level_of, self.group.members)) == {newest})
        return newest

    def check(self, members=None):
        """After the block: all that was acknowledged is there, once, on every member, and nothing else."""
        self.group.converge()
        for member in members or self.group.members:
            self.check_member(member)

    def check_member(self, member):
        check_acked(member, "Steady", self.recorder.acked)
        for topic, acked in self.kept.items():
            check_acked(member, topic, acked)
            there = sum(len(read_queue(member, topic, queue)) for queue in range(4))
            assert there == len(acked), f"{there} messages in {topic} on {member.address} instead of {len(acked)}"
        for topic, expected in (("Delayed", self.delayed), ("Decided", self.committed)):
            found = read_queue(member, topic, 0).values()
            assert sorted(found) == sorted(expected), f"{len(found)} messages in {topic} instead of {len(expected)}"

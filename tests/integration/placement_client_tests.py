# SPDX-License-Identifier: Apache-2.0
"""Official clients send and consume while their topics move to another broker set."""

import queue
import subprocess
import time

from harness.placement import READ, READ_WRITE, Sets
from harness.runner import Speed, test
from harness.steady_clients import RETRY_SOON, TOPICS, grpc_client
from harness.tool import command
from harness.wait import until
from rpc.agent import REMOTING, WAIT_SECONDS


class Ledger:
    """What one group has yet to receive."""

    def __init__(self, agent, topic, group, **fields):
        self.agent, self.topic, self.group, self.fields = agent, topic, group, fields
        self.sent, self.got, self.job = set(), set(), None

    def start(self):
        self.job = self.agent.consume("push", self.topic, self.group, **self.fields)

    def missing(self):
        try:
            while message := self.job.answers.get_nowait():
                assert "error" not in message, message
                if message["body"] != "once" or int(message["attempt"]) > 1 or "broadcast" in self.fields:
                    self.got.add(message["id"])
        except queue.Empty:
            return self.sent - self.got


@test("placement-clients.a-move-fails-no-send-and-loses-no-message", speed=Speed.HEAVY)
def moved(context):
    sets = Sets(context, "ab", "messageDelayLevel=3s", "transactionCheckInterval=5000")
    grpc = sets.groups["a"].members[0].grpc
    languages = ("java5", "java4", "go-remoting", "java", "go")
    agents = {name: grpc_client(context, name, sets.names.address if name in REMOTING else grpc) for name in languages}
    for topic, kind in TOPICS.items():
        sets.tool("topic", "create", topic, "--type", kind, "--queues", 2, "--broker", "a")
    running = [Ledger(agent, topic, f"{topic}-{name}") for name, agent in agents.items() for topic in TOPICS]
    running.append(Ledger(agents["java5"], "Plain", "everyone", broadcast=1))
    stopped = [Ledger(agent, "Plain", f"stopped-{name}", latest=1) for name, agent in agents.items()]
    a = sets["a"]
    for ledger in running + stopped:
        a.create_group(ledger.group, groupRetryPolicy=RETRY_SOON)
    for ledger in stopped:
        for queue_id in range(2):
            a.commit_offset("Plain", ledger.group, 0, queue_id)
    for ledger in running:
        ledger.start()

    def send_of_every_kind(agent):
        due = (int(time.time()) + 5) * 1000
        for topic, body, fields in (("Plain", "good", {}), ("Plain", "once", {}), ("Timed", "timer", {"due": due}),
                                    ("Halves", "half", {"end": "commit"}), ("Halves", "checked", {"end": "never"})):
            sent = agent.send(topic, body, **fields)  # raises if the client reports an error
            for ledger in running + stopped:
                if ledger.topic == topic:
                    ledger.sent.add(sent)

    # A new consumer may start at the end of a queue.
    def all_are_consuming():
        for topic in TOPICS:
            for _ in range(2):
                fields = {"Timed": {"due": int(time.time() + 1) * 1000}, "Halves": {"end": "commit"}}.get(topic, {})
                agents["java"].send(topic, "hello", **fields)
        time.sleep(2)
        return all(ledger.missing() is not None and len(ledger.got) >= 4 for ledger in running)

    until("the consumers", all_are_consuming, WAIT_SECONDS)
    moves = [subprocess.Popen(command(sets.names.address, "topic", "place", topic, "--brokers", "b"), stdout=subprocess.DEVNULL)
             for topic in TOPICS]
    context.processes.extend(moves)
    while any(move.poll() is None for move in moves):
        for agent in agents.values():
            send_of_every_kind(agent)
        time.sleep(2)
        # Plain keeps waiting for the stopped groups, which start long after the new set has opened.
        if stopped[0].job is None and moves[1].poll() is not None:
            assert sets.route("Plain") == {"a": READ, "b": READ_WRITE}
            for ledger in stopped:
                ledger.start()
    assert [move.returncode for move in moves] == [0] * len(moves)
    assert [sets.route(topic) for topic in TOPICS] == [{"a": 0, "b": READ_WRITE}] * len(TOPICS)
    for agent in agents.values():
        send_of_every_kind(agent)
    for ledger in running + stopped:
        until(f"the messages of {ledger.group}", lambda ledger=ledger: not ledger.missing(), WAIT_SECONDS)


@test("placement-clients.grpc-sends-pass-the-moment-at-which-a-set-leaves", speed=Speed.HEAVY)
def without_a_pause(context):
    sets = Sets(context, "ab")
    agent = grpc_client(context, "go", sets.groups["a"].members[0].grpc)
    sets.tool("topic", "create", "orders", "--type", "NORMAL", "--broker", "a")
    agent.send("orders", "first")
    words = ("topic", "place", "orders", "--brokers", "b", "--settle", 6)  # the broker caches a route for 5 s
    context.processes.append(subprocess.Popen(command(sets.names.address, *words), stdout=subprocess.DEVNULL))
    b = sets["b"]
    while b.max_offset("orders") == 0:
        assert context.processes[-1].poll() is None
        agent.send("orders", "steady")  # raises if the client reports an error

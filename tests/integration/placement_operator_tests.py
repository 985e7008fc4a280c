# SPDX-License-Identifier: Apache-2.0
"""The operator places topics, and moves them when their resources or the cluster's sets change."""

import re
import time
from pathlib import Path

from libraries import yaml
from harness.placement import READ, READ_WRITE, Sets
from harness.runner import Speed, test
from harness.wait import until
from page import example

STEP_SECONDS = 150  # a step waits for a minute


def open_on(names):
    return dict.fromkeys(names, READ_WRITE)


def use(sets, name, topic):
    """One message, which the stopped group `billing` has consumed."""
    client = sets[name]
    client.create_group("billing")
    client.send(topic, "first")
    client.commit_offset(topic, "billing", 1)
    until("the offset to be in the log", lambda: f"{topic}@billing" in client.logged_offsets())
    return client


@test("placement.resources-choose-their-sets")
def choices(context):
    sets = Sets(context, "abc")
    sets.start_operator("abc")
    sets.apply("hot", queues=32, brokerSets=["a"])
    sets.wait("hot")
    sets.apply("small", **yaml.safe_load(example("docs/operations/placement.md", "kind: GantryTopic"))["spec"])
    sets.wait("small")
    sets.apply("global", queues=1, sets=1)
    sets.apply("plain", queues=2)
    sets.apply("many", sets=4)
    sets.apply("unknown", brokerSets=["a", "x"])
    assert "the cluster has 3 broker sets" in sets.wait("many", "Refused")
    assert "x, which does not exist; expected one of a, b, c" in sets.wait("unknown", "Refused")
    sets.wait("global")
    sets.wait("plain")
    routes = {topic: sets.route(topic) for topic in ("hot", "small", "global", "plain", "many", "unknown")}
    assert routes == {"hot": open_on("a"), "small": open_on("bc"), "global": open_on("b"), "plain": open_on("abc"),
                      "many": {}, "unknown": {}}
    assert sets.status("small")["brokerSets"] == ["b", "c"]
    group = ("gantryconsumergroups", sets.api.NAMESPACE, "scaled")
    sets.api.put(group, {"spec": {"scaling": {"topics": ["small"], "target": {"name": "app"}}}})
    until("a group to scale on some sets", lambda: sets.api.objects[group].get("status", {}).get("started"))

    sets.apply("global", queues=1, brokerSets=["c"])
    assert 'but it has one queue. To confirm that, set the annotation gantry.dev/accept-reordering to "2"' in sets.wait(
        "global", "Refused")
    assert sets.route("global") == open_on("b")
    sets.confirm("global")
    assert "c is joining" in sets.wait("global", "Moving")
    assert sets.route("global") == {"b": READ_WRITE, "c": READ}
    sets.apply("global", queues=1, brokerSets=["b"])  # going back needs no confirmation
    until("c to leave", lambda: sets.status("global").get("placement", [{}])[-1].get("state") == "leaving")


@test("placement-operator.a-new-set-gets-only-the-topics-that-may-grow", speed=Speed.LONG)
def new_set(context):
    sets = Sets(context, "ab")
    sets.start_operator("ab")
    specs = {"plain": {}, "fifo": {"type": "FIFO"}, "locked": {}, "placed": {"sets": 2}}
    for topic, spec in specs.items():
        sets.apply(topic, queues=2, **spec)
        sets.wait(topic)
    sets.tool("topic", "create", "by-hand")
    sets.tool("topic", "create", "fifo-by-hand", "--type", "FIFO")
    sets.tool("topic", "create", "on-one", "--broker", "a")
    use(sets, "b", "by-hand")
    a = use(sets, "a", "plain")
    a.lock_queue("locked", "billing", broker="a")
    sets.wait_until_equipped("ab")

    sets.add("c")
    sets.start_operator("abc")
    until("the topics to join", lambda: sets.route("plain").get("c") == sets.route("by-hand").get("c") == READ)
    until("the lock to be noticed", lambda: "billing consumes it in order" in sets.status("locked").get("fixedBecause", ""))
    a.unlock_queue("locked", "billing", broker="a")  # the consumer restarts
    sets.start_operator("abc")
    until("the topics to open", lambda: sets.route("plain") == sets.route("by-hand") == open_on("abc"), STEP_SECONDS)
    c = sets["c"]
    for topic in ("plain", "by-hand"):
        c.send(topic, "while billing is stopped")
        assert c.committed_offset(topic, "billing") == 0
    for topic in specs:
        sets.wait(topic)
    assert [sets.route(topic) for topic in ("fifo", "locked", "placed", "fifo-by-hand")] == [open_on("ab")] * 4
    assert sets.route("on-one") == open_on("a")


@test("placement-operator.a-move-survives-a-kill-in-each-state", speed=Speed.LONG)
def killed(context):
    sets = Sets(context, "ab", members=3)
    sets.start_operator("ab")
    sets.apply("orders", queues=2, type="FIFO", brokerSets=["a"])
    sets.wait("orders")
    use(sets, "a", "orders").send("orders", "unconsumed")
    sets.apply("orders", queues=2, type="FIFO", brokerSets=["b"])
    sets.confirm("orders")

    def kill_when(route, name):
        until(f"the route {route}", lambda: sets.route("orders") == route, STEP_SECONDS)
        leader = sets.groups[name].leader()
        leader.kill()
        sets.start_operator("ab")
        leader.start()

    kill_when({"a": READ_WRITE, "b": READ}, "b")
    kill_when({"a": READ, "b": READ_WRITE}, "a")
    sets["b"].send("orders", "while billing is stopped")
    assert sets["b"].committed_offset("orders", "billing") == 0
    until("the group to be named", lambda: "billing has not consumed 1" in sets.wait("orders", "Moving"), STEP_SECONDS)
    sets["a"].commit_offset("orders", "billing", 2)
    kill_when({"a": 0, "b": READ_WRITE}, "a")
    sets.wait("orders")
    assert sets.status("orders")["brokerSets"] == ["b"]
    assert sets.status("orders")["reorderedGeneration"] == 2

    sets["a"].send("orders", "late")
    until("a to be readable again", lambda: sets.route("orders") == {"a": READ, "b": READ_WRITE})


@test("placement-operator.a-removed-set-is-replaced-unless-the-topic-is-fixed", speed=Speed.LONG)
def removed(context):
    sets = Sets(context, "ab")
    sets.tool("topic", "create", "large", "--queues", 64, "--broker", "a")
    sets.start_operator("ab")
    specs = {"free": {"sets": 1}, "fifo": {"sets": 1, "type": "FIFO"}, "named": {"brokerSets": ["b"]}}
    for topic, spec in (specs | {"plain": {}, "keyed": {"type": "FIFO"}}).items():
        sets.apply(topic, queues=2, **spec)
        sets.wait(topic)
        use(sets, "b", topic)
    sets.confirm("fifo")  # a forgotten confirmation
    until("it to be used up", lambda: sets.status("fifo").get("reorderedGeneration"))
    sets.api.put(("statefulsets", sets.api.NAMESPACE, "mq-b"), {})
    a = sets["a"]
    a.configure("maxMessageSize=4096")  # so that it cannot stand in yet
    sets.start_operator("a", "leavingBrokers=b=mq-b")
    until("b to be kept open", lambda: "open until topic free has its replacement" in sets.condition("ScaleInBlocked"), 60)
    assert sets.route("free") == open_on("b")
    assert "is being removed" in sets.wait("named", "Refused")
    assert "name the sets in spec.brokerSets" in sets.wait("fifo", "Refused")
    assert "FIFO. Broker set b is being removed" in sets.wait("keyed", "Refused")

    a.configure("maxMessageSize=4194304")

    def is_closed():
        assert READ_WRITE in sets.route("free").values()
        return sets.route("plain") == {"a": READ_WRITE, "b": READ}

    until("b to close", is_closed, 60)
    assert sets.route("free") == {"a": READ_WRITE, "b": READ}
    a.send("free", "while billing is stopped")
    assert a.committed_offset("free", "billing") == 0
    assert sets.route("fifo") == sets.route("named") == {"b": READ}
    sets.wait("plain")
    sets.confirm("keyed")
    assert "b is leaving" in sets.wait("keyed", "Moving")

    sets.start_operator("ab")
    until("b to open again", lambda: sets.route("plain") == open_on("ab") and sets.route("fifo") == open_on("b"))
    sets.wait("named")
    sets.wait("fifo")


@test("placement-scale.a-sixth-set-joins-two-thousand-topics", speed=Speed.HEAVY)
def scale(context):
    sets = Sets(context, "abcde")
    sets.start_operator("abcde", "checkIntervalMillis=30000")
    topics = [f"t{number}" for number in range(2000)]
    for topic in topics:
        sets.apply(topic, queues=4)
    for topic in topics:
        sets.wait(topic, seconds=600)
    a = sets["a"]
    for number, topic in enumerate(topics):
        if number < 200:
            a.create_group(f"g{number}")
        a.commit_offset(topic, f"g{number % 200}", 0)
    sets.wait_until_equipped("abcde")
    sets.add("f")
    began = time.monotonic()
    sets.start_operator("abcdef", "checkIntervalMillis=30000")
    for topic in reversed(sorted(topics)):
        while sets.route(topic).get("f") != READ_WRITE:
            assert time.monotonic() < began + 900, sets.status(topic)
            time.sleep(0.5)
    peak = re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{sets.operator.process.pid}/status").read_text())
    print(f"the new set is open after {time.monotonic() - began:.0f} s; the operator's peak is {int(peak[1]) // 1024} MiB")
    assert sum("@g" in name for name in sets["f"].logged_offsets()) == len(topics)


@test("placement-operator.a-set-that-rejects-messages-is-not-ready", speed=Speed.LONG)
def rejecting(context):
    sets = Sets(context, "ab")
    sets.groups["b"].leader().request("PUT", "/v1/maintenance")
    sets.start_operator("ab")
    until("the cause", lambda: "b rejects messages, because it is in maintenance" in sets.condition("Ready"), 60)

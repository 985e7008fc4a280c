# SPDX-License-Identifier: Apache-2.0
"""What the operator tells KEDA about real broker sets."""

import json
import re
import time
import urllib.error
import urllib.request
from pathlib import Path

from harness.broker import free_port
from harness.placement import Sets
from harness.runner import Speed, test
from harness.wait import until
from rpc.client import Client, ok

METRICS_PAGE = Path(__file__).resolve().parents[2] / "docs/reference/metrics.md"


class Scaled(Sets):
    def start(self, names, *settings):
        self.port = free_port()
        self.start_operator(names, f"httpPort={self.port}", "scalerAddress=operator:5561", *settings)

    def object(self, plural, name):
        return self.api.objects.get((plural, self.api.NAMESPACE, name), {})

    def declare(self, group, topic, order=False, **scaling):
        scaling = {"topics": [topic], "target": {"name": "app"}, "maxReplicas": 20} | scaling
        self.api.put(("gantryconsumergroups", self.api.NAMESPACE, group), {"spec": {"order": order, "scaling": scaling}})

    def await_keda(self, group):
        """Plays KEDA and its HorizontalPodAutoscaler, which accept the ScaledObject."""
        until("the ScaledObject", lambda: self.object("scaledobjects", group))
        self.api.put(("horizontalpodautoscalers", self.api.NAMESPACE, "hpa"), {})
        accepted = {"hpaName": "hpa", "conditions": [{"type": "Ready", "status": "True"}]}
        self.api.put(("scaledobjects", self.api.NAMESPACE, group), {"status": accepted})

    def page(self, path):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}{path}", timeout=20) as response:
                return response.read().decode()
        except urllib.error.HTTPError as error:
            return error.read().decode()

    def figures(self, group):
        return json.loads(self.page(f"/v1/groups/{group}/lag"))

    def expect(self, group, **wanted):
        try:
            until(f"{wanted}", lambda: wanted.items() <= self.figures(group).items(), 60)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.figures(group)}") from None

    def scaling(self, group):
        conditions = self.object("gantryconsumergroups", group).get("status", {}).get("conditions", [])
        return next((f"{one['reason']}: {one['message']}" for one in conditions if one["type"] == "Scaling"), "")

    def fill(self, name, topic, count):
        leader = self[name]
        for number in range(count):
            leader.send(topic, f"m{number}")


@test("autoscaling.only-unordered-consumers-outnumber-the-queues")
def beyond_queues(context):
    sets = Scaled(context, "a")
    sets.tool("topic", "create", "jobs", "--queues", 1)
    sets.start("a")
    for group in ("workers", "in-order"):
        sets.declare(group, "jobs", order=group == "in-order", lagPerReplica=10)
        sets.await_keda(group)
    sets.fill("a", "jobs", 60)
    sets.expect("workers", messages=60, wantedReplicas=1, limitedBy="Queues", lag=10)
    client = Client(sets.groups["a"].leader().grpc)
    for group in ("in-order", "workers"):
        ok(client.ack(group, *client.take("jobs", group, broker="a", count=1)))
    sets.expect("workers", messages=59, wantedReplicas=6, limitedBy="", lag=59)
    sets.expect("in-order", messages=59, wantedReplicas=1, limitedBy="Queues")
    sets.declare("workers", "jobs", lagPerReplica=1)
    sets.expect("workers", wantedReplicas=20, limitedBy="MaxReplicas")
    documented = re.findall(r"`(gantry_operator_group_\w+)` \| (\w+)", METRICS_PAGE.read_text())
    assert sorted(re.findall(r"# TYPE (gantry_operator_group_\w+) (\w+)", sets.page("/metrics"))) == sorted(documented) != []
    trigger = sets.object("scaledobjects", "workers")
    until("KEDA's new target", lambda: trigger["spec"]["triggers"][0]["metadata"]["lagPerReplica"] == "1")


@test("autoscaling.a-group-in-another-namespace-has-a-page")
def other_namespace(context):
    sets = Scaled(context, "a")
    sets.tool("topic", "create", "jobs")
    sets.start("a", "allowedNamespaces=team")
    scaling = {"topics": ["jobs"], "target": {"name": "app"}, "maxReplicas": 2}
    spec = {"cluster": f"{sets.api.NAMESPACE}/mq", "scaling": scaling}
    sets.api.put(("gantryconsumergroups", "team", "workers"), {"spec": spec})
    sets.fill("a", "jobs", 3)
    sets.expect("team/workers", messages=3)


@test("autoscaling.consumers-that-keep-up-are-kept", speed=Speed.LONG)
def steady(context):
    sets = Scaled(context, "ab")
    sets.tool("topic", "create", "jobs", "--queues", 1)
    sets.start("ab")
    sets.declare("workers", "jobs", ratePerReplica=0.001)
    sets.await_keda("workers")
    sets.expect("workers", arrivalsPerSecond=0, wantedReplicas=0)
    sets.fill("b", "jobs", 30)
    client = Client(sets.groups["a"].leader().grpc)
    ok(client.ack("workers", *client.take("jobs", "workers", 30, broker="b")))
    sets.expect("workers", messages=0, wantedReplicas=20)
    assert re.search(r'group_wanted_replicas\{.*consumer_group="workers".*\} 20', sets.page("/metrics"))

    def status():
        return sets.object("gantryconsumergroups", "workers")["status"]

    until("the status", lambda: status().get("limitedBy") == "MaxReplicas", 90)
    assert status()["wantedReplicas"] == 20
    assert status()["arrivalsPerSecond"] > 0


@test("autoscaling.goes-on-while-a-set-is-down", speed=Speed.LONG)
def set_down(context):
    sets = Scaled(context, "ab")
    sets.tool("topic", "create", "everywhere", "--queues", 4)
    sets.start("ab")
    for name in "ab":
        sets.tool("topic", "create", f"on-{name}", "--broker", name)
    for topic in ("everywhere", "on-a", "on-b"):
        sets.declare(topic, topic, lagPerReplica=10)
        sets.await_keda(topic)
        sets.expect(topic, messages=0)
    sets.groups["b"].leader().kill()
    sets.fill("a", "everywhere", 30)
    sets.expect("everywhere", messages=30, wantedReplicas=3)
    until("the set's name", lambda: re.match(r"SetMissing: .* broker set b", sets.scaling("everywhere")), 60)
    until("no guess", lambda: sets.scaling("on-b").startswith("LagUnknown"), 60)
    assert "broker set b" in sets.figures("on-b")["error"]
    assert sets.scaling("on-a").startswith("ScaledByKeda")
    sets.declare("everywhere", "everywhere", maxReplicas=33)
    until("the edit", lambda: sets.object("scaledobjects", "everywhere")["spec"]["maxReplicaCount"] == 33)
    sets.declare("new", "on-a")
    until("a new group to wait", lambda: re.match(r"NoStartOffsets: .*\bb\b", sets.scaling("new")), 60)
    sets.groups["b"].start()
    sets.expect("on-b", messages=0)
    until("the set's return", lambda: sets.scaling("everywhere").startswith("ScaledByKeda"), 60)
    sets.declare("on-a", "on-a", topics=["on-a", "misspelled"], maxReplicas=2)
    until("the typo", lambda: "misspelled" in sets.scaling("on-a"), 60)
    assert sets.object("scaledobjects", "on-a")["spec"]["maxReplicaCount"] == 2


@test("autoscaling-scale.five-hundred-groups-on-six-sets", speed=Speed.HEAVY)
def scale(context):
    sets = Scaled(context, "abcdef")
    groups = [f"g{number}" for number in range(500)]
    leaders = {name: sets[name] for name in "abcdef"}
    for leader in leaders.values():
        for group in groups:
            leader.must(17, topic=group, readQueueNums=8, writeQueueNums=8, perm=6, topicFilterType="SINGLE_TAG")
    sets.start("abcdef")
    for group in groups:
        sets.declare(group, group)

    def lags():
        return [float(lag) for lag in re.findall(r"^gantry_operator_group_lag_messages\{.*\} (\S+)", sets.page("/metrics"), re.M)]

    until("their start offsets", lambda: sets.object("scaledobjects", max(groups)), 600)
    leaders = {name: sets[name] for name in leaders}  # brokers close connections that have been idle for two minutes
    for group in groups:
        for leader in leaders.values():
            leader.send(group, "one")
    sets.start("abcdef")
    began = time.monotonic()
    until("every set's message", lambda: lags() == [6] * len(groups), 120)
    print(f"a new operator has read all groups on all sets after {time.monotonic() - began:.2f} s")

# SPDX-License-Identifier: Apache-2.0
"""Consumers that come and go with the lag of their group, by a real KEDA."""
import json
import subprocess
import threading
import time

from client_lines import ClientLines
from fault_tests import namespaced
from harness import client_image, outside, release
from harness.killer import operator_killed_at_every_step
from harness.load import until
from harness.scaled import OPERATOR, bring_keda, wait_for_lag
from harness.shell import environment, kubectl, run, say
from operator_tests import SAMPLES, apply, wait_for_reason
from page import example
from rpc.client import Client, ok
from scaling_rule_tests import create_scaler_certificate
from suite import expect, test

TOPIC, QUEUES = "waves", 8
RESOURCE = "waves"
APP = "waves-app"
WORK_MS = 2000  # on one message, with 20 threads in each consumer
WAVE = 500
STEADY_SECONDS = 45  # HPA looks three times
CONSUMERS = 5
PAGE_APP, PAGE_TOPIC, PAGE_RESOURCE = "billing-app", "orders", "billing"


class Received:
    """What the consumers have got, from the logs of all pods that there ever are."""

    def __init__(self, app):
        self.app = app
        self.followed = {}  # name of the pod: process that reads its log, ClientLines
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self.look_for_pods, daemon=True)
        self.thread.start()

    def look_for_pods(self):
        while not self.ending.wait(0.3):
            for pod in release.get("pods", "-l", f"app={self.app}")["items"]:
                name = pod["metadata"]["name"]
                process, lines = self.followed.get(name, (None, ClientLines()))
                # kubectl may end before the log does: it is read anew then.
                if pod["status"]["phase"] == "Running" and (process is None or process.poll() is not None):
                    process = subprocess.Popen(
                        ["kubectl", "--namespace", release.NAMESPACE, "logs", "--follow", name], stdout=subprocess.PIPE,
                        stderr=subprocess.DEVNULL, text=True, env=environment())
                    self.followed[name] = process, lines
                    threading.Thread(target=lines.read, args=(process.stdout,), daemon=True).start()

    def bodies(self):
        return set().union(*(lines.got.copy() for _, lines in list(self.followed.values())))

    def missing_of(self, wanted):
        missing = sorted(wanted - self.bodies(), key=lambda body: int(body.rpartition("-")[2]))
        return f"{len(missing)} messages from {missing[0]} to {missing[-1]}" if missing else "no messages"

    def counts(self):
        return ", ".join(f"{name} has got {len(lines.got)}" for name, (_, lines) in self.followed.items())

    def end(self):
        self.ending.set()
        self.thread.join()
        for process, _ in self.followed.values():
            process.kill()


def deploy_nobody(app, *arguments):
    """A Deployment of consumers that has none, which only KEDA makes larger."""
    pod = client_image.pod(app, client_image.running["image"], [*client_image.java_command(client_image.IN_POD),
                                                                release.name_server(), *arguments])
    pod["spec"].pop("restartPolicy")
    container = pod["spec"]["containers"][0]
    container |= {"stdin": True, "resources": {"requests": {"cpu": "20m", "memory": "64Mi"}}}
    deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": app},
                  "spec": {"replicas": 0, "selector": {"matchLabels": {"app": app}},
                           "template": {"metadata": {"labels": {"app": app}}, "spec": pod["spec"]}}}
    kubectl("--namespace", release.NAMESPACE, "apply", "-f", "-", text_in=json.dumps(deployment))


def replicas(app=APP):
    return release.get("deployment", app)["spec"]["replicas"]


def upgrade(values):
    """`values`: YAML, as somebody has it in a file."""
    release.helm("upgrade", release.NAME, release.CHART, *release.settings, "--values", "-", text_in=values)


def encrypt():
    """KEDA talks TLS with the operator from here on."""
    create_scaler_certificate()
    upgrade(example("docs/guide/autoscaling.md", "tlsSecret"))
    namespaced("rollout", "status", f"deployment/{OPERATOR}", "--timeout=60s")
    until("the ScaledObject to name the certificate",
          lambda: release.get("scaledobject", RESOURCE)["spec"]["triggers"][0].get("authenticationRef"))


def send(first, count, topic=TOPIC):
    client_image.execute("python3", "/clients/python/wave.py", release.name_server(), topic, str(QUEUES), str(first), str(count))


@test("scaling.says-what-is-missing")
def missing():
    apply("GantryConsumerGroup", "lonely", {"scaling": {"topics": ["no-such-topic"], "target": {"name": "x"}, "maxReplicas": 2}})
    said = until("the condition", lambda: next((c for c in release.get("gantryconsumergroup", "lonely").get("status", {}).get(
        "conditions", ()) if c["type"] == "Scaling"), None))
    expect(said["status"] == "False" and "no-such-topic" in said["message"], said)
    namespaced("delete", "gantryconsumergroup", "lonely")


def scaled_group_of_grpc_clients(name, topic, group):
    """A topic and a group of that name, with these additions to their specs. Returns a client."""
    outside.require_own_node()  # a node reaches Services
    apply("GantryTopic", name, {"queues": 1, **topic})
    wait_for_reason("gantrytopic", name, "AsSpecified")
    apply("GantryConsumerGroup", name, {"scaling": {"topics": [name], "target": {"name": "x"}, "maxReplicas": 2}, **group})
    # The condition comes when the group has its start position.
    until("the group to be set up", lambda: any(c["type"] == "Scaling" and c["reason"] != "NoStartOffsets" for c in release.get(
        "gantryconsumergroup", name).get("status", {}).get("conditions", ())))
    return Client(release.get("service", f"{release.NAME}-gantry-grpc")["spec"]["clusterIP"] + ":8081")


@test("scaling.counts-what-grpc-consumers-have-not-acknowledged")
def grpc_lag():
    """The first message holds the offset back, as one does that waits for its next attempt."""
    name = "grpc-scaled"
    client = scaled_group_of_grpc_clients(name, {}, {})
    for _ in range(30):
        client.send(name)
    wait_for_lag(name, messages=30)
    first, *rest = client.take(name, name, 30, broker="broker-0", invisible=3600)
    ok(client.ack(name, *rest))
    wait_for_lag(name, messages=1)
    ok(client.ack(name, first))
    wait_for_lag(name, messages=0)
    client.close()
    namespaced("delete", "gantryconsumergroup,gantrytopic", name)


@test("scaling.counts-what-waits-in-lite-topics")
def lite_lag():
    """Nobody reads the queue of their topic. As many consumers are of use as there are lite topics with messages."""
    name, chats = "lite-scaled", ["ann", "bob", "eve"]
    client = scaled_group_of_grpc_clients(name, {"type": "LITE"}, {"attributes": {"lite.bind.topic": name}})
    ok(client.introduce(name, name, kind="LITE_SIMPLE_CONSUMER"))
    ok(client.call("SyncLiteSubscription", topic={"name": name}, group={"name": name}, lite_topic_set=chats))
    for chat in chats * 2:
        client.send(name, lite_topic=chat)
    wait_for_lag(name, messages=6, queues=3)
    taken = client.take(name, name, 6, broker="broker-0", invisible=3600)
    ok(client.ack(name, *(one for one in taken if one.system_properties.lite_topic != "eve")))
    wait_for_lag(name, messages=2, queues=1)
    ok(client.ack(name, *(one for one in taken if one.system_properties.lite_topic == "eve")))
    wait_for_lag(name, messages=0)
    client.close()
    namespaced("delete", "gantryconsumergroup,gantrytopic", name)


@test("scaling.as-the-page-says")
def as_documented():
    """The examples of the page as they stand, except for the namespace."""
    bring_keda()
    namespaced("apply", "-f", SAMPLES)  # with the topic
    wait_for_reason("gantrytopic", PAGE_TOPIC, "AsSpecified")
    deploy_nobody(PAGE_APP, PAGE_TOPIC, "consume", "0", PAGE_RESOURCE)
    wait = example("docs/guide/autoscaling.md", "--for=condition=Scaling").replace("-n mq", f"-n {release.NAMESPACE}")
    received = Received(PAGE_APP)
    try:
        namespaced("apply", "-f", "-", text_in=example("docs/guide/autoscaling.md", "kind: GantryConsumerGroup"))
        run("bash", "-c", wait)
        send(0, 1, PAGE_TOPIC)
        until("the first message to be consumed", lambda: "wave-0" in received.bodies())
    finally:
        received.end()
    namespaced("delete", "gantryconsumergroup", PAGE_RESOURCE)
    upgrade(example("docs/guide/autoscaling.md", "autoscaling:"))
    run("bash", "-c", wait)
    namespaced("wait", "--for=condition=Ready", "--timeout=60s", f"scaledobject/{PAGE_RESOURCE}")
    upgrade("")
    expect(PAGE_RESOURCE not in namespaced("get", "gantryconsumergroups", "-o", "name"), "it stays without its value")
    namespaced("delete", "deployment", PAGE_APP)


@test("scaling.a-throttled-group-gets-no-more-consumers")
def throttled():
    bring_keda()
    name, lag_per_replica = "throttled", 200
    scaling = {"topics": [name], "target": {"name": name}, "lagPerReplica": lag_per_replica, "maxReplicas": 2}
    apply("GantryTopic", name, {"queues": QUEUES})
    wait_for_reason("gantrytopic", name, "AsSpecified")
    deploy_nobody(name, name, "consume", str(WORK_MS), name)
    apply("GantryConsumerGroup", name, {"scaling": scaling, "quota": {"receiveRate": 1}})
    namespaced("wait", "--for=condition=Scaling", "--timeout=60s", f"gantryconsumergroup/{name}")
    namespaced("wait", "--for=condition=Ready", "--timeout=60s", f"scaledobject/{name}")
    send(0, lag_per_replica, name)
    wait_for_lag(name, queues=1)  # the first consumer has reached the quota
    send(lag_per_replica, 10 * lag_per_replica, name)
    steady_until = time.monotonic() + STEADY_SECONDS
    while time.monotonic() < steady_until:
        expect(replicas(name) == 1, f"{replicas(name)} consumers share a quota that one exhausts")
        time.sleep(1)
    apply("GantryConsumerGroup", name, {"scaling": scaling, "quota": {}})
    until("a second consumer without the quota", lambda: replicas(name) == 2)
    namespaced("delete", "gantryconsumergroup,gantrytopic,deployment", name)


@test("scaling.from-nobody-to-five-and-back")
def wave():
    bring_keda()
    apply("GantryTopic", TOPIC, {"queues": QUEUES})
    wait_for_reason("gantrytopic", TOPIC, "AsSpecified")
    deploy_nobody(APP, TOPIC, "consume", str(WORK_MS))
    apply("GantryConsumerGroup", RESOURCE, {
        "group": f"steady_{TOPIC}", "scaling": {"topics": [TOPIC], "target": {"name": APP}, "lagPerReplica": 20,
                                                "maxReplicas": CONSUMERS, "idleSeconds": 10}})
    namespaced("wait", "--for=condition=Scaling", "--timeout=60s", f"gantryconsumergroup/{RESOURCE}")
    namespaced("wait", "--for=condition=Ready", "--timeout=60s", f"scaledobject/{RESOURCE}")
    expect(replicas() == 0, "somebody consumes nothing")
    received = Received(APP)
    try:
        with operator_killed_at_every_step(replicas):
            send(0, 1)
            began = time.monotonic()
            until("a first consumer to be asked for", lambda: replicas() > 0, interval=0.05)
            say(f"first consumer asked for {time.monotonic() - began:.2f} s after the first message")
            until("the first message to be consumed", lambda: "wave-0" in received.bodies())
            encrypt()
            sent = 1

            def all_are_there():
                """Fewer consumers work through a wave while KEDA waits for the operator that was killed: another one comes."""
                nonlocal sent
                if sent - len(received.bodies()) < WAVE:
                    send(sent, WAVE)
                    sent += WAVE
                return replicas() == CONSUMERS

            until(f"{CONSUMERS} consumers", all_are_there)
            steady_until = time.monotonic() + STEADY_SECONDS
            while time.monotonic() < steady_until:
                send(sent, 10)
                sent += 10
                expect(replicas() == CONSUMERS, f"{replicas()} consumers instead of {CONSUMERS} while the load is steady")
            wanted = {f"wave-{number}" for number in range(sent)}
            until("all messages to be consumed", lambda: wanted <= received.bodies(),
                  detail=lambda: f"{received.missing_of(wanted)} have not come; {received.counts()}")
            say(f"{len(wanted)} messages consumed by {len(received.followed)} consumers after {time.monotonic() - began:.0f} s")
            until("the last consumer to go", lambda: replicas() == 0)
            say(f"nobody is left after {time.monotonic() - began:.0f} s")
    finally:
        received.end()
    namespaced("delete", "gantryconsumergroup", RESOURCE)
    until("the ScaledObject to go with its resource",
          lambda: not release.get("scaledobjects")["items"], detail=lambda: release.get("scaledobjects"))

# SPDX-License-Identifier: Apache-2.0
"""Official consumers in a Deployment that KEDA scales. Their messages are a stream of a ledger."""

import contextlib
import json
import random
import string
import subprocess
import threading
import time
import zlib

from harness import client_image, cluster, managed, release
from harness.ledger import KEYS, Ledger, java_client
from harness.load import until
from harness.shell import environment, kubectl, kubectl_json, say
from suite import Skip

OPERATOR = f"{release.NAME}-gantry-operator"


def bring_keda():
    if not cluster.bring_keda():
        raise Skip("KEDA is not built here: tools/cluster/install keda")


def lag(resource):
    """The figures that the operator has for KEDA; empty while it has none."""
    path = f"/api/v1/namespaces/{release.NAMESPACE}/services/{OPERATOR}:5560/proxy/v1/groups/{resource}/lag"
    return json.loads(kubectl("get", "--raw", path, check=False).stdout or "{}")


def wait_for_lag(resource, **wanted):
    until(f"a lag of {wanted}", lambda: wanted.items() <= lag(resource).items(), detail=lambda: lag(resource), interval=1)


def start_tally(ledger, stream, namespace):
    """Returns the address to which the stream's consumers report."""
    port = 20000 + zlib.crc32(stream.encode()) % 10000
    ledger.start(namespace, ["python3", "/clients/python/tally.py", str(port)])
    return f"{kubectl_json('--namespace', namespace, 'get', 'pod', client_image.POD)['status']['podIP']}:{port}"


def deploy_workers(namespace, stream, image, command, variables, replicas=0):
    """The Deployment, the topic and the group have the stream's name."""
    spec = client_image.pod(stream, image, [*command, stream])["spec"]
    spec |= {"restartPolicy": "Always", "terminationGracePeriodSeconds": 30}
    spec["containers"][0] |= {
        "env": [{"name": name, "value": str(value)} for name, value in variables.items()],
        "resources": {"requests": {"cpu": "10m", "memory": "64Mi"}},
    }
    labels = {"app": stream}
    template = {"metadata": {"labels": labels}, "spec": spec}
    deployment = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": stream},
        "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template},
    }
    kubectl("--namespace", namespace, "apply", "-f", "-", text_in=json.dumps(deployment))


class Application:
    """A topic, its producer, a group and its consumers. `client` is grpc, or remoting for orderly push consumers."""

    def __init__(self, name, queues, work_ms, client="grpc", ordered=False, topic=None, namespace=None):
        # The brokers keep the topics and offsets of an earlier run.
        name += "".join(random.choices(string.ascii_lowercase, k=4))
        self.name, self.queues, self.work_ms, self.client, self.ordered = name, queues, work_ms, client, ordered
        self.topic, self.namespace = topic or {}, namespace or release.NAMESPACE
        self.resource, self.ledger = f"gantryconsumergroup/{name}", Ledger([name], [name] if ordered else [])
        self.stream = self.ledger.streams[name]
        self.changes = []  # (time.monotonic(), replicas) for each value that the Deployment's spec has had

    def kubectl(self, *arguments, **options):
        return kubectl("--namespace", self.namespace, *arguments, **options)

    def put(self, kind, spec):
        managed.apply(kind, self.name, {"cluster": f"{release.NAMESPACE}/{release.NAME}-gantry", **spec}, self.namespace)
        managed.wait_for(f"{kind}/{self.name}", "Ready", "AsSpecified", namespace=self.namespace)

    def __enter__(self):
        bring_keda()
        with contextlib.ExitStack() as stack:
            stack.callback(self.kubectl, "delete", "--ignore-not-found", "gantryconsumergroup,gantrytopic,deployment", self.name)
            stack.callback(self.ledger.end)
            self.put("GantryTopic", {"queues": self.queues, **({"type": "FIFO"} if self.ordered else {}), **self.topic})
            self.put("GantryConsumerGroup", {"order": self.ordered})
            grpc = f"{release.NAME}-gantry-grpc.{release.NAMESPACE}.svc.cluster.local:8081"
            command = java_client(self.client, grpc if self.client == "grpc" else release.name_server(), "Worker")
            variables = {"TALLY": start_tally(self.ledger, self.name, release.NAMESPACE), "WORK_MILLIS": self.work_ms}
            deploy_workers(self.namespace, self.name, client_image.running["image"], command, variables)
            paced = ["python3", "/clients/python/paced.py", release.name_server(), self.name, str(self.queues)]
            self.producer = self.ledger.start(release.NAMESPACE, [*paced, str(KEYS if self.ordered else 0)])
            stack.callback(self.watch_replicas().kill)
            self.cleanup = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.cleanup.close()

    def watch_replicas(self):
        command = ["kubectl", "--namespace", self.namespace, "get", "deployment", self.name, "--watch"]
        output = r'--output=jsonpath={.spec.replicas}{"\n"}'
        self.watch = subprocess.Popen([*command, output], stdout=subprocess.PIPE, text=True, env=environment())

        def read():
            for count in map(int, self.watch.stdout):
                if not self.changes or count != self.changes[-1][1]:
                    self.changes.append((time.monotonic(), count))

        threading.Thread(target=read, daemon=True).start()
        until("the watch of the Deployment", lambda: self.changes)
        return self.watch

    def replicas(self):
        assert self.watch.poll() is None, "the watch of the Deployment has ended"
        return self.changes[-1][1]

    def scale(self, **scaling):
        """Sets the group's whole `scaling`, and waits until KEDA has accepted it."""
        rule = {"topics": [self.name], "target": {"name": self.name}, **scaling}
        self.put("GantryConsumerGroup", {"order": self.ordered, "scaling": rule})
        managed.wait_for(self.resource, "Scaling", "ScaledByKeda", namespace=self.namespace)

    def condition(self):
        return managed.condition(self.resource, "Scaling", self.namespace)

    def status(self):
        return kubectl_json("--namespace", self.namespace, "get", self.resource).get("status", {})

    def describe(self):
        return f"replicas {[count for _, count in self.changes]}, status {self.status()}"

    def wait_for_replicas(self, count, seconds=180):
        until(f"{count} replicas of {self.name}", lambda: self.replicas() == count, seconds, self.describe)

    def wait_for_status(self, **wanted):
        until(f"the status {wanted}", lambda: wanted.items() <= self.status().items(), detail=self.describe, interval=2)

    def wait_for_workers(self, count):
        """Until that many pods have each finished another message."""
        before = len(self.stream.got)

        def working():
            return set(list(self.stream.got.values())[before:])

        until(f"{count} working replicas of {self.name}", lambda: len(working()) >= count, 300, working, interval=1)

    def set_rate(self, per_second):
        print("rate", per_second, file=self.producer.stdin, flush=True)

    def send(self, count):
        goal = self.stream.sent + count
        print("send", count, file=self.producer.stdin, flush=True)
        until(f"{count} sends", lambda: self.stream.sent >= goal, detail=lambda: (self.stream.failures[-1:], self.ledger.ended()))

    def wake(self):
        """One message for a group without replicas must start a consumer, which receives it."""
        assert self.replicas() == 0, self.describe()
        known, began = len(self.changes), time.monotonic()
        self.send(1)
        until(f"a first replica of {self.name}", lambda: len(self.changes) > known, detail=self.describe)
        say(f"    {self.name}: KEDA raised the replicas {self.changes[known][0] - began:.2f} s after the send began")
        self.ledger.await_deliveries()

    def audit(self):
        """Every acknowledged message arrives; those of an ordered group in order."""
        sent = self.ledger.await_deliveries()[self.name]
        say(
            f"    {self.name}: acknowledged {sent}, lost 0, duplicates {self.stream.duplicates}, "
            f"replicas {[count for _, count in self.changes]}"
        )

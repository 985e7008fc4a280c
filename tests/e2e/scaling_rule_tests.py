# SPDX-License-Identifier: Apache-2.0
"""What limits an autoscaled group and what must not, with a real KEDA and official consumers."""

import contextlib
import json
import tempfile

from harness import managed, release, scaled
from harness.load import until
from harness.scaled import Application
from harness.shell import kubectl, run
from harness.site import side_by_side
from suite import expect, test

TLS_SECRET = "mq-scaler-tls"


def create_scaler_certificate():
    if managed.here("get", "secret", TLS_SECRET, "--ignore-not-found"):
        return
    with tempfile.TemporaryDirectory() as directory:
        certificate, key = f"{directory}/tls.crt", f"{directory}/tls.key"
        name = f"subjectAltName=DNS:{scaled.OPERATOR}.{release.NAMESPACE}.svc.cluster.local"
        request = ("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2")
        run("openssl", *request, "-subj", "/CN=scaler", "-addext", name, "-keyout", key, "-out", certificate)
        files = (f"--from-file={file}" for file in (f"ca.crt={certificate}", certificate, key))
        managed.here("create", "secret", "generic", TLS_SECRET, *files)


@contextlib.contextmanager
def with_values(*values):
    def upgrade(*more):
        release.helm("upgrade", release.NAME, release.CHART, *release.settings, *(f"--set={value}" for value in more))
        managed.here("rollout", "status", f"deployment/{scaled.OPERATOR}", "--timeout=5m")

    upgrade(*values)
    try:
        yield
    finally:
        upgrade()


@test("scaling.a-group-in-another-namespace-with-tls")
def other_namespace():
    """KEDA looks for the scaler's CA beside the ScaledObject."""
    namespace = f"{release.NAMESPACE}-shop"
    create_scaler_certificate()
    kubectl("create", "namespace", namespace)
    try:
        with (
            with_values(f"allowedNamespaces={{{namespace}}}", f"operator.scaler.tlsSecret={TLS_SECRET}"),
            Application("foreign", 1, 0, namespace=namespace) as app,
        ):
            app.scale(maxReplicas=2)
            trigger = json.loads(app.kubectl("get", "scaledobject", app.name, "-o", "json"))["spec"]["triggers"][0]
            expect(trigger["metadata"].get("enableTLS") == "true", trigger)
            app.wake()
            copies = app.kubectl("get", "secrets,configmaps", "-o", "yaml")
            expect("PRIVATE KEY" not in copies and "tls.key" not in copies, "the scaler's key has left its namespace")
    finally:
        kubectl("delete", "namespace", namespace, "--wait=false")


@test("scaling.a-lower-target-adds-consumers-beyond-the-queues")
def beyond_the_queues():
    """Both topics have one queue, and both groups the same lag. Only the ordered group must stay at one consumer."""
    with Application("shared", 1, 2000) as shared, Application("serial", 1, 2000, ordered=True) as serial:
        for app in (serial, shared):
            app.scale(lagPerReplica=1000, maxReplicas=6)
            app.send(2900)
        shared.wait_for_replicas(3)
        known = len(shared.changes)
        for app in (serial, shared):
            app.scale(lagPerReplica=250, maxReplicas=6)
        shared.wait_for_replicas(6)
        shared.wait_for_workers(6)
        expect(all(count > 3 for _, count in shared.changes[known:]), f"it went the wrong way first: {shared.describe()}")
        shared.wait_for_status(wantedReplicas=6, limitedBy="MaxReplicas")
        serial.wait_for_workers(1)
        serial.wait_for_status(wantedReplicas=1, limitedBy="Queues")
        observed = until("the observed rate", lambda: serial.status().get("observedRatePerReplica"), 300, interval=5)
        expect(observed < 1, f"a consumer that sleeps for 2 s on each message cannot finish {observed} per second")
        expect([count for _, count in serial.changes] == [0, 1], serial.describe())


@test("scaling.scaling-in-loses-and-reorders-nothing")
def scale_in():
    """Kubernetes applies a lower maxReplicas at once, so the replicas that end are in the middle of a backlog."""

    def shrink(app):
        with app:
            app.scale(lagPerReplica=1, maxReplicas=3, idleSeconds=10)
            app.set_rate(3)
            app.send(100)
            app.wait_for_replicas(3)
            for count in (2, 1):
                app.wait_for_workers(count + 1)
                app.send(60)
                app.scale(lagPerReplica=1, maxReplicas=count, idleSeconds=10)
                app.wait_for_replicas(count)
                pods = ("get", "pods", "-l", f"app={app.name}", "-o", "name")
                until("the pod to end", lambda n=count, p=pods: len(app.kubectl(*p).split()) == n, interval=2)
            app.set_rate(0)
            app.wait_for_replicas(0, 600)
            expect(not app.stream.missing(app.stream.sent), f"{app.name} was scaled to zero with messages waiting")
            app.audit()
            expect(all(count for _, count in app.changes[1:-1]), f"it was scaled to zero under load: {app.describe()}")

    side_by_side(
        shrink,
        [
            Application("orderly", 4, 200, client="remoting", ordered=True),
            Application("fifo", 4, 200, ordered=True),
            Application("unordered", 1, 200),
        ],
    )


@test("scaling.one-message-after-a-burst-starts-one-consumer")
def after_a_burst():
    """Kubernetes remembers the burst's replicas for five minutes. It looks twice while the last consumer is idle."""
    with Application("burst", 1, 500) as app:
        app.scale(lagPerReplica=10, maxReplicas=3, idleSeconds=30)
        app.send(100)
        app.wait_for_replicas(3)
        app.wait_for_replicas(0, 300)
        known = len(app.changes)
        app.wake()
        app.wait_for_replicas(0)
        expect([count for _, count in app.changes[known:]] == [1, 0], app.describe())


@contextlib.contextmanager
def set_down(broker_set):
    """Its pods end, and their successors find no node."""
    stateful_set, pods = f"statefulset/{managed.PREFIX}-{broker_set}", ("pods", "-l", f"gantry.dev/broker-set={broker_set}")

    def restart(node):
        patch = {"spec": {"template": {"spec": {"nodeSelector": {"test/node": node}}}}}
        managed.here("patch", stateful_set, "--type=merge", "-p", json.dumps(patch))
        generation = release.get(stateful_set)["metadata"]["generation"]
        managed.here("wait", stateful_set, f"--for=jsonpath={{.status.observedGeneration}}={generation}")
        managed.here("delete", *pods, "--force", "--grace-period=0", "--wait=false")

    restart("missing")
    try:
        yield
    finally:
        restart(None)
        release.wait_for_rollout()


@test("scaling.goes-on-while-a-set-is-down")
def one_set_down():
    """One topic is on both sets, and the other only on the set that stays."""
    scaled.bring_keda()
    with with_values("broker.sets=2"):
        release.wait_for_rollout()
        with (
            Application("wide", 1, 1000, topic={"brokerSets": ["broker-0", "broker-1"]}) as wide,
            Application("narrow", 1, 0, topic={"brokerSets": ["broker-0"]}) as narrow,
        ):
            for app in (wide, narrow):
                app.scale(lagPerReplica=20, maxReplicas=2)
            with set_down("broker-1"):

                def named():
                    return "broker-1" in wide.condition().get("message", "")

                until("the condition Scaling to name the set", named, detail=wide.condition, interval=2)
                narrow.wake()
                wide.wake()
                wide.send(100)
                wide.wait_for_replicas(2)
            until("the condition Scaling to forget the set", lambda: not named(), detail=wide.condition, interval=2)
            wide.audit()
    second = f"statefulset/{managed.PREFIX}-broker-1"
    until("the second set to go", lambda: not managed.here("get", second, "--ignore-not-found"), 600, interval=2)
    release.helm("upgrade", release.NAME, release.CHART, *release.settings)  # removes the rest of it

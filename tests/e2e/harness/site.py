# SPDX-License-Identifier: Apache-2.0
"""A small cluster `mq` in a namespace of its own, so that several can be tested side by side."""

import concurrent.futures
import contextlib
import json
import uuid

from libraries import yaml

from harness import managed, nodes
from harness.load import until
from harness.shell import kubectl, run
from suite import expect

PREFIX = "mq-gantry"
LITTLE = {"requests": {"cpu": "1m", "memory": "32Mi"}}
TOO_LARGE = {"broker": {"resources": {"requests": {"memory": "500Gi"}, "limits": {"memory": "500Gi"}}}}
SINGLE = {"broker": {"replicas": 1}}
SECURED = {"security": {"enabled": True}}
KINDS = "statefulsets,deployments,cronjobs,jobs,services,configmaps,pdb,networkpolicies,roles,rolebindings,serviceaccounts"
SENDER = "for ((n = 0; ; n += 16)); do seq $n $((n + 15)) | gantry produce load &> /dev/null && seq $n $((n + 15)); sleep 1; done"


def values(*changes):
    little = {part: {"resources": LITTLE} for part in ("broker", "namesrv", "sidecar", "operator", "console")}
    small = {
        "security": {"enabled": False},
        "namesrv": {"replicas": 1},
        "broker": {"requireSpread": [], "config": {"mappedFileSizeCommitLog": "16MiB"}},
    }
    return managed.merged(managed.QUICK, little, small, *changes)


class Site:
    def __init__(self, name):
        self.namespace = f"gantry-{name}-{uuid.uuid4().hex[:4]}"

    def kubectl(self, *arguments, **options):
        return kubectl("--namespace", self.namespace, *arguments, **options)

    def helm(self, *arguments, **options):
        return run("helm", "--namespace", self.namespace, *arguments, **options)

    def get(self, *arguments):
        found = json.loads(self.kubectl("get", *arguments, "-o", "json"))
        return found.get("items", found)

    def put(self, kind, name, spec, annotations=None):
        metadata = {"name": name, "annotations": annotations or {}}
        resource = {"apiVersion": "gantry.dev/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec}
        self.kubectl("apply", "-f", "-", text_in=json.dumps(resource))

    def declare(self, *changes):
        """The whole spec: changes of earlier calls are reverted."""
        self.put("GantryCluster", "mq", values(*changes))

    def condition(self, kind="Reconciled", resource="gantry/mq"):
        return managed.condition(resource, kind, self.namespace)

    def wait(self, reason="AsSpecified", words="", kind="Reconciled", resource="gantry/mq", seconds=420):
        return managed.wait_for(resource, kind, reason, words, seconds, self.namespace)

    def settle(self, *changes):
        self.declare(*changes)
        self.wait()

    def prune(self):
        self.kubectl("delete", "gantry/mq")
        until("the release to be uninstalled", lambda: not self.get("rolebindings", "-l", "gantry.dev/binding"), 240, interval=2)

    def brokers(self, *filters):
        return self.get("pods", "-l", "app.kubernetes.io/component=broker", *filters)

    def uids(self):
        return {pod["metadata"]["uid"] for pod in self.brokers()}

    def gantry(self, *words, **options):
        user = []
        if self.kubectl("get", f"secret/{PREFIX}-access", "--ignore-not-found"):
            user = managed.as_user(managed.secret(f"{PREFIX}-access", self.namespace))
        console = ("exec", "--stdin", f"deployment/{PREFIX}-operator", "-c", "console", "--")
        return self.kubectl(*console, *user, "gantry", *words, **{"text_in": "", **options})

    def await_file(self, components, path, text):
        """Until the pods of these components have the new value of a Secret."""
        for pod in self.kubectl("get", "pods", "-l", f"app.kubernetes.io/component in ({components})", "-o", "name").split():
            self.kubectl("annotate", pod, "--overwrite", f"test/touched={uuid.uuid4()}")  # the kubelet then updates its files
            until(f"{pod} to have {path}", lambda pod=pod: self.kubectl("exec", pod, "--", "cat", path) == text, interval=2)

    def create_topic(self, *words):
        until("a topic", lambda: self.gantry("topic", "create", *words, check=False).returncode == 0, interval=2)

    def expect_served(self, topic, bodies):
        def missing():
            return set(bodies) - set(self.gantry("consume", topic, "--from", "earliest", "--body", check=False).stdout.split())

        until(f"every message of {topic}", lambda: not missing(), 90, lambda: f"{len(missing())} are missing", interval=3)

    def expect_only_the_charts_objects(self):
        def titles(objects):
            return {(each["kind"], each["metadata"]["name"]) for each in objects if each}

        live = [
            each for each in self.get(KINDS, "-l", "app.kubernetes.io/name=gantry") if "ownerReferences" not in each["metadata"]
        ]
        different = titles(live) ^ titles(yaml.safe_load_all(self.helm("get", "manifest", "mq")))
        expect(not different, f"missing or left over: {different}")

    @contextlib.contextmanager
    def under_load(self):
        """Yields a function that returns the acknowledged bodies. They must all be served at the end."""

        def acked():
            return self.kubectl("logs", "sender", check=False).stdout.split()

        self.create_topic("load")
        overrides = {"spec": {"nodeSelector": nodes.first(), "terminationGracePeriodSeconds": 0}}
        self.kubectl(
            "run",
            "sender",
            f"--image=gantry/cli:{managed.state['tag']}",
            f"--env=NAMESRV_ADDR={PREFIX}-namesrv:9876",
            f"--overrides={json.dumps(overrides)}",
            "--restart=Never",
            "--command",
            "--",
            "bash",
            "-c",
            SENDER,
        )
        until("the first send", acked, interval=2)
        yield acked
        before = len(acked())
        until("another send", lambda: len(acked()) > before, interval=2)
        self.expect_served("load", acked())


@contextlib.contextmanager
def site(name):
    made = Site(name)
    kubectl("create", "namespace", made.namespace)
    try:
        yield made
    except Exception:
        print(made.kubectl("get", "gantry,pods"), flush=True)
        raise
    finally:
        made.kubectl("delete", "gantry", "--all")
        kubectl("delete", "namespace", made.namespace, "--wait=false")


def side_by_side(function, arguments):
    with concurrent.futures.ThreadPoolExecutor(len(arguments)) as pool:
        list(pool.map(function, arguments))

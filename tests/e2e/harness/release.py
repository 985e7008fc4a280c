# SPDX-License-Identifier: Apache-2.0
"""One release of the chart, in a namespace of its own that enforces Pod Security `restricted`."""
import contextlib
import json
import time

from harness.shell import ROOT, CommandFailed, kubectl, kubectl_json, run, say

NAME = "mq"
NAMESPACE = "gantry-e2e"
CHART = ROOT / "charts" / "gantry"
NAMESPACE_MANIFEST = {
    "apiVersion": "v1", "kind": "Namespace",
    "metadata": {"name": NAMESPACE, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}}
SET = f"{NAME}-gantry-broker-0"
MEMBERS_SERVICE = f"{SET}.{NAMESPACE}.svc.cluster.local"
BROKERS, NAME_SERVERS = 3, 2
REMOTING, BROKER_HTTP = 10911, 5557
LEADER_LABEL = "gantry.dev/leader"
settings = []  # options of every helm command


def helm(*arguments, **options):
    return run("helm", "--namespace", NAMESPACE, *arguments, **options)


def get(*arguments):
    return kubectl_json("--namespace", NAMESPACE, "get", *arguments)


def selector(component):
    return f"app.kubernetes.io/instance={NAME},app.kubernetes.io/component={component}"


def pods(component):
    return get("pods", "-l", selector(component))["items"]


def members():
    """Names of the pods of the broker set."""
    return [f"{SET}-{i}" for i in range(BROKERS)]


def name_server():
    """What clients are given."""
    return f"{NAME}-gantry-namesrv.{NAMESPACE}.svc.cluster.local:9876"


def tag():
    return settings[1].removeprefix("image.tag=")


def node(pod):
    return json.loads(pod_http(pod, BROKER_HTTP, "/v1/node"))


def leader():
    """The name of the pod that leads, by what the members say; None: nobody does at the moment."""
    for pod in members():
        try:
            if node(pod)["brokerId"] == 0:
                return pod
        except CommandFailed:
            continue
    return None


def pod_http(pod, port, path):
    """GET of a pod's HTTP port, through the API server."""
    return kubectl("get", "--raw", f"/api/v1/namespaces/{NAMESPACE}/pods/{pod}:{port}/proxy{path}")


def condition(pod, kind):
    return next((c["status"] for c in pod["status"].get("conditions", ()) if c["type"] == kind), "missing")


def cluster_condition(kind):
    """The status of a condition of the release's GantryCluster."""
    found = get("gantryclusters")["items"]
    return condition({"status": {}, **found[0]}, kind) if found else "missing"


def ready(component, count):
    """All its pods are there, ready and meant to stay."""
    found = pods(component)
    return len(found) == count and all(
        condition(pod, "Ready") == "True" and "deletionTimestamp" not in pod["metadata"] for pod in found)


def labelled():
    """Names of the pods that the leader Service leads to."""
    return sorted(pod["metadata"]["name"] for pod in get("pods", "-l", f"{LEADER_LABEL}=true")["items"])


def wait_for_rollout(name=NAME, namespace=NAMESPACE, timeout_s=600):
    """As the notes of the chart say it, since `kubectl rollout status` does not follow pods that sidecars replace."""
    found = kubectl_json("--namespace", namespace, "get", "statefulsets", "-l", f"app.kubernetes.io/instance={name}")["items"]
    for stateful_set in found:
        name = f"statefulset/{stateful_set['metadata']['name']}"
        if stateful_set["spec"]["updateStrategy"]["type"] != "OnDelete":
            kubectl("--namespace", namespace, "rollout", "status", name, f"--timeout={timeout_s}s", timeout=timeout_s + 30)
            continue
        replicas = stateful_set["spec"]["replicas"]
        for field, value in (("observedGeneration", stateful_set["metadata"]["generation"]),
                             ("updatedReplicas", replicas), ("availableReplicas", replicas)):
            kubectl("--namespace", namespace, "wait", name, f"--timeout={timeout_s}s",
                    f"--for=jsonpath={{.status.{field}}}={value}", timeout=timeout_s + 30)


def delete_namespace(name):
    """Once no broker is left: Kubernetes looks again after half of a pod's grace period, or after five minutes."""
    kubectl("--namespace", name, "wait", "--for=delete", "pods", "-l", "app.kubernetes.io/component=broker", "--timeout=5m", check=False)
    kubectl("delete", "namespace", name, "--ignore-not-found", "--timeout=6m")


def remove():
    began = time.monotonic()
    if helm("status", NAME, check=False).returncode == 0:
        helm("uninstall", NAME, "--wait", "--timeout", "5m")
        # Shorter than a pod waits that cannot tell whether its set is ending.
        kubectl("--namespace", NAMESPACE, "wait", "--for=delete", "pods", "-l", selector("broker"), "--timeout=4m")
        say(f"helm uninstall: the brokers are gone after {time.monotonic() - began:.0f} s")
    delete_namespace(NAMESPACE)


def describe_failure():
    """What a person would look at first."""
    for command in (("get", "pods", "-o", "wide"), ("get", "events", "--sort-by=.lastTimestamp")):
        say(" ".join(command))
        print(kubectl("--namespace", NAMESPACE, *command, check=False).stdout[-6000:])
    for pod in pods("broker"):
        name = pod["metadata"]["name"]
        for container in pod["spec"]["containers"]:
            print(f"-- {name} {container['name']}")
            print(kubectl("--namespace", NAMESPACE, "logs", name, "-c", container["name"], "--tail=30", check=False).stdout)


@contextlib.contextmanager
def installed(tag, values, keep):
    values = [f"image.tag={tag}", *values]
    settings[:] = [part for value in values for part in ("--set", value)]
    remove()
    # As before an upgrade: helm leaves definitions alone that are there already.
    kubectl("apply", "--server-side", "--force-conflicts", "-k", ROOT / "operator-config")
    kubectl("apply", "-f", "-", text_in=json.dumps(NAMESPACE_MANIFEST))
    try:
        say(f"helm install {NAME} {' '.join(settings)}")
        helm("install", NAME, CHART, *settings)
        try:
            wait_for_rollout()
        except Exception:
            describe_failure()
            raise
        say("everything is ready")
        yield
    finally:
        if not keep:
            remove()

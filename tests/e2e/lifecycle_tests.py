# SPDX-License-Identifier: Apache-2.0
"""An upgrade from the latest released chart, and a broker that hangs."""
import subprocess
import tempfile
from pathlib import Path

from harness import cluster, release
from harness.load import until
from harness.shell import ROOT, kubectl, kubectl_json, run
from suite import expect, test

RELEASE = "c408a99"


@test("lifecycle.a-hung-broker-is-killed-long-before-the-grace-period-of-its-pod")
def hung():
    def restarts():
        statuses = release.get("pod", follower)["status"]["containerStatuses"]
        return next(status["restartCount"] for status in statuses if status["name"] == "broker")

    leader = until("a leader", release.leader)
    follower = next(member for member in release.members() if member != leader)
    before = restarts()
    with cluster.standing_still("gantry-broker", pod=follower):
        until("the kubelet to restart the broker", lambda: restarts() > before, seconds=240, interval=2)
    until("all pods to be ready", lambda: release.ready("broker", release.BROKERS))


@test("lifecycle.upgrade-with-the-values-of-the-released-chart")
def reuse_values():
    name = f"{release.NAMESPACE}-first"

    def gantry_in_a_pod(pod, *arguments):
        kubectl("--namespace", name, "run", pod, "--restart=Never", f"--image=gantry/cli:{release.tag()}",
                "--image-pull-policy=IfNotPresent", "--", "--namesrv", "old-gantry-namesrv:9876", *arguments)
        kubectl("--namespace", name, "wait", f"pod/{pod}", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=2m")

    kubectl("create", "namespace", name)
    try:
        with tempfile.TemporaryDirectory() as folder:
            chart = subprocess.run(["git", "-C", ROOT, "archive", RELEASE, "charts/gantry"],
                                   capture_output=True, check=True)
            subprocess.run(["tar", "-xC", folder], input=chart.stdout, check=True)
            run("helm", "--namespace", name, "install", "old", Path(folder) / "charts/gantry", "--wait", "--set",
                f"image.tag={release.tag()},namesrv.replicas=1,security.enabled=false,broker.resources.requests.cpu=20m")
        gantry_in_a_pod("create", "topic", "create", "kept", "--queues", "1")
        gantry_in_a_pod("produce", "produce", "kept", "before the upgrade")
        run("helm", "--namespace", name, "upgrade", "old", release.CHART, "--reuse-values")

        def is_rolled_out():
            status = set_status(name)
            return status.get("updatedReplicas") == status.get("readyReplicas") == 3

        until("the rollout", is_rolled_out, seconds=400, interval=2)
        received = run(ROOT / "cli" / "kubectl-gantry", "-n", name, "consume", "kept", "--from", "earliest", "--count", 1,
                       "--body", text_in="")
        expect(received.strip() == "before the upgrade", received)
    finally:
        kubectl("delete", "namespace", name, "--timeout=6m")


def set_status(namespace):
    found = kubectl_json("--namespace", namespace, "get", "statefulset", "old-gantry-broker-0")
    return found["status"] if found["status"]["observedGeneration"] == found["metadata"]["generation"] else {}

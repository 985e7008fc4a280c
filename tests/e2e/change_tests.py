# SPDX-License-Identifier: Apache-2.0
"""A release of an earlier commit is adopted, and then changed under load by editing its GantryCluster alone."""

import json
import time

from libraries import yaml
from harness import client_image, cluster, managed, nodes, release
from harness.load import JAVA, PAUSE_MS, Client, until, wait_until_received
from harness.managed import PREFIX, gantry, here, under_load, wait_for
from harness.shell import ROOT, kubectl, run, say
from page import example
from suite import expect, test

EARLIER = "c408a99"
VALUES = managed.merged(managed.QUICK, {"security": {"enabled": False}, "broker": {"nodeSelector": nodes.POOL}})
mq = managed.Cluster(PREFIX)


def build_earlier():
    """Before the nodes start, which copy the first node's images."""
    managed.state["earlier chart"] = run(ROOT / "tools/dev/earlier-images.sh", EARLIER, timeout=3600).strip()
    for image in set(cluster.IMAGES) - {"cluster-operator"}:
        cluster.load(f"gantry/{image}:{EARLIER}")


def leader_of(broker_set):
    sets = mq.status()["brokerSets"]
    return next((m for s in sets if s["name"] == broker_set for m in s.get("placement", []) if m.get("leader")), {})


def leader_node():
    return release.get("pod", until("a leader", release.leader))["spec"]["nodeName"]


def wait_for_members(count):
    until(f"{count} voters", lambda: mq.status()["members"] == f"{count}/{count}", 240, mq.status, interval=1)


def is_finalized():
    return all(each.get("featureLevel", 0) == each.get("supportedFeatureLevel") for each in mq.status()["brokerSets"])


@test("change.adoption-of-an-earlier-release")
def adoption():
    managed.clear_namespace()
    values = json.dumps({**VALUES, "image": {"tag": EARLIER}})
    release.helm("install", release.NAME, managed.state["earlier chart"], "-f", "-", text_in=values)
    release.wait_for_rollout()
    managed.apply("GantryTopic", "orders", {"cluster": PREFIX})
    wait_for("gantrytopic/orders", "Ready", "AsSpecified")
    with under_load():
        mq.edit({"broker": {"replicas": 3}})
        mq.wait("Refused", "set spec.adoptRelease to mq")
        mq.edit(yaml.safe_load(example("docs/operations/managed-clusters.md", "adoptRelease:"))["spec"])
        mq.wait("Refused", "spec.broker.nodeSelector.pool")
        mq.change(managed.merged(VALUES, {"upgrade": {"finalize": managed.state["tag"]}}))
        until("the newest feature level", is_finalized, 240, mq.status, interval=2)
    images = {c["image"].rpartition(":")[2] for pod in release.pods("broker") for c in pod["spec"]["containers"]}
    expect(images == {managed.state["tag"]}, images)
    expect(not release.get(mq.resource)["metadata"].get("ownerReferences"), "the resource would be deleted with its release")
    here("patch", "gantrytopic/orders", "--type=merge", "-p", '{"spec": {"queues": 12}}')
    wait_for("gantrytopic/orders", "Ready", "AsSpecified")


@test("change.version-and-volume-size-with-the-operator-killed")
def killed():
    kubectl("patch", "storageclass/standard", "-p", '{"allowVolumeExpansion": true}')
    tag = cluster.next_tag(managed.state["tag"])
    try:
        with under_load():
            mq.edit({"image": {"tag": tag}, "broker": {"persistence": {"size": "30Gi"}, "config": {"fileReservedTime": 48}}})
            until("Helm to run", lambda: release.get("secrets", "-l", "owner=helm,status=pending-upgrade")["items"])
            run("pkill", "-KILL", "-x", "gantry-cluster-")
            mq.wait()
    finally:
        kubectl("patch", "storageclass/standard", "-p", '{"allowVolumeExpansion": false}')
    expect(any("pending-upgrade" in text for text in managed.events(PREFIX, "Resumed")), "no release was recovered")
    expect(all(pod["spec"]["containers"][0]["image"].endswith(f":{tag}") for pod in release.pods("broker")), "an old image")
    sizes = {claim["spec"]["resources"]["requests"]["storage"] for claim in release.get("pvc")["items"]}
    expect(sizes == {"30Gi"}, sizes)
    expect('fileReservedTime: "48"' in release.get("configmap", release.SET)["data"]["broker.yaml"], "the old configuration")


@test("change.replicas")
def replicas():
    with under_load():
        for count in (5, 3):
            mq.change({"broker": {"replicas": count}})
            wait_for_members(count)


@test("change.sets-are-added-spread-and-drained")
def sets():
    with under_load():
        mq.change({"broker": {"sets": 2}})
        until("both leaders", lambda: leader_of("broker-0") and leader_of("broker-1"), interval=1)
        crowded = leader_of("broker-0")["node"]
        (beside,) = [pod["metadata"]["name"] for pod in managed.broker_pods("broker-1") if pod["spec"]["nodeName"] == crowded]
        address = f"{beside}.{PREFIX}-broker-1.{release.NAMESPACE}.svc.cluster.local:10912"

        def crowd():  # the transfer is refused while the member catches up, or if it leads already
            done = gantry("cluster", "transfer", "--broker", "broker-1", "--to", address, check=False)
            return done.returncode == 0 or leader_of("broker-1").get("node") == crowded or managed.events(PREFIX, "LeaderMoved")

        until("both leaders on one node", crowd, detail=mq.status, interval=1)
        until("a leader to move", lambda: managed.events(PREFIX, "LeaderMoved"), detail=mq.status, interval=1)
        until("leaders on two nodes", lambda: leader_of("broker-0")["node"] != leader_of("broker-1")["node"], interval=1)
        until("the status of the new leaders", lambda: mq.status()["members"] == "6/6", detail=mq.status, interval=1)
        gantry("topic", "create", "leaving", "--broker", "broker-1")
        gantry("produce", "leaving", text_in="one\ntwo\n")

        mq.edit({"broker": {"sets": 1}})
        mq.wait("Draining")
        wait_for(mq.resource, "ScaleInBlocked", "MessagesLeft", "leaving")
        expect(
            sorted(gantry("consume", "leaving", "--group", "last", "--from", "earliest", "--body", "--count", 2).split())
            == ["one", "two"],
            "lost",
        )
        mq.wait()
    expect("broker-1" not in here("get", "statefulsets,services,configmaps", "-o", "name"), "objects of the set remain")
    wait_for(mq.resource, "SetRemovedUndrained", "AllSetsPresent")


@test("change.a-node-is-drained")
def drain():
    node = leader_node()
    with under_load() as client:
        try:
            kubectl("drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=5m")
            client.wait_for_more(20)
        finally:
            kubectl("uncordon", node)
        release.wait_for_rollout()


@test("change.the-leaders-node-is-lost-and-replaced")
def node_lost():
    mq.change({"sidecar": {"freeLostVolumes": True}})
    gantry("topic", "create", "steady", "--queues", 4)
    time.sleep(25)  # a member that has just restarted does not wake consumers after a failover
    with under_load():
        java = Client("Java client", JAVA, "steady", PAUSE_MS)
        try:
            java.wait_for_more(200)
            node, began = leader_node(), time.monotonic()
            nodes.power_off(node)
            java.wait_for_more(200)
            wait_until_received(dict(java.acked), [java])
            say(f"    Java client after the power loss: {java.gap_text(began)}")
        finally:
            java.end()
        kubectl("delete", "node", node)
        for pod in release.get("pods", "--field-selector", f"spec.nodeName={node}")["items"]:  # as Kubernetes does after a minute
            here("delete", "pod", pod["metadata"]["name"], "--force", "--grace-period=0", "--wait=false")
        wait_for(mq.resource, "Progressing", "MembersChange", "add a node")
        expect(len({pod["spec"].get("nodeName") for pod in managed.broker_pods()}) == 3, "the repair put two voters on one node")
        nodes.start(next(f"node-{n}" for n in range(1, nodes.MOST + 1) if f"node-{n}" not in [*nodes.names(), node]))
        wait_for_members(3)
        mq.wait()
    expect(len({pod["spec"]["nodeName"] for pod in managed.broker_pods()}) == 3, "two voters share a node")


@test("change.security-and-external-access")
def security():
    user = {"username": "admin", "password": "the-administrators-password"}
    keys = {
        **user,
        "members-username": "members",
        "members-password": "the-members-password",
        "http-token": "the-token-of-this-test",
    }
    here("create", "secret", "generic", f"{PREFIX}-access", *(f"--from-literal={key}={value}" for key, value in keys.items()))
    with under_load(managed.as_user(user)):
        mq.edit({"security": {"enabled": True}, "external": {"enabled": True}})
        mq.wait("RollingOut", "security is at the step Offered, on the way to Enforced")
        mq.wait(seconds=600)
    wait_for(mq.resource, "AnonymousAccess", "SecurityEnforced")
    port = release.get("service", f"{PREFIX}-namesrv-external")["spec"]["ports"][0]["nodePort"]
    host = release.get("pod", client_image.POD)["status"]["hostIP"]
    variables = managed.as_user(user)
    command = [*variables, ROOT / "build/release/bin/gantry", "--namesrv", f"{host}:{port}", "produce", "orders"]
    until("a send from outside", lambda: run(*command, text_in="outside\n", check=False).returncode == 0, interval=1)

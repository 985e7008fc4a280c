# SPDX-License-Identifier: Apache-2.0
"""charts/gantry without the cluster operator: applied as rendered manifests, with Helm 4, and badly placed."""

import json

from declared_tests import make_topic
from harness import managed, nodes, release
from harness.load import until
from harness.managed import PREFIX, gantry, here, under_load, wait_for
from harness.shell import kubectl, run
from suite import expect, test

REPORT = f"gantrycluster/{PREFIX}"
SMALL = {"broker": {"replicas": 1}, "namesrv": {"replicas": 1}, "security": {"enabled": False}}


def values(*parts):
    return json.dumps(managed.merged({"image": {"tag": managed.state["tag"]}}, managed.QUICK, *parts))


def apply(*parts):
    manifests = release.helm("template", release.NAME, release.CHART, "-f", "-", text_in=values(*parts))
    here("apply", "-f", "-", text_in=manifests)


@test("rendered.default-values-require-users")
def secure_by_default():
    managed.clear_namespace()
    apply({"broker": {"replicas": 1}, "namesrv": {"replicas": 1}})
    release.wait_for_rollout()
    wait_for(REPORT, "AnonymousAccess", "SecurityEnforced")
    gantry("topic", "create", "secret")
    gantry("produce", "secret", text_in="kept\n")
    for command in (("consume", "secret", "--from", "earliest"), ("topic", "delete", "secret", "--yes")):
        done = here("exec", f"deployment/{PREFIX}-operator", "-c", "console", "--", "gantry", *command, check=False)
        expect(done.returncode != 0 and "GTY-106" in done.stderr, f"without credentials: {done}")
    expect(managed.bodies("secret") == ["kept"], "the message is gone")


@test("rendered.security-in-one-step-keeps-the-routes")
def one_step():
    managed.clear_namespace()
    apply({"security": {"enabled": False}})
    release.wait_for_rollout()
    wait_for(REPORT, "AnonymousAccess", "SecurityNotEnforced")
    with under_load() as client:
        apply()
        here("rollout", "status", f"statefulset/{PREFIX}-namesrv", "--timeout=3m")
        wait_for(REPORT, "Progressing", "SecurityStepSkipped", "security.enforce=false")
        refusal = make_topic("found")
        expect(not refusal, f"a new client finds no broker: {refusal}")
        expect(not client.refusals, client.refusals[:3])
        apply({"security": {"enabled": True, "enforce": False}})
        release.wait_for_rollout(timeout_s=300)
    expect(
        all("access" in [v["name"] for v in pod["spec"]["volumes"]] for pod in managed.broker_pods()), "the rollout is incomplete"
    )


@test("rendered.a-removed-set-is-reported")
def removed_set():
    managed.clear_namespace()
    apply(SMALL, {"broker": {"sets": 2}})
    release.wait_for_rollout()
    wait_for(REPORT, "Ready", "BrokersServe")
    gantry("topic", "create", "unread", "--broker", "broker-1")
    gantry("produce", "unread", text_in="left\n")
    apply(SMALL)
    here("delete", f"statefulset/{PREFIX}-broker-1")  # as pruning does
    wait_for(REPORT, "SetRemovedUndrained", "SetRemovedUndrained", "raise broker.sets")
    expect(any("broker-1" in text for text in managed.events(PREFIX, "SetRemovedUndrained")), "no Event")
    apply(SMALL, {"broker": {"sets": 2}})
    release.wait_for_rollout()
    wait_for(REPORT, "SetRemovedUndrained", "AllSetsPresent")
    expect(managed.bodies("unread") == ["left"], "the message has not come back")


def upgrade_after_scale(helm):
    managed.clear_namespace()
    command = [helm, "--namespace", release.NAMESPACE, "upgrade", "--install", release.NAME, release.CHART, "-f", "-"]
    run(*command, text_in=values(SMALL))
    release.wait_for_rollout()
    here("scale", f"statefulset/{release.SET}", "--replicas=3")
    here("scale", f"statefulset/{PREFIX}-namesrv", "--replicas=2")
    release.wait_for_rollout()
    run(*command, text_in=values(SMALL, {"broker": {"replicas": 5}}))
    release.wait_for_rollout()
    replicas = [release.get("statefulset", name)["spec"]["replicas"] for name in (release.SET, f"{PREFIX}-namesrv")]
    expect(replicas == [5, 1], replicas)


@test("helm3.upgrade-after-kubectl-scale")
def helm3():
    upgrade_after_scale("helm3")


@test("helm4.upgrade-after-kubectl-scale")
def helm4():
    upgrade_after_scale("helm")


@test("placement.a-majority-on-one-node-is-a-risk")
def colocated():
    managed.clear_namespace()
    own = {"security": {"enabled": False}, "broker": {"nodeSelector": nodes.POOL}, "operator": {"readNodes": True}}
    crowded, *others = nodes.names()
    kubectl("cordon", *others)
    try:
        release.helm("install", release.NAME, release.CHART, "-f", "-", text_in=values(own))
        release.wait_for_rollout()
    finally:
        kubectl("uncordon", *others)
    wait_for(REPORT, "QuorumAtRisk", "MajorityColocated", f"node {crowded} fails, which has 3 of its 3 voters")
    (operator,) = release.pods("operator")
    metrics = release.pod_http(operator["metadata"]["name"], 5560, "/metrics").splitlines()
    expect(any(line.startswith("gantry_operator_majority_colocated") and line.endswith(" 1") for line in metrics), "no metric")
    updated = release.get(REPORT)["status"]["updated"]
    until("the status to be updated", lambda: release.get(REPORT)["status"]["updated"] > updated, interval=1)
    expect("UPDATED" in here("get", "gantry"), "kubectl shows no age")

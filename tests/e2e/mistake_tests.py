# SPDX-License-Identifier: Apache-2.0
"""After an ordinary mistake, the operator deletes nothing of others, names the cause, and recovers once the spec is right."""

import contextlib
import json
import time

from libraries import yaml

from harness import cluster, managed, release
from harness.load import until
from harness.shell import kubectl, run, say
from harness.site import PREFIX, SECURED, SINGLE, TOO_LARGE, side_by_side, site, values
from page import example
from suite import expect, test

DELETE, DRY_RUN = {"deletionPolicy": "Delete"}, {"gantry.dev/dry-run": "true"}
PENDING = ("--field-selector", "status.phase=Pending")


def lua(value):
    if isinstance(value, dict):
        return "{" + ",".join(f"[ {lua(key)} ]={lua(item)}" for key, item in value.items()) + "}"
    if isinstance(value, list):
        return "{" + ",".join(map(lua, value)) + "}"
    return f"[==[{value}]==]"


def expect_argo_health(mq, wanted):
    run("bash", "-c", ". tools/dev/common.sh; install_packages lua5.1")
    (script,) = yaml.safe_load(example("docs/operations/managed-clusters.md", "resource.customizations")).values()
    health = run("lua5.1", "-", text_in=f"obj = {lua(mq.get('gantry/mq'))}\nprint((function()\n{script}\nend)().status)").strip()
    expect(health == wanted, f"Argo CD would show {health}")


@test("mistake.resources-touch-only-what-they-own")
def ownership():
    with site("owners") as mq, site("shop") as shop, site("audit") as audit:
        mq.settle(SINGLE, SECURED, {"allowedNamespaces": [shop.namespace, audit.namespace]})
        mq.create_topic("legacy", "--queues", 16)
        mq.create_topic("trial")
        mq.gantry("user", "create", "ops")
        there = {"cluster": f"{mq.namespace}/mq"}
        for where, kind, name, spec, annotations, reason in (
            (mq, "GantryTopic", "legacy", DELETE, {}, "Refused"),
            (mq, "GantryTopic", "trial", DELETE, DRY_RUN, "DryRun"),
            (mq, "GantryUser", "ops", {}, DRY_RUN, "DryRun"),
            (shop, "GantryTopic", "events", there, {}, "AsSpecified"),
            (audit, "GantryTopic", "events", there | DELETE, {}, "NameTaken"),
            (shop, "GantryUser", "app", there, {}, "AsSpecified"),
        ):
            where.put(kind, name, spec, annotations)
            where.wait(reason, kind="Ready", resource=f"{kind}/{name}")
            where.kubectl("delete", kind, name)
        audit.put("GantryUser", "app", there)
        refusal = audit.wait("NameTaken", kind="Stalled", resource="gantryuser/app")["message"]
        run("sh", "-c", refusal.split("run: ")[1].split(" [GTY")[0])
        audit.wait(kind="Ready", resource="gantryuser/app")

        mq.put("GantryUser", "billing", {})
        mq.wait(kind="Ready", resource="gantryuser/billing")
        mq.put("GantryCluster", "copy", values(SINGLE, SECURED))
        mq.wait(resource="gantry/copy")
        mq.put("GantryUser", "billing", {"rules": [{"resource": "Topic:a", "actions": ["Pub"]}]})
        mq.wait(kind="Ready", resource="gantryuser/billing")
        mq.kubectl("delete", "gantryuser/billing")
        until("the user to go", lambda: "billing" not in mq.gantry("user", "list"), interval=2)
        left = set((mq.gantry("topic", "list") + mq.gantry("user", "list")).split())
        expect({"legacy", "trial", "ops", "events"} <= left, left)


def lose_the_quorum(mq):
    until("a pod that cannot be scheduled", lambda: mq.brokers(*PENDING), interval=2)
    follower = next(
        pod
        for pod in mq.brokers()
        if pod["status"]["phase"] == "Running" and "gantry.dev/leader" not in pod["metadata"]["labels"]
    )
    mq.kubectl("delete", "pod", follower["metadata"]["name"], "--force", "--grace-period=0", "--wait=false")
    until("a second one", lambda: len(mq.brokers(*PENDING)) == 2, interval=2)


@test("mistake.a-corrected-spec-replaces-pods-that-cannot-start")
def stuck_pods():
    with site("stuck") as mq:
        mq.declare(TOO_LARGE)
        mq.wait("PodCannotStart", "Insufficient memory", kind="Stalled")
        mq.declare({"broker": {"config": {"tlsServerCertPath": "/absent.crt", "tlsServerKeyPath": "/absent.key"}}})
        mq.wait("PodCannotStart", "/absent.", kind="Stalled")
        mq.settle()
        claims = [claim["metadata"]["uid"] for claim in mq.get("pvc")]
        with mq.under_load():
            mq.declare(TOO_LARGE)
            lose_the_quorum(mq)
            mq.wait("NoLeader", kind="Degraded")
            mq.settle()
        expect([claim["metadata"]["uid"] for claim in mq.get("pvc")] == claims, "a volume was replaced")


@test("mistake.helm-upgrade-replaces-them-too")
def plain_chart():
    def correct(has_operator):
        with site(f"plain-{int(has_operator)}") as mq:
            own = {"image": {"tag": managed.state["tag"]}, "operator": {"enabled": has_operator}, "console": {"enabled": False}}
            mq.helm("install", "mq", release.CHART, "-f", "-", text_in=json.dumps(values(own, TOO_LARGE)))
            until("three pods", lambda: len(mq.brokers(*PENDING)) == 3, interval=2)
            mq.helm("upgrade", "mq", release.CHART, "-f", "-", text_in=json.dumps(values(own)))
            mq.kubectl("wait", f"statefulset/{PREFIX}-broker-0", "--for=jsonpath={.status.readyReplicas}=3", "--timeout=5m")

    side_by_side(correct, (True, False))


@test("mistake.a-failed-change-leaves-nothing")
def failed_change():
    with site("open") as mq:
        mq.settle(SINGLE)
        mq.kubectl("create", "quota", "lb", "--hard=services.loadbalancers=1")
        mq.declare(SINGLE, {"external": {"enabled": True, "type": "LoadBalancer"}, "commonLabels": {"left": "over"}})
        mq.wait("Failed", "exceeded quota", kind="Stalled")
        expect_argo_health(mq, "Degraded")
        expect("LoadBalancer" in mq.kubectl("get", "services"), "the change has not begun")
        mq.settle(SINGLE)
        mq.expect_only_the_charts_objects()
        expect_argo_health(mq, "Healthy")
        expect(not mq.get("services,configmaps,serviceaccounts,roles", "-l", "left"), "fields of the failed change remain")


@test("mistake.a-pruned-cluster-returns-with-its-sets-and-version")
def pruned():
    bodies, tag = [str(n) for n in range(80)], cluster.next_tag(managed.state["tag"])
    with site("pruned") as mq:
        mq.settle(SINGLE, {"broker": {"sets": 2}, "image": {"tag": tag}})
        mq.create_topic("left", "--broker", "broker-1")
        mq.gantry("produce", "left", text_in="\n".join(bodies))
        mq.declare(SINGLE)
        mq.wait("Draining")
        mq.prune()
        mq.declare(SINGLE)
        mq.wait("Draining")
        mq.expect_served("left", bodies)
        expect(all(pod["spec"]["containers"][0]["image"].endswith(tag) for pod in mq.brokers()), "another version")

        before = mq.uids()
        mq.kubectl("annotate", "gantry/mq", "gantry.dev/paused=true")
        mq.prune()
        mq.declare(SINGLE)
        mq.wait("Draining")
        expect(mq.uids() == before, "the paused cluster was uninstalled")


@test("mistake.a-wrong-spec-is-refused-or-ordered")
def wrong_specs():
    alone = managed.merged(SINGLE, {"broker": {"memberSecret": {"enabled": False}}})
    with site("wrong") as mq:
        mq.settle(alone)
        before = mq.uids()
        for change, words in (
            ({"broker": {"config": {"aclEnable": True}}}, "spec.broker.config: "),
            ({"namesrv": {"config": {"tlsServerMode": "enforcing"}}}, "spec.namesrv.config: "),
            ({"broker": {"clusterName": "shop"}}, "spec.broker.clusterName cannot change"),
            ({"broker": {"config": {"mappedFileSizeCommitLog": "32MiB"}}}, "mappedFileSizeCommitLog cannot change"),
        ):
            mq.declare(alone, change)
            mq.wait("Refused", words, kind="Stalled")
        expect(mq.uids() == before, "a pod has changed")
        with mq.under_load():
            mq.settle({"namesrv": {"replicas": 2}})
        for change, words in (({"enabled": False}, "cannot be switched off"), ({"existingSecret": "other"}, "the same secret")):
            mq.declare({"broker": {"memberSecret": change}})
            mq.wait("Refused", words)


@test("mistake.mistyped-names-can-be-corrected")
def typos():
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    with site("typos") as mq:
        mq.settle(SINGLE, SECURED, {"backup": {"volume": {"claim": "typo"}}})
        mq.put("GantryBackup", "first", {})
        mq.wait("Running", "typo", kind="Ready", resource="gantrybackup/first")
        for spec, reason in (({}, "AsSpecified"), ({"cluster": "typo"}, "NoSuchCluster"), ({"cluster": "mq"}, "AsSpecified")):
            mq.put("GantryUser", "app", spec)
            mq.wait(reason, kind="Ready", resource="gantryuser/app")
        moved = mq.kubectl("patch", "gantryuser/app", "--type=merge", "-p", '{"spec": {"cluster": "other"}}', check=False)
        expect("cannot move" in moved.stderr, moved)
        mq.declare(SINGLE, SECURED, {"security": {"tls": {"serverName": "mq.example.com"}}})
        mq.wait("Refused", "spec.security.tls.serverName")
        volume = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"}, "spec": claim}
        mq.kubectl("apply", "-f", "-", text_in=json.dumps(volume))
        mq.settle(SINGLE, SECURED, {"backup": {"volume": {"claim": "backups"}}})
        mq.put("GantryBackup", "second", {})
        mq.wait("Completed", kind="Ready", resource="gantrybackup/second")


@test("mistake.blocked-hooks-hold-up-no-other-cluster")
def blocked_hooks():
    with contextlib.ExitStack() as stack:
        mq, quota, *others = (stack.enter_context(site(name)) for name in ("served", "quota", "a", "b", "c", "d"))
        mq.settle(SINGLE, SECURED)
        quota.kubectl("create", "quota", "q", "--hard=limits.cpu=8")
        began = time.monotonic()
        quota.declare(SINGLE)
        quota.wait("HookBlocked", "limits.cpu")
        say(f"    from the resource to the cause: {time.monotonic() - began:.0f} s")
        for other in others:
            other.declare({"image": {"tag": "absent", "pullPolicy": "Never"}})
        for other in others:
            other.wait("HookBlocked", "gantry/broker:absent", kind="Stalled")
        began = time.monotonic()
        mq.settle(SINGLE, SECURED, {"commonLabels": {"team": "shop"}})
        say(f"    an edit that restarts no pod: {time.monotonic() - began:.0f} s")
        expect(all(other.condition()["reason"] == "HookBlocked" for other in others), "the others no longer wait")
        quota.kubectl("delete", "quota", "q")
        quota.wait()


@test("mistake.an-edit-without-the-operator-is-pending")
def no_operator():
    scale = ("--namespace", managed.OPERATOR, "scale", f"deployment/{managed.OPERATOR}")
    with site("absent") as mq:
        mq.settle(SINGLE)
        pod = managed.operator_pod()
        kubectl(*scale, "--replicas=0")
        try:
            kubectl("--namespace", managed.OPERATOR, "wait", "--for=delete", f"pod/{pod}", "--timeout=2m")
            mq.declare(SINGLE, {"platformAssignsIds": True, "podSecurityContext": {"supplementalGroups": [10001]}})
            mq.wait("Pending")
        finally:
            kubectl(*scale, "--replicas=1")
        mq.wait()
        context = mq.brokers()[0]["spec"]["securityContext"]
        expect(not {"runAsUser", "runAsGroup", "fsGroup"} & set(context), context)


@test("mistake.the-quick-start-works-as-written")
def quick_start():
    commands = example("docs/start/kubernetes.md", "charts/gantry-operator").splitlines()[2:]
    notes = run("helm", "--namespace", managed.OPERATOR, "get", "notes", managed.OPERATOR)
    expect(all(command in notes for command in commands), notes)
    try:
        run("sh", "-ec", "\n".join(commands).replace(" mq", " gantry-site-start"), timeout=1000)
    finally:
        kubectl("delete", "namespace", "gantry-site-start", "--wait=false")

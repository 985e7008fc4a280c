# SPDX-License-Identifier: Apache-2.0
"""Topics and consumer groups as resources."""
import base64
import json
import re
import tempfile
import time
from pathlib import Path

from libraries import yaml
from fault_tests import namespaced, scene
from harness import client_image, cluster, release
from harness.load import delete_pods, until
from harness.shell import ROOT, CommandFailed, kubectl, run, say
from page import example
from suite import expect, test

SAMPLES = ROOT / "operator-config" / "samples"
CLUSTER = f"{release.NAME}-gantry"
OPERATOR = release.selector("operator")


def at_brokers(*arguments):
    """What the leader has, asked of it and not of the operator."""
    return json.loads(client_image.execute("python3", "/clients/python/at_brokers.py", release.name_server(), *arguments))


def apply(kind, name, spec, **metadata):
    manifest = {"apiVersion": "gantry.dev/v1alpha1", "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}
    return kubectl("--namespace", release.NAMESPACE, "apply", "-f", "-", text_in=json.dumps(manifest))


def refusal(kind, name, spec):
    try:
        apply(kind, name, spec)
    except CommandFailed as error:
        return str(error)
    raise CommandFailed(f"{kind} {name} was accepted: {spec}")


def ready(kind, name):
    """Its condition Ready, or nothing."""
    conditions = release.get(kind, name).get("status", {}).get("conditions", ())
    return next((c for c in conditions if c["type"] == "Ready"), None)


def wait_for_reason(kind, name, reason):
    return until(f"{kind} {name} to say {reason}", lambda: (c := ready(kind, name)) and c["reason"] == reason and c,
                 detail=lambda: ready(kind, name))


@test("operator.samples-work")
def samples():
    began = time.monotonic()
    namespaced("apply", "-f", SAMPLES)
    namespaced("wait", "--for=condition=Ready", "--timeout=60s", "gantrytopic/orders", "gantrytopic/payments",
               "gantryconsumergroup/billing")
    say(f"all samples are there after {time.monotonic() - began:.1f} s")
    orders, payments, billing = at_brokers("topic", "orders"), at_brokers("topic", "Payments_v2"), at_brokers("group", "billing")
    expect(orders["writeQueueNums"] == 16, orders)
    expect(payments["attributes"] == {"message.type": "FIFO", "reserve.time": "24"}, payments)
    expect(billing["retryMaxTimes"] == 5, billing)


@test("operator.shows-the-cluster")
def shown():
    def is_shown():  # the status may still show the members of the previous test
        condition, status = ready("gantrycluster", CLUSTER), release.get("gantrycluster", CLUSTER).get("status", {})
        return condition and condition["status"] == "True" and (status.get("ready"), status.get("members")) == ("1/1", "3/3")
    until("the cluster to be ready with three members", is_shown, detail=lambda: release.get("gantrycluster", CLUSTER))
    expect(release.cluster_condition("AnonymousAccess") == "True", "this release has no security, and must say so")
    say(namespaced("get", "gantry").strip().replace("\n", "\n    "))


@test("operator.the-resource-wins-over-changes-by-hand")
def drift():
    at_brokers("permission", "orders", "2")
    seen = until("the change to be shown", lambda: release.get("gantrytopic", "orders")["status"].get("lastDrift"))
    expect("permission w instead of rw" in seen["message"], seen)
    expect(at_brokers("topic", "orders")["perm"] == 6, "it was not brought back")


def wait_for_one_operator():
    """A pod that is deleted by force is gone at once, but its process runs on, and may do so before the next one starts."""
    until("the new operator to be ready", lambda: release.ready("operator", 1))
    until("operators that were killed to be gone", lambda: len(cluster.processes("gantry-operator")) < 2)


@test("operator.sets-quotas-and-places-topics")
def quotas_and_placement():
    def limits():
        listed = namespaced("exec", f"deployment/{CLUSTER}-operator", "-c", "console", "--", "gantry", "--json", "quota", "list")
        return {(quota["kind"], quota["name"]): quota["limits"] for quota in json.loads(listed)["quotas"]}

    (broker_set,) = release.get("gantrytopic", "orders")["status"]["brokerSets"]
    placed = yaml.safe_load(example("docs/operations/deduplication.md", "kind: GantryTopic", {"broker-0": broker_set}))
    once = {**placed["spec"], "deletionPolicy": "Delete"}
    apply("GantryTopic", "once", {**once, **yaml.safe_load(example("docs/operations/quotas.md", "quota: {sendRate"))["spec"]})
    apply("GantryConsumerGroup", "slow", {"quota": {"receiveBytes": 2**33}, "deletionPolicy": "Delete"})
    wanted = {("topic", "once"): {"sendRate": 100, "receiveBytes": 10 << 20}, ("group", "slow"): {"receiveBytes": 2**33}}
    until("both quotas", lambda: limits() == wanted, detail=limits)
    expect(at_brokers("topic", "once")["attributes"]["dedup"] == "true", "the topic has no deduplication")
    expect("greater than or equal to 1" in refusal("GantryTopic", "zero", {"quota": {"sendRate": 0}}), "a limit of 0")
    expect("only one of" in refusal("GantryTopic", "plain", {"brokerSet": broker_set, "sets": 1}), "two kinds of placement")
    apply("GantryTopic", "once", {**once, "quota": {}})
    apply("GantryConsumerGroup", "slow", {"quota": {}, "deletionPolicy": "Delete"})
    until("no quotas", lambda: not limits(), detail=limits)
    namespaced("delete", "gantrytopic/once", "gantryconsumergroup/slow")


@test("operator.goes-on-after-it-was-killed")
def killed():
    for round_number in range(3):
        name = f"killed-{round_number}"
        apply("GantryTopic", name, {"queues": 2})
        delete_pods("-l", OPERATOR, options=["--force", "--grace-period=0"])
        wait_for_reason("gantrytopic", name, "AsSpecified")
        expect(at_brokers("topic", name)["writeQueueNums"] == 2, name)


@test("operator.goes-on-when-the-api-server-has-lost-its-history")
def history():
    scene.end()  # its clients report through the API server
    wait_for_one_operator()  # one that starts later has no history
    apply("GantryTopic", "earlier", {"queues": 2})
    wait_for_reason("gantrytopic", "earlier", "AsSpecified")
    with cluster.standing_still("gantry-operator"):  # no longer than necessary, or the kubelet restarts it
        coming = cluster.restart_api_server_without_history()
        # The new one does not know the kind for a moment, and who asks it then has no history to ask for.
        until("the API server to know topics", lambda: kubectl("--namespace", release.NAMESPACE, "get", "gantrytopics", check=False).returncode == 0)
    expect(coming.wait(600) == 0, "the cluster does not come up again")
    apply("GantryTopic", "later", {"queues": 2})
    wait_for_reason("gantrytopic", "later", "AsSpecified")
    expect(at_brokers("topic", "later")["writeQueueNums"] == 2, "later")
    said = namespaced("logs", "-l", OPERATOR, "--tail=-1")
    expect(re.search("no longer has resource version .* all gantrytopics are listed again", said), f"nobody asked for the history: {said}")


@test("operator.refuses-what-cannot-be")
def refused():
    for kind, name, spec, words in (
            ("GantryTopic", "a.b", {}, "name the topic in spec.topic"),
            ("GantryTopic", "bad", {"topic": "a b"}, "spec.topic"),
            ("GantryTopic", "bad", {"topic": "%RETRY%g"}, "belong to their consumer groups"),
            ("GantryTopic", "bad", {"queues": 0}, "spec.queues"),
            ("GantryTopic", "bad", {"queue": 1}, "unknown field"),
            ("GantryTopic", "bad", {"attributes": {"message.type": "FIFO"}}, "set spec.type instead"),
            ("GantryTopic", "orders", {"queues": 8}, "queues cannot be decreased"),
            ("GantryTopic", "orders", {"queues": 16, "topic": "other"}, "cannot be renamed"),
            ("GantryConsumerGroup", "bad", {"maxRetries": -1}, "spec.maxRetries")):
        said = refusal(kind, name, spec)
        expect(words in said, f"{kind} {name} {spec}: {words!r} is not in {said}")
    apply("GantryTopic", "orders-again", {"topic": "orders"})
    taken = wait_for_reason("gantrytopic", "orders-again", "NameTaken")
    expect("GantryTopic orders" in taken["message"], taken)
    apply("GantryTopic", "odd", {"attributes": {"no.such": "attribute"}})
    expect("no.such" in wait_for_reason("gantrytopic", "odd", "BrokerRefuses")["message"], "the broker's words are missing")
    namespaced("delete", "gantrytopic", "orders-again", "odd")


@test("operator.kubectl-gantry")
def plugin():
    def gantry(*arguments):
        return run(ROOT / "cli" / "kubectl-gantry", "--namespace", release.NAMESPACE, *arguments, text_in="")
    expect("Payments_v2" in gantry("topic", "list"), "the topic is not listed")
    status = gantry("status")
    for part in (CLUSTER, f"{release.SET}-2", "broker-0"):
        expect(part in status, f"{part} is not in {status}")
    secrets = [value for secret in release.get("secrets")["items"] for value in secret.get("data", {}).values()]
    with tempfile.TemporaryDirectory() as folder:
        gantry("report", f"{folder}/report.tar.gz")
        run("tar", "-C", folder, "-xzf", f"{folder}/report.tar.gz")
        files = {path.name: path.read_text(errors="replace") for path in Path(folder).iterdir() if path.suffix != ".gz"}
    for part in ("objects.yaml", f"{release.SET}-0-broker.log", f"{release.SET}-0-members.json", "events.txt"):
        expect(files.get(part), f"{part} is missing: {sorted(files)}")
    for value in secrets:
        for text in (value, base64.b64decode(value).decode(errors="replace")):
            found = [name for name, content in files.items() if len(text) > 8 and text in content]
            expect(not found, f"a Secret stands in {found}")


@test("operator.deletes-only-what-it-was-asked-to")
def deletion():
    namespaced("delete", "gantrytopic", "payments", "orders")
    until("the topic to be deleted with its resource", lambda: at_brokers("topic", "Payments_v2") is None)
    expect(at_brokers("topic", "orders")["writeQueueNums"] == 16, "the topic has gone with its resource")

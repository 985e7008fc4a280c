# SPDX-License-Identifier: Apache-2.0
"""The short cluster test of .ci/run: the chart with its default values, a failover and an upgrade."""
from harness import cluster, release
from harness.load import delete_pods, until
from harness.shell import ROOT, run
from suite import expect, test

TOPIC = "smoke"
acknowledged = []


def gantry(*arguments):
    return run(ROOT / "cli" / "kubectl-gantry", "-n", release.NAMESPACE, *arguments, text_in="")


def wait_until_healthy():
    release.wait_for_rollout()
    until("all pods to be ready",
          lambda: release.ready("broker", release.BROKERS) and release.ready("namesrv", release.NAME_SERVERS))
    until("the leader alone to have the label", lambda: (leader := release.leader()) and release.labelled() == [leader])
    for member in release.members():
        until(f"{member} to be registered at every NameServer",
              lambda member=member: all(server["registered"] for server in release.node(member)["nameServers"]))


def send_and_read_everything(body):
    gantry("produce", TOPIC, body)
    acknowledged.append(body)
    received = gantry("consume", TOPIC, "--from", "earliest", "--count", len(acknowledged), "--body").splitlines()
    expect(received == acknowledged, f"received {received}, expected {acknowledged}")


@test("smoke.default-values-send-and-receive")
def send_and_receive():
    wait_until_healthy()
    gantry("topic", "create", TOPIC, "--queues", 1)
    send_and_read_everything("after the installation")
    until("the operator to report that security is enforced", lambda: release.cluster_condition("AnonymousAccess") == "False")


@test("smoke.leader-deleted")
def leader_deleted():
    leader = until("a leader", release.leader)
    delete_pods(leader)
    wait_until_healthy()
    send_and_read_everything("after the failover")


@test("smoke.upgrade")
def upgrade():
    tag = cluster.next_tag(release.tag())
    release.helm("upgrade", release.NAME, release.CHART, *release.settings, "--set", f"image.tag={tag}")
    wait_until_healthy()
    pods = release.pods("broker") + release.pods("namesrv")
    images = {container["image"] for pod in pods for container in pod["spec"]["containers"]}
    expect(all(image.endswith(f":{tag}") for image in images), f"images after the upgrade: {images}")
    send_and_read_everything("after the upgrade")

# SPDX-License-Identifier: Apache-2.0
"""The members of the broker set follow its pods while clients send and consume: more and fewer replicas, lost disks, restarts."""
import contextlib
import datetime
import json
import time

from fault_tests import follower, leader, namespaced, pod, present, received, scene, wait_until_well
from harness import client_image, cluster, load, outside, release
from harness.load import delete_pods, until
from harness.shell import ROOT, kubectl, run, say
from install_tests import in_the_pod_of_the_notes
from suite import expect, test

AWAY_SECONDS = 120


def members():
    """Pod -> whether it votes, as the leader knows it; several entries of one pod are a failure of their own."""
    found = json.loads(release.pod_http(leader(), release.BROKER_HTTP, "/v1/members"))["members"]
    return sorted((member["address"].partition(".")[0], member["voter"]) for member in found)


def until_members_are_pods():
    wanted = [(name, True) for name in release.members()]
    until(f"{len(wanted)} voters", lambda: members() == wanted, detail=members, seconds=300)


def broker_started(name):
    state = next(c["state"] for c in pod(name)["status"]["containerStatuses"] if c["name"] == "broker")
    return datetime.datetime.fromisoformat(state["running"]["startedAt"]).timestamp()


def helm_replicas(count):
    release.helm("upgrade", release.NAME, release.CHART, *release.settings, "--set", f"broker.replicas={count}")


def kubectl_replicas(count):
    namespaced("scale", "statefulset", release.SET, f"--replicas={count}")


@contextlib.contextmanager
def change(name, count, ask):
    """The set has `count` members afterwards. What is in the block happens meanwhile."""
    with scene.fault(name):
        new = [f"{release.SET}-{ordinal}" for ordinal in range(release.BROKERS, count)]
        ask(count)
        yield
        release.BROKERS = count
        until_members_are_pods()
        if new:
            say(f"    complete {time.time() - max(map(broker_started, new)):.0f} s after the last new broker had started")


def event_of(name, reason):
    found = release.get("events", "--field-selector", f"involvedObject.name={name},reason={reason}")["items"]
    return found[0]["message"] if found else None


def the_set_waits_for(*words):
    """The message of an Event that has all these words, if there is one."""
    found = release.get("events", "--field-selector", "reason=BrokerSetWaits")["items"]
    return next((event["message"] for event in found if all(word in event["message"] for word in words)), None)


@test("members.more-and-fewer-by-helm")
def by_helm():
    with change("three members become five, by helm", 5, helm_replicas):
        pass
    with change("five members become three, by helm", 3, helm_replicas):
        pass


@test("members.more-and-fewer-by-kubectl-with-the-volumes-of-before")
def by_kubectl():
    claims = {c["metadata"]["name"] for c in release.get("pvc")["items"]}
    expect({f"store-{release.SET}-{i}" for i in (3, 4)} <= claims, f"the volumes of the members that left are gone: {claims}")
    with change("three members become five, by kubectl", 5, kubectl_replicas):
        pass
    for name in release.members():
        kept = [entry for entry in namespaced("exec", name, "-c", "broker", "--", "ls", "/var/lib/gantry").split() if ".removed-" in entry]
        expect(len(kept) == (name[-1] in "34"), f"stores that {name} has set aside: {kept}")
        expect(f"store.removed-{uuid_of(name)}" not in kept, f"{name} is still the member of before")
    missing = f"{release.SET}-1"
    with change("five members become three, one that stays is missing", 3, lambda count: None):
        node = pod(missing)["spec"]["nodeName"]
        kubectl("cordon", node)
        try:
            delete_pods(missing)
            kubectl_replicas(3)
            leaving = f"{release.SET}-4"
            said = until("an Event that says what the pod waits for", lambda: event_of(leaving, "BrokerPodWaits"), interval=1)
            expect(missing in said, f"it does not say whom it waits for: {said}")
            say(f"    {leaving}: {said}")
            expect((f"{leaving}", True) in members(), f"it has left although {missing} is missing: {members()}")
        finally:
            kubectl("uncordon", node)


def lose_disk(name, old=None):
    old = old or release.node(name)["memberUuid"]
    namespaced("delete", "pvc", f"store-{name}", "--wait=false")
    delete_pods(name)
    until(f"{name} to come back empty", lambda: present(name) and uuid_of(name) not in (None, old), detail=lambda: pod(name)["status"])


def uuid_of(name):
    try:
        return release.node(name)["memberUuid"]
    except Exception:  # noqa: BLE001 - it does not answer yet
        return None


@test("members.disk-of-a-follower-lost-and-a-restart-asked-for")
def follower_disk():
    """Who is to be restarted waits until the lost member is back."""
    with scene.fault("the disk of a follower is lost, and a restart is asked for"):
        lose_disk(follower())
        namespaced("rollout", "restart", f"statefulset/{release.SET}")
        until_members_are_pods()
        release.wait_for_rollout()
    until_members_are_pods()


@test("members.disk-of-the-leader-lost")
def leader_disk():
    with scene.fault("the disk of the leader is lost"):
        lose_disk(leader())
        until_members_are_pods()


@test("members.an-even-number-of-replicas")
def even():
    """Four voters bear no more failures than three: the fourth pod learns, and somebody is told why. The same holds after a scale-in."""
    surplus = f"{release.SET}-3"
    with scene.fault("four replicas for a while"):
        kubectl_replicas(4)
        until(f"{surplus} to learn", lambda: (surplus, False) in members(), detail=members)
        said = until("an Event that says why it does not vote", lambda: the_set_waits_for(f"{surplus} stays a learner"), interval=1)
        say(f"    {said}")
        table = in_the_pod_of_the_notes("gantry cluster members")
        expect(f"waiting: {surplus} stays a learner" in table, f"gantry cluster members does not say so: {table}")
        expect((surplus, False) in members(), f"four members vote: {members()}")
        kubectl_replicas(3)
        until_members_are_pods()
        until(f"{surplus} to end", lambda: len(release.pods("broker")) == 3)
    with scene.fault("two replicas for a while"):
        kubectl_replicas(2)
        wanted = [(f"{release.SET}-0", True), (f"{release.SET}-1", False)]
        until("one voter and a learner", lambda: members() == wanted, detail=members)
        kubectl_replicas(3)
        until_members_are_pods()


@test("members.one-and-three-again")
def one():
    with change("three members become one, by kubectl", 1, kubectl_replicas):
        pass
    with change("the values follow, which gives the set another update strategy", 1, helm_replicas):
        pass
    with change("one member becomes three, by helm", 3, helm_replicas):
        notes = release.helm("get", "notes", release.NAME).splitlines()
        run("bash", "-ec", "\n".join(line for line in notes if " wait statefulset/" in line))
        expect(members() == [(f"{release.SET}-{i}", True) for i in range(3)], f"after the command of the notes: {members()}")


@test("members.a-bad-upgrade-while-a-member-is-missing")
def bad_upgrade():
    """No node has the processors that it asks for. The healthy members stay until the missing one is back."""
    missing = follower()
    healthy = {name: pod(name)["metadata"]["uid"] for name in release.members() if name != missing}
    upgrade = ("upgrade", release.NAME, release.CHART, *release.settings)
    with scene.fault("a member is missing, an upgrade is bad, and the next one corrects it"):
        node = pod(missing)["spec"]["nodeName"]
        kubectl("cordon", node)
        try:
            namespaced("delete", "pvc", f"store-{missing}", "--wait=false")
            delete_pods(missing)
            release.helm(*upgrade, "--no-hooks", "--set", "broker.resources.requests.cpu=1000")
            until("the missing pod to be replaced", lambda: any(
                p["spec"]["containers"][0]["resources"]["requests"]["cpu"] == "1k" for p in release.pods("broker")))
            kubectl("uncordon", node)
            until("an Event that says what is wrong", lambda: the_set_waits_for(missing, "Insufficient cpu"), interval=1)
            now = {name: pod(name)["metadata"]["uid"] for name in healthy if present(name)}
            expect(now == healthy, f"healthy members were restarted: {now}, before {healthy}")
        finally:
            kubectl("uncordon", node)
            release.helm(*upgrade)
        until_members_are_pods()


@test("members.pause")
def pause():
    """No pods at all for a while: the same members, with everything, are there afterwards."""
    with scene.fault("no replicas for a while"):
        before = [release.node(member)["memberUuid"] for member in release.members()]
        kubectl_replicas(0)
        until("all pods to end", lambda: not release.pods("broker"), detail=lambda: release.pods("broker"))
        kubectl_replicas(3)
        wait_until_well()  # two members are a majority before the third one has an address
        until_members_are_pods()
        after = [release.node(member)["memberUuid"] for member in release.members()]
        expect(before == after, f"members before {before}, after {after}")


def local_volume_on_a_lost_node(claim):
    """The next claim of that name is bound to it."""
    lost = {"key": "kubernetes.io/hostname", "operator": "In", "values": ["a-node-that-is-gone"]}
    wanted = release.get("pvc", claim)["spec"]
    return {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"{release.NAMESPACE}-lost"}, "spec": {
        "capacity": wanted["resources"]["requests"], "accessModes": wanted["accessModes"], "storageClassName": wanted["storageClassName"],
        "persistentVolumeReclaimPolicy": "Delete", "claimRef": {"namespace": release.NAMESPACE, "name": claim},
        "local": {"path": "/lost"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [lost]}]}}}}


@test("members.node-lost-with-its-local-volume")
def local_volume():
    """An Event names the remedy. With sidecar.freeLostVolumes, which can still be switched on, the sidecar applies it."""
    name = follower()
    node, volume = pod(name)["spec"]["nodeName"], local_volume_on_a_lost_node(f"store-{name}")
    volume_name = volume["metadata"]["name"]
    kubectl("create", "-f", "-", text_in=json.dumps(volume))
    with contextlib.ExitStack() as afterwards:
        afterwards.callback(kubectl, "delete", "pv", volume_name, "--wait=false")
        afterwards.callback(lambda: present(name) or lose_disk(name, old="none"))  # after a failure
        with scene.fault("a node is lost with its local volume"):
            kubectl("cordon", node)  # so that nobody provisions a volume for the next claim
            try:
                namespaced("delete", "pvc", f"store-{name}", "--wait=false")
                delete_pods(name)
                until("the claim to be bound", lambda: release.get("pv", volume_name)["status"]["phase"] == "Bound")
            finally:
                kubectl("uncordon", node)
            remedy = f"kubectl delete pvc store-{name} --wait=false; kubectl delete pod {name}"
            say("    " + until("an Event with the remedy", lambda: the_set_waits_for(remedy, "node affinity"), interval=1))
            upgrade = ("upgrade", release.NAME, release.CHART, *release.settings)
            afterwards.callback(release.helm, *upgrade)
            release.helm(*upgrade, "--set", "sidecar.freeLostVolumes=true")
            until(f"{name} to come back empty", lambda: present(name) and uuid_of(name), interval=1)
            until_members_are_pods()
        kept = release.get("pv", volume_name)
        expect((kept["spec"]["persistentVolumeReclaimPolicy"], kept["status"]["phase"]) == ("Retain", "Released"), f"the volume: {kept}")


test("members.everything-was-received")(received)


@test("members.more-while-the-api-server-is-away")
def api_server_away():
    """Clients outside go on through the leader Service; what they say does not come through the API server."""
    scene.end()
    with outside.place() as inside:
        names = outside.name_server()
        clients = [load.Client("recorder outside", [*inside, *client_image.recorder_here()], "away", str(load.QUEUES), consumes=False,
                               names=names)]
        try:
            clients[0].wait_for_more(1)
            clients.append(load.Client("Java client outside", [*inside, *client_image.java_command()], "away", load.PAUSE_MS, names=names))
            clients[1].wait_for_more(100)
            began = time.monotonic()
            kubectl_replicas(5)
            until("the new pods to be made", lambda: len(release.pods("broker")) == 5)
            with cluster.api_server_away():
                while time.monotonic() < began + AWAY_SECONDS:
                    for client in clients:
                        client.wait_for_more(50)
            release.BROKERS = 5
            until_members_are_pods()
            gaps = "; ".join(f"{client.name}: {client.gap_text(began)}" for client in clients)
            say(f"five members {time.monotonic() - began:.0f} s after they were asked for; gaps: {gaps}")
            load.wait_until_received(load.check("away", clients), clients)
        finally:
            for client in clients:
                client.end()
            kubectl_replicas(3)
            release.BROKERS = 3
            until_members_are_pods()


@test("members.nobody-waits-in-a-namespace-that-is-deleted")
def namespace_deleted():
    """Kubernetes ends its pods before it takes their StatefulSets away. The grace period is an hour."""
    name = f"{release.NAMESPACE}-ends"
    kubectl("create", "namespace", name)
    run("helm", "--namespace", name, "install", "ends", release.CHART, *release.settings, "--set", "namesrv.replicas=1",
        "--set", "broker.resources.requests.cpu=20m")
    kubectl("--namespace", name, "wait", "statefulset/ends-gantry-broker-0", "--for=jsonpath={.status.availableReplicas}=3", "--timeout=5m")
    kubectl("--namespace", name, "apply", "-f", ROOT / "operator-config" / "samples")
    kubectl("--namespace", name, "wait", "--for=condition=Ready", "--timeout=60s", "gantrytopics,gantryconsumergroups", "--all")
    began = time.monotonic()
    kubectl("delete", "namespace", name, "--timeout=6m")
    say(f"    deleted after {time.monotonic() - began:.0f} s")

# SPDX-License-Identifier: Apache-2.0
"""The rehearsal of production: one managed cluster carries steady traffic while it is changed, step by step.

To add a step, write a function with @step where it belongs in the order. It changes resources only, as a user would.
The decorator then waits until the cluster matches its spec, and audits the ledger.
"""

import contextlib
import json
import uuid

from harness import bucket, client_image, cluster, managed, scaled
from harness.ledger import Ledger, Stream, java_client
from harness.load import until
from harness.shell import ROOT, kubectl, run, say
from harness.site import LITTLE, PREFIX, site
from suite import Skip, expect, test

EARLIER = "c408a99"
TOPICS, BUSY_ESTATE = 500, 50
PATIENCE = 1200  # seconds for one change
# Each stream has a topic and a group of its name, apart from `estate`, which has many topics.
PLAIN = ("payments", "reminders", "refunds", "invoices", "events", "clicks", "reports")
# The consumers of `reports` are a Deployment that KEDA scales.
SCALED = "gantryconsumergroup/reports"
# These clients hash keys over the queues that are in the route, and a set of one member leaves it while it restarts.
ON_ONE_SET = {"accounts": ("--broker", "broker-1"), "shipments": ("--broker", "broker-2", "--type", "FIFO")}
ORDERED = ("orders", *ON_ONE_SET)
BUCKET = {"url": "s3://backups/mq", "secret": "bucket", "caSecret": "bucket-ca"}
SPEC = {
    **{part: {"resources": LITTLE} for part in ("sidecar", "operator", "console")},
    "broker": {
        "sets": 3,
        "replicas": 1,
        "resources": LITTLE,
        "config": {"mappedFileSizeCommitLog": "16MiB"},
        "drain": {"lingerSeconds": 12},  # the chart's default, which the quick values shorten
    },
    "namesrv": {"replicas": 1, "resources": LITTLE},
}


class Scene:
    def __init__(self):
        self.stack, self.mq, self.bucket = contextlib.ExitStack(), None, None
        self.ledger = Ledger((*PLAIN, *ORDERED, "estate"), ORDERED)
        self.readable_from = {}  # by stream: earlier messages are on sets that its topic has left
        self.has_keda = False

    def end(self, keep):
        self.ledger.end()
        if not keep:
            self.stack.close()

    def edit(self, spec, resource="gantry/mq"):
        self.mq.kubectl("patch", resource, "--type=merge", "-p", json.dumps({"spec": spec}))

    def change(self, spec):
        self.edit(spec)
        self.mq.wait(seconds=PATIENCE)

    def status(self, resource="gantry/mq"):
        return self.mq.get(resource).get("status", {})

    def await_resources(self):
        def unready():
            return [
                (each["metadata"]["name"], ready.get("message"))
                for each in self.mq.get("gantrytopics,gantryusers,gantryconsumergroups")
                for ready in [next((c for c in each.get("status", {}).get("conditions", []) if c["type"] == "Ready"), {})]
                if ready.get("status") != "True" or ready["observedGeneration"] != each["metadata"]["generation"]
            ]

        until("every topic, group and user", lambda: not unready(), PATIENCE, lambda: unready()[:5], interval=10)

    def sets_of(self, topic):
        """Those that clients read it from."""
        described = json.loads(self.mq.gantry("topic", "describe", topic, "--json"))
        return sorted(each["broker"] for each in described["brokers"] if "R" in each["permission"])

    def give_bucket(self, namespace):
        variables, authority = self.bucket
        for name, values in (("bucket", variables), ("bucket-ca", {"ca.crt": authority})):
            namespace.kubectl("create", "secret", "generic", name, *(f"--from-literal={k}={v}" for k, v in values.items()))


scene = Scene()


def step(name, restarts_brokers=False):
    """Sends may fail only in a step that restarts brokers, because the sets have one member."""

    def register(function):
        @test(f"rehearsal.{name}")
        def checked():
            expect(scene.ledger.clients or function is start, "the rehearsal has not started")
            before = scene.ledger.failures()
            function()
            scene.mq.wait(seconds=PATIENCE)
            scene.mq.wait("AllMembersFollow", kind="Degraded")
            scene.await_resources()
            if scene.has_keda:
                scene.mq.wait("ScaledByKeda", kind="Scaling", resource=SCALED)
            sent, streams = scene.ledger.audit(), scene.ledger.streams
            failed = {name: more for name, each in streams.items() if (more := each.failures[before[name] :])}
            say(
                f"    acknowledged {sum(sent.values())}, lost 0, reordered 0, "
                f"duplicates {sum(each.duplicates for each in streams.values())}; "
                f"failed sends in this step: {sum(map(len, failed.values()))}"
            )
            expect(restarts_brokers or not failed, f"sends failed: { {name: more[0] for name, more in failed.items()} }")

        return function

    return register


@test("rehearsal.the-ledger-notices-loss-and-disorder")
def ledger():
    stream = Stream()
    for number in (0, 8, 7, 0, 1):
        stream.note("GOT", number, "")
    expect((stream.missing(3), stream.overtaken(), stream.duplicates) == ([2], [1], 1), vars(stream))


def resource(kind, name, spec):
    return {"apiVersion": "gantry.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def declare_applications():
    named = [resource("GantryTopic", name, {"queues": 2}) for name in (*PLAIN, "orders")]
    estate = [resource("GantryTopic", f"estate-{n}", {"queues": 1}) for n in range(TOPICS - len(named) - len(ON_ONE_SET))]
    rules = [{"resource": "Topic:*", "actions": ["Pub", "Sub", "Get"]}, {"resource": "Group:*", "actions": ["Sub", "Get"]}]
    others = [resource("GantryUser", "shop", {"rules": rules}), resource("GantryConsumerGroup", "shipments", {"order": True})]
    scene.mq.kubectl(
        "create", "-f", "-", text_in=json.dumps({"apiVersion": "v1", "kind": "List", "items": named + estate + others})
    )
    for topic, options in ON_ONE_SET.items():
        scene.mq.create_topic(topic, *options)
    scene.await_resources()


def start_clients():
    mq = scene.mq
    pod = client_image.pod(client_image.POD, managed.state["clients"], ["sleep", "infinity"])
    mq.kubectl("apply", "-f", "-", text_in=json.dumps(pod))
    mq.kubectl("wait", "--for=condition=Ready", f"pod/{client_image.POD}", "--timeout=5m")
    user = managed.secret("shop-gantry-user", mq.namespace)
    names, grpc = scene.status()["nameServer"], f"{PREFIX}-grpc.{mq.namespace}.svc.cluster.local:8081"
    start_scaled_consumers(grpc, user)
    for command, stream in (
        (["/clients/go-ledger", names], "clicks"),
        (java_client("remoting", names), "payments"),
        (java_client("spring", names), "invoices"),
        (java_client("grpc", grpc), "events"),
    ):
        scene.ledger.start(mq.namespace, [*managed.as_user(user), *command])
        # One after the other, because a JVM that starts slowly gives up on its first requests.
        first, ended = scene.ledger.streams[stream], scene.ledger.ended
        until(f"a message of {stream}", lambda s=first: s.got, 300, lambda s=first, e=ended: (s.failures[-1:], e()), ended, 1)


def start_scaled_consumers(grpc, user):
    """KEDA starts the first one. Without KEDA, one runs all the time."""
    mq, scene.has_keda = scene.mq, cluster.bring_keda()
    variables = {
        "TALLY": scaled.start_tally(scene.ledger, "reports", mq.namespace),
        "WORK_MILLIS": 50,
        # The client divides its cache among the broker sets, and waits a second whenever a set's share is full.
        "CACHED_MESSAGES": 64,
        "GANTRY_USER": user["username"],
        "GANTRY_PASSWORD": user["password"],
    }
    command = java_client("grpc", grpc, "Worker")
    scaled.deploy_workers(mq.namespace, "reports", managed.state["clients"], command, variables, 0 if scene.has_keda else 1)
    scaling = {"topics": ["reports"], "target": {"name": "reports"}, "maxReplicas": 2}
    mq.put("GantryConsumerGroup", "reports", {"scaling": scaling})
    if scene.has_keda:
        mq.wait("ScaledByKeda", kind="Scaling", resource=SCALED)


@step("the-earlier-release-carries-traffic")
def start():
    chart = run(ROOT / "tools/dev/earlier-images.sh", EARLIER, timeout=3600).strip()
    for image in cluster.IMAGES:
        cluster.load(f"gantry/{image}:{EARLIER}")
    managed.install_operator(f"{chart}-operator", image={"tag": EARLIER})
    scene.bucket = scene.stack.enter_context(bucket.serving())
    scene.mq = scene.stack.enter_context(site("rehearsal"))
    scene.give_bucket(scene.mq)
    scene.mq.put("GantryCluster", "mq", managed.merged(managed.QUICK, SPEC, {"backup": {"s3": BUCKET}}))
    scene.mq.wait(seconds=PATIENCE)
    scene.mq.wait("SecurityEnforced", kind="AnonymousAccess")
    declare_applications()
    start_clients()


def switch_to(tag):
    scene.change({"image": {"tag": tag}, "upgrade": {"waveSeconds": 5}})
    images = {container["image"] for pod in scene.mq.brokers() for container in pod["spec"]["containers"]}
    expect(all(image.endswith(f":{tag}") for image in images), images)


@step("the-cluster-operator-is-upgraded")
def upgrade_operator():
    before = scene.mq.uids()
    managed.install_operator()
    scene.change({"upgrade": {"waveSeconds": 5}})  # the new operator has to act on the cluster
    expect(scene.mq.uids() == before, "brokers were restarted")


@step("the-release-is-upgraded", restarts_brokers=True)
def upgrade():
    switch_to(managed.state["tag"])


@step("the-upgrade-is-rolled-back", restarts_brokers=True)
def roll_back():
    switch_to(EARLIER)


@step("the-release-is-upgraded-again", restarts_brokers=True)
def upgrade_again():
    switch_to(managed.state["tag"])


@step("the-upgrade-is-finalized")
def finalize():
    def levels():
        return [(each.get("featureLevel"), each.get("supportedFeatureLevel")) for each in scene.status()["brokerSets"]]

    expect(all(level < newest for level, newest in levels()), f"the sets have not kept their level: {levels()}")
    scene.change({"upgrade": {"finalize": managed.state["tag"]}})
    until("the new feature level", lambda: all(level and level == newest for level, newest in levels()), 300, levels, interval=5)


@step("a-group-is-scaled-by-its-rate")
def scale_by_rate():
    """One consumer keeps up with `reports`, so only the arrivals can ask for another."""
    if not scene.has_keda:
        raise Skip("KEDA is not built here: tools/cluster/install keda")
    stream = scene.ledger.streams["reports"]
    scene.edit({"scaling": {"ratePerReplica": 0.5}}, SCALED)
    until("two consumers", lambda: len(set(list(stream.got.values())[-20:])) == 2, 300, lambda: scene.status(SCALED), interval=2)
    until("arrivals in the status", lambda: scene.status(SCALED).get("arrivalsPerSecond"), 300, interval=5)


@step("a-set-is-added")
def add_set():
    before = {topic: scene.sets_of(topic) for topic in ORDERED}
    scene.change({"broker": {"sets": 4}})
    until("the new set to be open", lambda: scene.status()["brokerSets"][3].get("equipped"), PATIENCE, scene.status, interval=5)
    scene.await_resources()
    expect("broker-3" in scene.sets_of("invoices"), "a topic has not grown")
    expect({topic: scene.sets_of(topic) for topic in ORDERED} == before, "an ordered topic has grown")


@step("a-topic-moves")
def move_topic():
    scene.edit({"brokerSets": ["broker-3"]}, "gantrytopic/payments")
    scene.await_resources()
    expect(scene.sets_of("payments") == ["broker-3"], scene.status("gantrytopic/payments"))
    scene.readable_from["payments"] = scene.ledger.streams["payments"].sent + 1


@step("secrets-rotate")
def rotate_secrets():
    mq = scene.mq
    for name, keys, holders, path in (
        ("access", ("members-password", "http-token"), "broker,namesrv,operator", "/etc/gantry-access/members/password"),
        ("members", ("secret",), "broker", "/etc/gantry-members/secret"),
    ):
        old, new = managed.secret(f"{PREFIX}-{name}", mq.namespace), {key: uuid.uuid4().hex for key in keys}
        for lines in ((old, new), (new, old), (new,)):
            values = {key: "\n".join(line[key] for line in lines) for key in keys}
            mq.kubectl("patch", "secret", f"{PREFIX}-{name}", "-p", json.dumps({"stringData": values}))
            mq.await_file(holders, path, values[keys[0]])
    mq.kubectl("patch", "secret", f"{PREFIX}-access", "-p", json.dumps({"stringData": {"password": uuid.uuid4().hex}}))
    until("the new password to work", lambda: mq.gantry("user", "list", check=False).returncode == 0, interval=3)
    certificates = [name for name in mq.kubectl("get", "secrets", "-o", "name").split() if name.endswith("-tls")]
    mq.kubectl("delete", *certificates)
    until(
        "new certificates", lambda: mq.kubectl("get", *certificates, check=False).returncode == 0, 300, mq.condition, interval=3
    )


@step("a-node-is-drained", restarts_brokers=True)
def drain_node():
    """The node is the only one, so the pods return once it is uncordoned."""
    before, node = scene.mq.uids(), scene.mq.brokers()[0]["spec"]["nodeName"]
    try:
        kubectl("drain", node, f"--pod-selector=app.kubernetes.io/instance in (mq,{managed.OPERATOR})", "--delete-emptydir-data")
    finally:
        kubectl("uncordon", node)
    kubectl("--namespace", managed.OPERATOR, "rollout", "status", f"deployment/{managed.OPERATOR}", "--timeout=5m")
    scene.mq.kubectl("wait", "--for=condition=Available", f"deployment/{PREFIX}-operator", "--timeout=5m")
    expect(not before & scene.mq.uids(), "a broker was not evicted")


@step("a-backup-is-restored-elsewhere")
def restore_elsewhere():
    sent = scene.ledger.sent()
    del sent["refunds"]  # only its producer could end the transactions that are open in the backup
    wanted = {f"{name}-{n}" for name, end in sent.items() for n in range(scene.readable_from.get(name, 0), end)}
    topics = [*(sent.keys() - {"estate"}), *(f"estate-{n}" for n in range(BUSY_ESTATE))]
    scene.mq.put("GantryBackup", "rehearsal", {})
    scene.mq.wait("Completed", kind="Ready", resource="gantrybackup/rehearsal", seconds=PATIENCE)
    with site("restored") as copy:
        scene.give_bucket(copy)
        restore = {"broker": {"sets": len(scene.status()["brokerSets"])}, "restore": {"backup": "latest", "s3": BUCKET}}
        copy.put("GantryCluster", "mq", managed.merged(managed.QUICK, SPEC, restore))
        copy.wait(seconds=PATIENCE)
        until("the copy's own password to work", lambda: copy.gantry("user", "list", check=False).returncode == 0, interval=3)
        lacking = set(wanted)

        def read_all():
            for topic in topics:
                lacking.difference_update(
                    copy.gantry("consume", topic, "--from", "earliest", "--body", check=False).stdout.split()
                )
            return not lacking

        until("every message in the copy", read_all, 300, lambda: f"{len(lacking)} are missing, such as {sorted(lacking)[:5]}")
    say(f"    the copy has all {len(wanted)} messages that were acknowledged before the backup")


@step("a-set-is-removed")
def remove_set():
    scene.edit({"brokerSets": None, "sets": 1}, "gantrytopic/payments")  # the operator now finds it another set
    scene.await_resources()
    scene.change({"broker": {"sets": 3}})
    expect("broker-3" not in scene.mq.kubectl("get", "statefulsets,services", "-o", "name"), "objects of the set remain")
    scene.mq.wait("AllSetsPresent", kind="SetRemovedUndrained")

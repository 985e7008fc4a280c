# SPDX-License-Identifier: Apache-2.0
"""Values against what is installed and what the cluster has, with helm's own `lookup`."""
from libraries import yaml

from harness import fake_api, helm
from suite import expect, test

SET = "mq-gantry-broker-0"
THREE = fake_api.stateful_set(helm.NAMESPACE, SET, 3, "20Gi")
CLASSES = fake_api.storage_classes("fast", "slow", default="slow")


def said(*objects, settings=(), forbidden=()):
    """What helm says to `settings` in a cluster with `objects`; empty: it takes them."""
    with fake_api.serving(*objects, forbidden=forbidden) as (options, asked):
        text = helm.refusal(*options, *(part for setting in settings for part in ("--set", setting)))
    expect(any("/statefulsets/" in path for path in asked), f"helm did not ask for StatefulSets: {asked}")
    return text


def expect_all(text, *parts):
    for part in parts:
        expect(part in text, f"{part!r} is not in the answer: {text.strip() or 'none, the values are taken'}")


@test("installed.fewer-replicas")
def fewer():
    text = said(THREE, CLASSES, settings=["broker.replicas=1", "sidecar.enabled=false"])
    member = "gantry cluster remove mq-gantry-broker-0-{0}.mq-gantry-broker-0.shop.svc.cluster.local:10912 --broker broker-0"
    expect_all(text, "broker.replicas: 1, but StatefulSet mq-gantry-broker-0 has 3",
               "a set of 3 with 1 running would have no quorum", "kubectl scale --replicas=1")
    expect_all(text, f"  {member.format(2)}\n  {member.format(1)}\n")
    expect(member.format(0) not in text, f"the member that stays is to be removed: {text}")


@test("installed.fewer-replicas-of-five")
def fewer_of_five():
    text = said(fake_api.stateful_set(helm.NAMESPACE, SET, 5, "20Gi"), CLASSES, settings=["sidecar.enabled=false"])
    expect_all(text, "has 5", "a set of 5 with 3 running would tolerate fewer failures")


@test("installed.fewer-replicas-with-sidecars")
def removed_by_sidecars():
    text = said(THREE, CLASSES, settings=["broker.replicas=1"])
    expect(not text, f"refused: {text}")


@test("installed.fewer-replicas-without-the-hook")
def nobody_leaves():
    expect_all(said(THREE, CLASSES, settings=["broker.replicas=1", "broker.drain.enabled=false"]), "would have no quorum")


@test("installed.node-ports-that-are-taken")
def node_ports():
    settings = ["external.enabled=true", "external.nodePorts={30911}"]
    text = said(THREE, CLASSES, fake_api.service("other", "web", "mq", 30909), settings=settings)
    expect_all(text, "node port 30909, for the VIP channel of set 0", "Service web in namespace other")
    text = said(THREE, CLASSES, fake_api.service(helm.NAMESPACE, "own", "mq", 30911), settings=settings)
    expect(not text, f"the release's own port is refused: {text}")
    expect_all(said(THREE, CLASSES, settings=settings, forbidden=["services"]), "set external.checkNodePorts=false")
    text = said(THREE, CLASSES, settings=[*settings, "external.checkNodePorts=false"], forbidden=["services"])
    expect(not text, f"refused without the check: {text}")


@test("installed.same-and-more-replicas")
def same():
    for replicas in (3, 5):
        text = said(THREE, CLASSES, settings=[f"broker.replicas={replicas}"])
        expect(not text, f"{replicas} are refused: {text}")


TWO_SETS = [THREE, fake_api.stateful_set(helm.NAMESPACE, "mq-gantry-broker-1", 3, "20Gi")]
THREE_SETS = [*TWO_SETS, fake_api.stateful_set(helm.NAMESPACE, "mq-gantry-broker-2", 3, "20Gi")]


def said_without_operator(*objects, settings=()):
    return said(*objects, CLASSES, settings=["operator.enabled=false", *settings])


@test("installed.fewer-sets-without-operator")
def fewer_sets():
    """The last set would hide its messages."""
    text = said_without_operator(*TWO_SETS)
    expect_all(text, "broker.sets: 1, but broker-1 (StatefulSet mq-gantry-broker-1) would be removed", "messages stay in the volumes",
               "  gantry topic create TOPIC --broker broker-1 --queues N --permission r --update\n", "--set 'broker.dropSets={broker-1}'")
    expect_all(said_without_operator(*TWO_SETS, settings=["broker.persistence.retention.whenDeleted=Delete"]), "messages would be deleted")
    text = said_without_operator(*THREE_SETS, settings=["broker.dropSets={broker-2}"])
    expect_all(text, "but broker-1 (StatefulSet mq-gantry-broker-1) would be removed", "--set 'broker.dropSets={broker-1,broker-2}'")


@test("installed.fewer-sets-confirmed")
def fewer_sets_confirmed():
    for objects, names in ((TWO_SETS, "broker-1"), (THREE_SETS, "broker-1,broker-2")):
        text = said_without_operator(*objects, settings=[f"broker.dropSets={{{names}}}"])
        expect(not text, f"refused: {text}")


def rendered(*objects, settings=()):
    """(StatefulSets of brokers by name, operator.yaml, all objects)"""
    with fake_api.serving(*objects, CLASSES) as (options, _):
        release = helm.template(*options, *(part for setting in settings for part in ("--set", setting)))
    sets = {o["metadata"]["name"]: o for o in helm.select(release, "StatefulSet") if "-broker-" in o["metadata"]["name"]}
    return sets, yaml.safe_load(helm.select(release, "ConfigMap", "mq-gantry-operator")[0]["data"]["operator.yaml"]), release


def permission(release, stateful_set):
    config = helm.select(release, "ConfigMap", stateful_set)[0]["data"]["broker.yaml"]
    return yaml.safe_load(config).get("brokerPermission")


@test("installed.fewer-sets-stay-until-they-are-drained")
def leaving_sets():
    sets, config, release = rendered(*THREE_SETS)
    expect(list(sets) == ["mq-gantry-broker-0", "mq-gantry-broker-1", "mq-gantry-broker-2"], f"the release has {list(sets)}")
    expect([permission(release, name) for name in sets] == [None, "5", "5"], "only who leaves is closed after a restart")
    staying, _, _ = rendered(*THREE_SETS, settings=["broker.sets=3"])
    expect(all(sets[name]["spec"]["template"] == staying[name]["spec"]["template"] for name in sets), "a set restarts to leave")
    sets, _, release = rendered(*THREE_SETS, settings=["broker.sets=2", "broker.config.brokerPermission=5"])
    expect([permission(release, name) for name in sets] == ["4"] * 3, "the operator would open a set that its owner has closed")
    expect(config["brokerNames"] == ["broker-0"], f"{config}")
    expect(config["leavingBrokers"] == ["broker-1=mq-gantry-broker-1", "broker-2=mq-gantry-broker-2"], f"{config}")


@test("installed.fewer-sets-given-up")
def dropped_set():
    sets, config, _ = rendered(*THREE_SETS, settings=["broker.dropSets={broker-2}"])
    expect(list(sets) == ["mq-gantry-broker-0", "mq-gantry-broker-1"], f"the release has {list(sets)}")
    expect(config["leavingBrokers"] == ["broker-1=mq-gantry-broker-1"], f"{config}")


@test("installed.a-set-above-a-dropped-one-keeps-draining")
def gap():
    first, _, third = THREE_SETS
    for settings in (["broker.dropSets={broker-1}"], []):
        sets, config, _ = rendered(first, third, settings=settings)
        expect(list(sets) == [SET, "mq-gantry-broker-2"], f"with {settings}, the release has {list(sets)}")
        expect(config["leavingBrokers"] == ["broker-2=mq-gantry-broker-2"], f"{config}")
    expect_all(said_without_operator(first, third), "but broker-2 (StatefulSet mq-gantry-broker-2) would be removed")
    sets, _, _ = rendered(first, fake_api.stateful_set(helm.NAMESPACE, "other-gantry-broker-1", 3, "20Gi", release="other"))
    expect(list(sets) == [SET], f"another release's set counts: {list(sets)}")


@test("installed.volumes-of-a-leaving-set-do-not-grow")
def leaving_volumes():
    with fake_api.serving(*TWO_SETS, fake_api.storage_classes("slow", default="slow", growing=["slow"])) as (options, _):
        release = helm.template("--is-upgrade", *options, "--set", "broker.persistence.size=40Gi")
    sizes = [helm.select(release, "StatefulSet", name)[0]["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"]
             for name in (SET, "mq-gantry-broker-1")]
    commands = [job["spec"]["template"]["spec"]["containers"][0]["command"][1:] for job in helm.select(release, "Job")]
    expect(sizes == ["40Gi", "20Gi"] and ["grow-volumes", f"{SET}=40Gi"] in commands, f"{sizes}, {commands}")


@test("installed.claims-of-further-sets-are-not-ignored")
def left_claims():
    claims = [fake_api.core_object(helm.NAMESPACE, "PersistentVolumeClaim", f"store-mq-gantry-broker-{name}") for name in ("0-0", "2-1")]
    with fake_api.serving(*claims, CLASSES) as (options, _):
        expect_all(helm.refusal(*options), "the volumes of broker-2", "broker.sets=3", "--set 'broker.dropSets={broker-2}'")
        for more in ("--set=broker.sets=3", "--set=broker.dropSets={broker-2}", "--set=managedBy=mq", "--is-upgrade"):
            expect(not (text := helm.refusal(*options, more)), f"refused with {more}: {text}")


@test("installed.same-and-more-sets")
def more_sets():
    for sets in (2, 3):
        text = said(*TWO_SETS, CLASSES, settings=[f"broker.sets={sets}"])
        expect(not text, f"{sets} are refused: {text}")


@test("installed.smaller-volume")
def smaller():
    expect_all(said(THREE, CLASSES, settings=["broker.persistence.size=10Gi"]), "broker.persistence.size: 10Gi", "volumes of 20Gi")


def hook_that_grows(*settings):
    with fake_api.serving(THREE, fake_api.storage_classes("fast", "slow", default="slow", growing=["slow"])) as (options, _):
        release = helm.template("--is-upgrade", *options, *(part for setting in settings for part in ("--set", setting)))
    return [o for o in release if o["metadata"]["name"].startswith("mq-gantry-volumes-hook")]


@test("installed.larger-volume")
def larger():
    hook = {o["kind"]: o for o in hook_that_grows("broker.persistence.size=40Gi")}
    command = hook["Job"]["spec"]["template"]["spec"]["containers"][0]["command"]
    expect(command[1:] == ["grow-volumes", f"{SET}=40Gi"], f"{command}")
    rules = {rule["resources"][0]: rule for rule in hook["Role"]["rules"]}
    expect(rules["statefulsets"]["resourceNames"] == [SET], f"{rules}")
    expect(rules["persistentvolumeclaims"]["resourceNames"] == [f"store-{SET}-{i}" for i in range(6)], f"{rules}")
    expect(not hook_that_grows(), "volumes are to grow that have their size")


@test("installed.node-ports-are-paired-once")
def node_ports():
    name = f"{SET}-external"

    def hooks(*ports, settings=()):
        service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
                   "spec": {"ports": [{"name": port, "nodePort": number} for port, number in zip(("remoting", "fast"), ports)]}}
        there = [(f"/api/v1/namespaces/{helm.NAMESPACE}/services/{name}", service)] if ports else []
        with fake_api.serving(CLASSES, *there) as (options, _):
            release = helm.template(*options, "--set", ",".join(["external.enabled=true", "external.checkNodePorts=false", *settings]))
        return [o["spec"]["template"]["spec"]["containers"][0]["command"][1:] for o in release
                if o["kind"] == "Job" and o["metadata"]["name"].startswith("mq-gantry-ports-hook-")]

    for ports in ((), (31000,), (31000, 32000)):
        expect(hooks(*ports) == [["pair-node-ports", name]], f"with the node ports {ports}: {hooks(*ports)}")
    expect(not hooks(31000, 30998), "ports that are in their places are moved")
    for setting in ("external.nodePorts={31000}", "external.type=LoadBalancer", "external.enabled=false",
                    "rbac.create=false,broker.memberSecret.existingSecret=members,security.enabled=false"):
        expect(not hooks(settings=[setting]), f"there is a hook with {setting}")


@test("installed.larger-volume-that-cannot-be")
def cannot_grow():
    expect_all(said(THREE, CLASSES, settings=["broker.persistence.size=40Gi"]), "broker.persistence.size: 40Gi",
               'their StorageClass "slow" does not allow volume expansion', "allowVolumeExpansion: true")


@test("installed.storage-class-that-is-missing")
def storage_class():
    text = said(CLASSES, settings=["broker.persistence.storageClass=no-such-class"])
    expect_all(text, 'broker.persistence.storageClass: the cluster has no StorageClass "no-such-class"', "fast, slow (default)",
               "checkStorageClass=false")


@test("installed.no-storage-class-at-all")
def no_class():
    expect_all(said(fake_api.storage_classes()), "no default StorageClass", "it has none at all")
    text = said(fake_api.storage_classes(), settings=["checkStorageClass=false"])
    expect(not text, f"refused: {text}")


@test("installed.volumes-that-are-there")
def there():
    text = said(THREE, fake_api.storage_classes())
    expect(not text, f"refused: {text}")


@test("installed.no-right-to-list-storage-classes")
def forbidden():
    """Helm ends there, whatever a template does; its message says how to go on, and that way is one."""
    expect_all(said(CLASSES, forbidden=["storageclasses"]), "is forbidden", "set checkStorageClass=false")
    text = said(CLASSES, forbidden=["storageclasses"], settings=["checkStorageClass=false"])
    expect(not text, f"refused: {text}")
    text = said(THREE, CLASSES, forbidden=["storageclasses"])
    expect(not text, f"an upgrade is refused: {text}")


LONG = "orders-of-the-shop-in-the-north-of-the-country"
CUT = "orders-of-the-shop-in-the-north-of-the-c"


def broker_of(release, *objects):
    with fake_api.serving(*objects, CLASSES) as (options, asked):
        names = [o["metadata"]["name"] for o in helm.select(helm.template(*options, release=release), "StatefulSet")]
    return next(name for name in names if name.endswith("-broker-0")), asked


@test("installed.long-names-differ")
def long_names():
    first, second = (broker_of(LONG + tail)[0] for tail in ("-1", "-2"))
    expect(first != second and first.startswith("orders-of-the-shop-in-the-north"), f"{first}, {second}")
    # That of another release, whose name begins alike.
    name, _ = broker_of(f"{LONG}-1", fake_api.stateful_set(helm.NAMESPACE, f"{CUT}-broker-0", 3, "20Gi", release=f"{LONG}-2"))
    expect(name == first, f"{name}, expected {first}")


@test("installed.a-name-that-was-cut-stays")
def cut_name():
    """With it the StatefulSets and volumes; the cluster is asked once, not for every object."""
    name, asked = broker_of(LONG, fake_api.stateful_set(helm.NAMESPACE, f"{CUT}-broker-0", 3, "20Gi", release=LONG))
    expect(name == f"{CUT}-broker-0", f"{name} would leave {CUT}-broker-0 behind")
    questions = [path for path in asked if path.endswith(f"/statefulsets/{CUT}-broker-0")]
    expect(len(questions) <= 6, f"asked {len(questions)} times")  # Helm 4 itself asks once

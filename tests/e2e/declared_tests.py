# SPDX-License-Identifier: Apache-2.0
"""A cluster from operator-config/clusters/minimal.yaml, through its life. Each test continues with the same cluster."""

import json
import tempfile
import time
from pathlib import Path

from libraries import yaml
from harness import bucket, client_image, cluster, managed, release
from harness.load import until
from harness.managed import PREFIX, gantry, here, secret, wait_for
from harness.shell import ROOT, kubectl, run, say
from page import example
from suite import expect, test

MINIMAL = ROOT / "operator-config" / "clusters" / "minimal.yaml"
mq = managed.Cluster("mq")
NUMBERS = [str(n) for n in range(100)]


def administrator():
    return managed.as_user(secret(f"{PREFIX}-access"))


def make_topic(name, user=()):
    """What the client was told, or nothing."""
    code = "import sys; from recorder import make_topic; make_topic(*sys.argv[1:3], 1)"
    return client_image.execute(*user, "python3", "-c", code, release.name_server(), name, check=False).stderr


def fill(topic):
    gantry("topic", "create", topic)
    gantry("produce", topic, text_in="\n".join(NUMBERS))


@test("declared.ten-lines-give-a-secured-cluster")
def minimal():
    managed.clear_namespace()
    expect(
        yaml.safe_load(example("docs/operations/managed-clusters.md", "size: 20Gi")) == yaml.safe_load(MINIMAL.read_text()),
        "the page shows another resource",
    )
    began = time.monotonic()
    here("apply", "-f", MINIMAL)
    here("wait", "--for=create", f"statefulset/{release.SET}", "--timeout=3m")
    user = administrator()
    until("a topic", lambda: not make_topic("first", user), detail=lambda: mq.status(), interval=1)
    send = "import sys; from recorder import Sender; print(Sender(sys.argv[1], 'first').send(0, 'hello'))"
    until("a message", lambda: client_image.execute(*user, "python3", "-c", send, release.name_server()).startswith("ACK"))
    say(f"    from kubectl apply to the first message: {time.monotonic() - began:.0f} s")
    mq.wait()
    expect("'code': 16" in make_topic("anonymous"), "an anonymous client is served")
    wait_for(mq.resource, "AnonymousAccess", "SecurityEnforced")
    wait_for(mq.resource, "QuorumAtRisk", "MembersToSpare")
    expect("ownerReferences" not in release.get(mq.resource)["metadata"], "the resource has an owner")
    expect(mq.status()["nameServer"] == release.name_server(), mq.status())
    expect(len({pod["spec"]["nodeName"] for pod in managed.broker_pods()}) == 3, "members share a node")
    expect(release.get("statefulset", release.SET)["metadata"]["annotations"]["meta.helm.sh/release-name"] == "mq", "no release")
    expect(mq.status()["release"]["revision"] == 1, f"Helm ran without a change: {mq.status()['release']}")


@test("declared.a-wrong-spec-changes-nothing")
def wrong_spec():
    before = managed.broker_uids(), mq.status()["release"]["revision"]
    for spec, field in (
        ({"broker": {"replicas": 2}}, "spec.broker.replicas"),
        ({"broker": {"config": {"flushDiskTyp": "x"}}}, "flushDiskTyp"),
    ):
        resource = managed.merged(yaml.safe_load(MINIMAL.read_text()), {"spec": spec})
        done = here("apply", "--server-side", "--force-conflicts", "-f", "-", text_in=json.dumps(resource), check=False)
        expect(done.returncode != 0 and field in done.stderr, f"{spec}: {done.stdout}{done.stderr}")
    for spec, words, undo in (
        (
            {"broker": {"persistence": {"size": "1Gi"}}},
            "broker.persistence.size: 1Gi",
            {"broker": {"persistence": {"size": "20Gi"}}},
        ),
        ({"fullnameOverride": "other"}, "spec.fullnameOverride cannot change", {"fullnameOverride": None}),
        ({"broker": {"tolerations": [{"operator": "Sometimes"}]}}, "tolerations[0].operator", {"broker": {"tolerations": None}}),
        ({"restore": {"volume": {"claim": "x"}}}, "spec.restore applies only to a new cluster", {"restore": None}),
        (
            {"restore": {"tier": True}, "tier": {"s3": {"url": "s3://b"}}},
            "spec.restore applies only to a new cluster",
            {"restore": None, "tier": None},
        ),
    ):
        mq.edit(spec)
        mq.wait("Refused", words, 60)
        mq.edit(undo)
    mq.wait()
    expect(managed.events("mq", "Refused"), "no Event tells of the refusals")
    expect((managed.broker_uids(), mq.status()["release"]["revision"]) == before, "the cluster has changed")
    managed.apply("GantryCluster", PREFIX, {})
    wait_for(f"gantrycluster/{PREFIX}", "Reconciled", "Refused", "reports on the release mq")
    here("delete", f"gantrycluster/{PREFIX}")


@test("declared.a-missing-image-changes-nothing")
def missing_image():
    before = managed.broker_uids(), release.get("statefulset", release.SET)["metadata"]["generation"]
    mq.edit({"image": {"tag": "absent", "pullPolicy": "Never"}})
    until("the hook to hang", lambda: "ErrImageNeverPull" in here("get", "pods"), interval=1)
    mq.change({"image": None})
    expect(any("pending-upgrade" in text for text in managed.events("mq", "Resumed")), "Helm was not interrupted")
    expect((managed.broker_uids(), release.get("statefulset", release.SET)["metadata"]["generation"]) == before, "a change")
    expect(not release.get("jobs")["items"], "the Job of the interrupted revision is left")


@test("declared.the-support-bundle-omits-values-of-variables")
def support_bundle():
    variable = {"broker": {"extraEnv": [{"name": "KEY", "value": "do-not-share"}]}}
    managed.apply("GantryCluster", PREFIX, variable)  # refused, so it installs nothing
    with tempfile.TemporaryDirectory() as folder:
        run(ROOT / "cli/kubectl-gantry", "-n", release.NAMESPACE, "report", f"{folder}/report.tar.gz")
        text = run("tar", "-xOf", f"{folder}/report.tar.gz", "./resources.yaml")
    here("delete", f"gantrycluster/{PREFIX}")
    expect("name: KEY" in text and "do-not-share" not in text, "the bundle has the value, or lacks the resource")


@test("declared.drift-is-repaired")
def drift():
    before = managed.broker_uids()
    here("delete", f"service/{PREFIX}-grpc", f"configmap/{release.SET}")
    here("patch", f"pdb/{release.SET}", "--type=merge", "-p", '{"spec": {"maxUnavailable": 3}}')
    until("the repair", lambda: release.get("pdb", release.SET)["spec"]["maxUnavailable"] == 1, interval=1)
    mq.wait()
    here("get", f"service/{PREFIX}-grpc", f"configmap/{release.SET}")
    expect(any("was changed" in text for text in managed.events("mq", "RevertingDrift")), "no Event tells of the drift")
    expect(managed.broker_uids() == before, "the repair restarted brokers")


@test("declared.upgrading-the-operator-restarts-no-broker")
def operator_upgrade():
    before = managed.broker_uids(), mq.status()["release"]
    kubectl("patch", "crd/gantrybackups.gantry.dev", "--type=merge", "-p", '{"spec": {"names": {"shortNames": ["old"]}}}')
    managed.install_operator(image={"tag": cluster.next_tag(managed.state["tag"])}, namespaces=[release.NAMESPACE, "default"])
    expect("gbackup" in kubectl("get", "crd/gantrybackups.gantry.dev", "-o", "jsonpath={.spec.names.shortNames}"), "an old CRD")
    here("annotate", mq.resource, "gantry.dev/paused=true")
    mq.wait("Paused")
    here("annotate", mq.resource, "gantry.dev/paused-")
    mq.wait()
    expect(managed.helm_runs() == 0, "the new operator ran Helm")
    expect((managed.broker_uids(), mq.status()["release"]) == before, f"the cluster has changed: {mq.status()['release']}")
    account = f"--as=system:serviceaccount:{managed.OPERATOR}:{managed.OPERATOR}"
    installer = f"--as=system:serviceaccount:{release.NAMESPACE}:gantry-installer"
    for who, right in (
        (account, ["get", "secrets", "-n", release.NAMESPACE]),
        (account, ["create", "rolebindings", "-n", "kube-system"]),
        (account, ["create", "clusterrolebindings"]),
        (installer, ["get", "secrets", "-n", "default"]),
    ):
        expect(kubectl("auth", "can-i", who, *right, check=False).stdout.strip() == "no", f"{who} may {right}")


@test("declared.resources-in-other-namespaces")
def other_namespaces():
    reader = [
        "auth",
        "can-i",
        f"--as=system:serviceaccount:{release.NAMESPACE}:{PREFIX}-operator",
        "get",
        "secrets",
        "-n",
        "default",
    ]
    topic = yaml.safe_load(example("docs/operations/operator.md", "cluster: mq/mq", {"mq/mq": f"{release.NAMESPACE}/mq"}))
    try:
        managed.apply("GantryTopic", "nowhere", {}, "default")
        managed.apply("GantryTopic", "orders", {**topic["spec"], "deletionPolicy": "Delete"}, "default")
        rules = [{"resource": "Topic:own*", "actions": ["Create"]}]
        managed.apply("GantryUser", "shop", {"cluster": topic["spec"]["cluster"], "rules": rules}, "default")
        wait_for("gantrytopic/nowhere", "Ready", "NoSuchCluster", namespace="default")
        wait_for("gantrytopic/orders", "Ready", "NamespaceNotAllowed", "allowedNamespaces", namespace="default")
        expect(kubectl(*reader, check=False).stdout.strip() == "no", "the cluster reads a namespace that it does not serve")
        mq.change({"allowedNamespaces": ["default"]})
        for resource in ("gantrytopic/orders", "gantryuser/shop"):
            wait_for(resource, "Ready", "AsSpecified", namespace="default")
        expect("orders" in gantry("topic", "list"), "the topic is missing")
        user = managed.as_user(secret("shop-gantry-user", "default"))
        expect(not make_topic("own-topic", user) and "'code': 16" in make_topic("other", user), "the user has other rights")
    finally:
        kubectl("--namespace", "default", "delete", "gantrytopics,gantryusers", "--all")
    until("the topic to be deleted", lambda: "orders" not in gantry("topic", "list"), interval=1)
    until("the right to be revoked", lambda: kubectl(*reader, check=False).stdout.strip() == "no", interval=1)
    managed.install_operator()

    def zones():
        return {member.get("zone") for member in mq.status()["brokerSets"][0]["placement"]}

    until("the status to show three zones", lambda: len(zones() - {None}) == 3, detail=zones, interval=2)


def served_certificate(pod):
    code = "import ssl, sys; print(ssl.get_server_certificate((sys.argv[1], int(sys.argv[2]))))"
    return client_image.execute("python3", "-c", code, f"{pod}.{release.MEMBERS_SERVICE}", release.REMOTING).strip()


def age_authority():
    """Gives the CA a certificate that has spent all but a day of its life."""
    authority = secret(f"{PREFIX}-authority")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for key, text in {**authority, "index": "", "serial": "01\n"}.items():
            (folder / key).write_text(text)
        (folder / "ca.conf").write_text(
            f"[ca]\ndefault_ca=own\n[own]\ndatabase={name}/index\nserial={name}/serial\nnew_certs_dir={name}\n"
            "default_md=sha256\npolicy=any\ncopy_extensions=copy\n[any]\ncommonName=supplied\n"
        )
        run(
            "openssl",
            "x509",
            "-x509toreq",
            "-copy_extensions",
            "copy",
            "-in",
            folder / "tls.crt",
            "-signkey",
            folder / "tls.key",
            "-out",
            folder / "csr",
        )
        old = run(
            "openssl",
            "ca",
            "-batch",
            "-notext",
            "-selfsign",
            "-config",
            folder / "ca.conf",
            "-keyfile",
            folder / "tls.key",
            "-in",
            folder / "csr",
            "-startdate",
            "20200101000000Z",
            "-days",
            1,
        )
    here("patch", f"secret/{PREFIX}-authority", "-p", json.dumps({"stringData": {"tls.crt": old}}))


@test("declared.certificates-are-renewed-without-an-interruption")
def renewal():
    before, trusted = managed.broker_uids(), secret(f"{release.SET}-tls")
    with managed.under_load([*administrator(), f"AUTHORITY={trusted['ca.crt']}"]) as client:
        age_authority()
        here("create", "job", "renew", f"--from=cronjob/{PREFIX}-renew-tls")
        until("the renewal", lambda: secret(f"{release.SET}-tls") != trusted, interval=1)
        renewed = secret(f"{release.SET}-tls")
        expect(all(renewed[key] != trusted[key] for key in trusted), "not everything is renewed")
        for pod in release.members():
            here("annotate", f"pod/{pod}", "--overwrite", f"test/touched={time.time()}")  # the kubelet then updates its files
            until(f"{pod} to use it", lambda pod=pod: served_certificate(pod) == renewed["tls.crt"].strip(), interval=1)
        expect(not client.refusals, client.refusals[:3])
    expect(managed.broker_uids() == before, "brokers were restarted")


@test("declared.scheduled-backup-and-restore")
def backups():
    fill("saved")
    with bucket.serving() as (variables, authority):
        here("create", "secret", "generic", "bucket", *(f"--from-literal={key}={value}" for key, value in variables.items()))
        here("create", "secret", "generic", "bucket-ca", f"--from-literal=ca.crt={authority}")
        values = yaml.safe_load(
            example("docs/operations/backup.md", "schedule:", {"0 3 * * *": "* * * * *", "keep: 7": "keep: 1"})
        )
        # The schedule starts later: its backup could replace the requested one before that is seen as Completed.
        mq.change(managed.merged(values, {"backup": {"schedule": ""}}))
        here("apply", "-f", "-", text_in=example("docs/operations/backup.md", "kind: GantryBackup"))
        wait_for("gantrybackup/before-upgrade", "Ready", "Completed")
        mq.change(values)
        wait_for("gantrybackup/before-upgrade", "Ready", "Expired")
        mq.change({"backup": {"schedule": ""}})
        expect(mq.status()["lastBackup"]["name"].startswith(f"{PREFIX}-backup-"), mq.status())
        scheduled = release.get("gantrybackups", "-l", "gantry.dev/scheduled")["items"]
        expect("Completed" in [backup["status"]["phase"] for backup in scheduled], scheduled)

        spec = yaml.safe_load(example("docs/operations/backup.md", "restore:"))["spec"]
        copy = managed.Cluster("copy")
        wrong = {"restore": {"backup": "absent"}, "namesrv": {"replicas": 1}, "deletionPolicy": "Delete"}
        managed.apply("GantryCluster", "copy", managed.merged(spec, managed.QUICK, wrong))
        copy.wait("Restoring", "has no complete backup named absent")
        copy.change({"restore": {"backup": "latest"}})
    user = managed.as_user(secret(f"{PREFIX}-access"))
    consume = [
        "exec",
        "deployment/copy-gantry-operator",
        "-c",
        "console",
        "--",
        *user,
        "gantry",
        "consume",
        "saved",
        "--from",
        "earliest",
        "--body",
    ]
    expect(sorted(here(*consume).split()) == sorted(NUMBERS), "the restored cluster has other messages")
    until("three voters", lambda: copy.status().get("members") == "3/3", interval=1)
    copy.delete("copy")
    until(
        "its data to be deleted",
        lambda: "copy-" not in here("get", "pvc,secrets", "-o", "name"),
        detail=lambda: here("get", "pvc,secrets"),
    )
    expect(secret(f"{PREFIX}-access"), "the other cluster's Secret is gone")


@test("declared.a-backup-to-a-volume")
def backup_to_volume():
    claim = {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": "backups"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    }
    here("apply", "-f", "-", text_in=json.dumps(claim))
    mq.change({"backup": {"s3": None, "volume": {"claim": "backups"}}})
    here("delete", "jobs", "-l", "app.kubernetes.io/component=backup")
    managed.apply("GantryBackup", "on-a-volume", {})
    wait_for("gantrybackup/on-a-volume", "Ready", "Completed")


@test("declared.deleting-the-resource-keeps-the-data")
def deletion():
    fill("kept")
    password = secret(f"{PREFIX}-access")["password"]
    scale = ["--namespace", managed.OPERATOR, "scale", f"deployment/{managed.OPERATOR}"]
    kubectl(*scale, "--replicas=0")
    kubectl(
        "--namespace", managed.OPERATOR, "wait", "--for=delete", "pods", "-l", f"app.kubernetes.io/instance={managed.OPERATOR}"
    )
    mq.edit({"deletionPolicy": "Delete"})  # unseen, so it must not count
    here("delete", mq.resource)
    expect(sorted(managed.bodies("kept")) == sorted(NUMBERS), "the data path needs the resource or the operator")
    kubectl(*scale, "--replicas=1")
    until("the release to be uninstalled", lambda: not release.pods("broker"), interval=1)
    here("apply", "-f", MINIMAL)
    mq.wait()
    expect(sorted(managed.bodies("kept")) == sorted(NUMBERS), "messages are lost")
    expect(secret(f"{PREFIX}-access")["password"] == password, "the password has changed")

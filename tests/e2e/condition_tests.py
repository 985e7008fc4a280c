# SPDX-License-Identifier: Apache-2.0
"""A managed cluster repairs or reports what its manifest does not show: Secrets, the password in them, load balancers."""

import json
import subprocess
import tempfile

from harness import managed
from harness.load import until
from harness.shell import environment, run
from harness.site import PREFIX, SECURED, SINGLE, site
from page import example
from suite import expect, test

ACCESS, CERTIFICATE = f"{PREFIX}-access", f"{PREFIX}-broker-0-tls"


def values_of(mq, name):
    return managed.secret(name, mq.namespace) if mq.kubectl("get", "secret", name, "--ignore-not-found") else {}


def change(mq, name, **values):
    mq.kubectl("patch", "secret", name, "-p", json.dumps({"stringData": values}))


def is_accepted(mq, password):
    console = ("exec", f"deployment/{PREFIX}-operator", "-c", "console", "--")
    user = managed.as_user({"username": "admin", "password": password})
    return mq.kubectl(*console, *user, "gantry", "user", "list", check=False).returncode == 0


def restart_a_follower(mq):
    """It has to start with the Secrets as they are now, and to be accepted by the members that keep running."""
    pod = next(pod for pod in mq.brokers() if pod["metadata"]["labels"].get("gantry.dev/leader") != "true")["metadata"]
    mq.kubectl("delete", "pod", pod["name"], "--wait=false")
    until("a new pod", lambda: pod["uid"] not in mq.uids() and len(mq.uids()) == 3, 300, interval=2)
    mq.kubectl("wait", "--for=condition=Ready", f"pod/{pod['name']}", "--timeout=5m")
    mq.wait()


@test("conditions.deleted-and-broken-secrets-are-repaired")
def repaired():
    with site("secrets") as mq:
        mq.settle(SECURED)
        shared = {name: values_of(mq, name) for name in (ACCESS, f"{PREFIX}-members", f"{PREFIX}-authority")}
        old, names = values_of(mq, CERTIFICATE), values_of(mq, f"{PREFIX}-namesrv-tls")
        mq.kubectl("delete", "secrets", CERTIFICATE, *shared)
        change(mq, f"{PREFIX}-namesrv-tls", **{"tls.key": old["tls.key"]})
        new = until("a new certificate", lambda: values_of(mq, CERTIFICATE), detail=mq.condition, interval=2)
        mq.wait()
        expect(new["tls.crt"] != old["tls.crt"] and new["ca.crt"] == old["ca.crt"], "it is not a new one of the same CA")
        expect(values_of(mq, f"{PREFIX}-namesrv-tls")["tls.crt"] != names["tls.crt"], "the broken certificate stays")
        expect({name: values_of(mq, name) for name in shared} == shared, "values that the servers use were replaced")
        restart_a_follower(mq)

        change(mq, f"{PREFIX}-members", secret="short")
        mq.wait("SecretUnusable", f"Secret {PREFIX}-members needs at least 16 characters", kind="Stalled")
        mq.kubectl("delete", "secret", f"{PREFIX}-members")
        mq.wait()

        replace_authority(mq)
        expect(values_of(mq, CERTIFICATE)["ca.crt"] != old["ca.crt"], "the CA is the old one")
        restart_a_follower(mq)


def replace_authority(mq):
    """The commands of the manual. Its pauses wait for the kubelet, which is hurried here."""
    script = example("docs/operations/access.md", "new-ca.crt", {"-n mq": f"-n {mq.namespace}", "sleep 120": "echo pause; read"})
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "env": environment()}
    with tempfile.TemporaryDirectory() as folder, subprocess.Popen(["bash", "-ec", script], cwd=folder, **pipes) as shell:
        for line in shell.stdout:
            if line == "pause\n":
                await_files(mq)
                print(file=shell.stdin, flush=True)
    expect(shell.returncode == 0, "the commands have failed")
    mq.wait()


def await_files(mq):
    own, trusted = ("tls.crt", "/etc/gantry-tls/tls.crt"), ("ca.crt", "/etc/gantry-trust/ca.crt")
    for component, name, (key, path) in (
        ("broker", CERTIFICATE, own),
        ("broker", CERTIFICATE, trusted),
        ("namesrv", f"{PREFIX}-namesrv-tls", own),
        ("operator", CERTIFICATE, trusted),
    ):
        mq.await_file(component, path, values_of(mq, name)[key])


@test("conditions.the-administrators-password-follows-its-secret")
def password():
    with site("password") as mq:
        mq.settle(SECURED, SINGLE)
        before, new = values_of(mq, ACCESS), "0123456789abcdef0123"
        change(mq, ACCESS, password=new)
        until("the new password", lambda: is_accepted(mq, new), interval=3)
        expect(not is_accepted(mq, before["password"]), "the old password still works")

        mq.kubectl("annotate", "gantry/mq", "gantry.dev/paused=true")
        mq.wait("Paused")
        change(mq, ACCESS, password=before["password"])
        mq.wait("PasswordNotApplied", "paused", kind="Degraded")
        mq.kubectl("delete", "secrets", ACCESS, "gantry.secrets.mq")
        mq.kubectl("annotate", "gantry/mq", "gantry.dev/paused-")
        mq.wait("SecretUnusable", f"Secret {ACCESS} was deleted", kind="Stalled")
        mq.declare(SECURED, SINGLE, {"broker": {"config": {"fileReservedTime": "5d"}}})
        mq.wait("Failed", "create it again with the keys")
        expect(not values_of(mq, ACCESS), "a hook has made passwords that the servers do not know")
        mq.kubectl("create", "secret", "generic", ACCESS, *(f"--from-literal={key}={value}" for key, value in before.items()))
        mq.wait()
        until("the Secret's password", lambda: is_accepted(mq, before["password"]), interval=3)
        mq.wait("AllMembersFollow", kind="Degraded")


@test("conditions.a-load-balancer-needs-an-address")
def load_balancer():
    zone = {"broker": {"podLabels": {"topology.kubernetes.io/zone": "east"}}}  # as Kubernetes 1.35 sets it
    with site("balancer") as mq:
        mq.declare(SINGLE, zone, {"external": {"enabled": True, "type": "LoadBalancer"}})
        mq.wait("WaitingForLoadBalancer", f"{PREFIX}-namesrv-external")
        services = [each["metadata"]["name"] for each in mq.get("services") if each["spec"]["type"] == "LoadBalancer"]
        mq.wait("NoLoadBalancer", services[-1], kind="Stalled")
        for number, name in enumerate(services):
            status = {"status": {"loadBalancer": {"ingress": [{"hostname": f"balancer-{number}.invalid"}]}}}
            mq.kubectl("patch", "service", name, "--subresource=status", "--type=merge", "-p", json.dumps(status))
        mq.wait()
        expect(mq.kubectl("exec", f"{PREFIX}-broker-0-0", "--", "printenv", "ROCKETMQ_ZONE").strip() == "east", "no zone")

        token = values_of(mq, f"{PREFIX}-console")
        mq.kubectl("delete", "secret", f"{PREFIX}-console")
        expect(until("a new token", lambda: values_of(mq, f"{PREFIX}-console"), interval=2) != token, "the old token")
        mq.wait()


@test("conditions.procedures-written-for-helm")
def procedures():
    with site("manual") as mq:
        mq.settle()
        mq.create_topic("kept")
        mq.gantry("produce", "kept", text_in="one\n")
        expect(f"{PREFIX}-namesrv" in mq.helm("status", "mq"), "the notes are missing")
        mq.kubectl("annotate", "gantry/mq", "gantry.dev/paused=true")
        mq.wait("Paused")
        mq.kubectl("scale", f"statefulset/{PREFIX}-broker-0", "--replicas=0")
        until("the brokers to stop", lambda: not mq.brokers(), 300, interval=2)
        mq.kubectl("annotate", "gantry/mq", "gantry.dev/paused-")
        until("the brokers to start", lambda: len(mq.brokers()) == 3, 300, mq.condition, interval=2)
        mq.wait()
        mq.expect_served("kept", ["one"])
        verify_a_store(mq)


def verify_a_store(mq):
    pod = f"{PREFIX}-broker-0-0"
    words = {
        "-n mq": f"-n {mq.namespace}",
        "POD -it": f"{pod} -i --container=shell",
        "registry.example.com/gantry/cli:v1": f"gantry/cli:{managed.state['tag']}",
    }
    shell = example("docs/operations/kubernetes.md", "--custom=store.json", words)
    with tempfile.TemporaryDirectory() as folder:
        run("bash", "-ec", f"cd {folder}\n{shell}", text_in="gantry log verify --live /var/lib/gantry/store; exit\n")
    logs = ("logs", pod, "--container=shell")  # kubectl detaches at the end of its input
    until("the verdict", lambda: "Every record is intact" in mq.kubectl(*logs), detail=lambda: mq.kubectl(*logs), interval=1)

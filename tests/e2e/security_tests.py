# SPDX-License-Identifier: Apache-2.0
"""A release with access control and TLS: how it is installed or switched on, and how its secrets are replaced under load."""
import base64
import contextlib
import json
import uuid

from acknowledged import Acknowledged
from bad_input_tests import NAMESPACE, RELEASE, installed, options
from console_tests import ask_console
from harness import client_image, release
from harness.load import QUEUES, RECORDER, Client, until
from harness.shell import kubectl, kubectl_json, run, say
from page import example
from suite import expect, test

NAME = f"{RELEASE}-gantry"
DOMAIN = f"{NAMESPACE}.svc.cluster.local"
NAME_SERVER = f"{NAME}-namesrv.{DOMAIN}:9876"
PODS = [f"{NAME}-broker-0-{n}" for n in range(3)]
MEMBERS = [f"{pod}.{NAME}-broker-0.{DOMAIN}:{release.REMOTING}" for pod in PODS]
THREE = ["broker.replicas=3", "broker.minReadySeconds=0", "namesrv.minReadySeconds=0", "broker.drain.lingerSeconds=1"]
DEFAULT = [*THREE, "security.enabled=auto"]  # the harness switches it off otherwise
NO_PERMISSION = "'code': 16"
TOPIC = "orders"


def helm(*arguments, **more):
    return run("helm", "--namespace", NAMESPACE, *arguments, **more)


def here(*arguments, **more):
    return kubectl("--namespace", NAMESPACE, *arguments, **more)


def upgrade(*settings):
    helm("upgrade", RELEASE, release.CHART, *options(settings))
    release.wait_for_rollout(RELEASE, NAMESPACE, timeout_s=300)


def secret(name):
    data = kubectl_json("--namespace", NAMESPACE, "get", "secret", name)["data"]
    return {key: base64.b64decode(value).decode() for key, value in data.items()}


def as_user(name):
    """What comes before the command of a client with TLS and the user in that Secret."""
    user, authority = secret(name), secret(f"{NAME}-broker-0-tls")["ca.crt"]
    return ["env", f"GANTRY_USER={user['username']}", f"GANTRY_PASSWORD={user['password']}", f"AUTHORITY={authority}", "PATIENCE=10"]


def make_topic(name, user=()):
    """What the client was told, or nothing."""
    return client_image.execute(*user, "python3", "-c", "import sys; from recorder import make_topic; make_topic(*sys.argv[1:3], 1)",
                                NAME_SERVER, name, check=False).stderr


def expect_refused(name, user=()):
    until(f"{name} to be refused", lambda: NO_PERMISSION in make_topic(name, user), 60, lambda: make_topic(name, user), interval=1)


def apply(kind, name, spec):
    here("apply", "-f", "-", text_in=json.dumps({"apiVersion": "gantry.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}))
    here("wait", "--for=condition=Ready", "--timeout=120s", f"{kind}/{name}")


def make_user(name):
    apply("GantryUser", name, {"rules": [{"resource": f"Topic:{TOPIC}*", "actions": ["Pub", "Create"]}]})
    return as_user(f"{name}-gantry-user")


def certificate_of(address):
    return client_image.execute("python3", "-c", "import ssl, sys; print(ssl.get_server_certificate((sys.argv[1], int(sys.argv[2]))))",
                                *address.rsplit(":", 1)).strip()


def takes_token(token):
    question = f"exec 3<>/dev/tcp/127.0.0.1/5557; printf 'DELETE /v1/maintenance HTTP/1.0\\r\\nAuthorization: Bearer {token}\\r\\n\\r\\n' >&3; cat <&3"
    return " 401 " not in here("exec", PODS[0], "-c", "broker", "--", "bash", "-c", question)


def refresh_volumes():
    """The kubelet would do it within a minute or two; for a pod that has changed, it does so at once."""
    here("annotate", "pods", "--field-selector=status.phase=Running", "--overwrite", f"refreshed={uuid.uuid4()}", check=False)


@contextlib.contextmanager
def load(recorders, user=()):
    until("the release to serve", lambda: not make_topic(f"{TOPIC}-probe", user), detail=lambda: make_topic(f"{TOPIC}-probe", user), interval=1)
    recorder = Client("recorder", [*user, *RECORDER], TOPIC, str(QUEUES), consumes=False, of=NAME_SERVER)
    recorders.append(recorder)
    try:
        recorder.wait_for_more(20)
        yield recorder
        recorder.wait_for_more(20)
    finally:
        recorder.end()


def renew_certificates():
    servers = {f"{NAME}-namesrv-tls": [NAME_SERVER], f"{NAME}-broker-0-tls": MEMBERS}
    here("delete", "secrets", *servers)
    upgrade(*DEFAULT)
    for name, addresses in servers.items():
        fresh = secret(name)["tls.crt"].strip()
        until(f"servers to show the new {name}", lambda: refresh_volumes() or all(certificate_of(a) == fresh for a in addresses), interval=1)


def replace_inner_secrets():
    """The password of the brokers and the HTTP token, in three steps."""
    old = secret(f"{NAME}-access")
    new = {key: uuid.uuid4().hex for key in ("members-password", "http-token")}
    holders = [*PODS, f"{NAME}-namesrv-0", f"deployment/{NAME}-operator"]
    for step in ((old, new), (new, old), (new,)):
        values = {key: "\n".join(secrets[key] for secrets in step) for key in new}
        here("patch", "secret", f"{NAME}-access", "-p", json.dumps({"stringData": values}))
        until("all pods to have the Secret", lambda: refresh_volumes() or all(
            here("exec", pod, "--", "cat", "/etc/gantry-access/members/password").strip() == values["members-password"] for pod in holders), interval=1)
    until("only the new token to count", lambda: takes_token(new["http-token"]) and not takes_token(old["http-token"]))


def expect_nothing_lost(recorders):
    acked = Acknowledged(*(recorder.acked for recorder in recorders))
    acked.assert_no_place_twice()
    lines = "".join(f"{queue} {offset} {body}\n" for (queue, offset), body in acked.items())
    missing = json.loads(client_image.execute(*as_user(f"{NAME}-access"), "python3", "/clients/python/check.py", TOPIC, str(QUEUES),
                                              *MEMBERS, text_in=lines))
    say(f"    acknowledged {len(acked)}, lost {sum(map(len, missing.values()))}, asked of {len(missing)} members")
    expect(not any(missing.values()), {member: wrong[:3] for member, wrong in missing.items()})


def expect_helm_test():
    tested = helm("test", RELEASE, "--logs", "--timeout", "3m")
    expect("messages sent and received" in tested, tested)


def expect_console_for_users():
    admin = secret(f"{NAME}-access")
    for password, status in (("guess", 401), (admin["password"], 200)):
        proof = "Basic " + base64.b64encode(f"{admin['username']}:{password}".encode()).decode()
        answer = ask_console(RELEASE, NAMESPACE, "api/members", proof=proof)
        expect(answer[0] == status, answer)
    expect(ask_console(RELEASE, NAMESPACE, "api/topics")[0] == 401, "a stranger may read")


@test("security.is-switched-on-and-its-secrets-are-replaced-under-load")
def life():
    recorders = []
    with installed(*THREE):
        release.wait_for_rollout(RELEASE, NAMESPACE)
        hasty = helm("upgrade", RELEASE, release.CHART, *options([*THREE, "security.enabled=true"]), check=False)
        expect("security.enforce=false" in hasty.stderr, f"one step is not refused: {hasty}")
        with load(recorders):
            upgrade(*DEFAULT)
        first = make_user("first")
        with load(recorders, first):
            upgrade(*DEFAULT, "security.enforce=true")
        expect_refused("anonymous")
        expect_refused("without-a-rule", first)
        expect(not takes_token("none"), "whoever is in the pod's network may take the broker out of service")
        with load(recorders, make_user("second")) as recorder:
            before = len(recorder.refusals)
            here("delete", "gantryuser", "first")
            expect_refused(f"{TOPIC}-of-a-deleted-user", first)
            renew_certificates()
            replace_inner_secrets()
            expect_refused("anonymous-after-an-upgrade-with-the-defaults")
        errors = recorder.refusals[before:]
        say(f"    while a user, certificates, the brokers' password and the token were replaced: {len(recorder.acked)} sent, {len(errors)} errors")
        expect(not errors, errors[:3])
        apply("GantryTopic", "after", {})
        expect_helm_test()
        expect_nothing_lost(recorders)


@test("security.a-new-release-may-require-tls")
def required():
    command = example("docs/operations/access.md", "helm install", {" mq ": f" {RELEASE} "})
    with installed(*THREE, "security.enabled=true", "security.tls.required=true", command=command):
        release.wait_for_rollout(RELEASE, NAMESPACE)
        user = make_user("billing")
        until("the user to be served", lambda: not make_topic(TOPIC, user), detail=lambda: make_topic(TOPIC, user), interval=1)
        expect(make_topic(TOPIC, [word for word in user if not word.startswith("AUTHORITY")]), "a client without TLS is served")
        here("wait", "--for=jsonpath={.status.members}=3/3", "--timeout=120s", f"gantrycluster/{NAME}")  # the operator asks over HTTPS
        expect_helm_test()
        users = run(release.CHART.parents[1] / "cli/kubectl-gantry", "-n", NAMESPACE, "user", "list", text_in="")
        expect("billing" in users, users)
        expect_console_for_users()
        for address in (f"{PODS[0]}.{NAME}-broker-0.{DOMAIN}:5559", f"{NAME}-operator.{DOMAIN}:5560"):
            expect(certificate_of(address) == secret(f"{NAME}-http-tls")["tls.crt"].strip(), f"{address} shows another certificate")


@test("security.images-list-what-is-in-them")
def bill_of_materials():
    def inside(*command):
        return kubectl("--namespace", release.NAMESPACE, "exec", release.members()[0], "-c", "broker", "--", *command)
    listed = {part["name"]: part["version"] for part in json.loads(inside("cat", "/usr/share/doc/gantry/sbom.cdx.json"))["components"]}
    base = dict(line.split() for line in inside("dpkg-query", "-W", "-f", "${Package} ${Version}\\n").splitlines())
    added = set(inside("ls", "/var/lib/dpkg/status.d").split())
    expect(base.items() <= listed.items() and added <= listed.keys(), (base.items() - listed.items(), added - listed.keys()))
    notice = inside("cat", "/usr/local/lib/gantry-broker/NOTICE")
    expect(f"Version: {listed['gcc-runtime']}" in notice, notice)

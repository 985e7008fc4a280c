# SPDX-License-Identifier: Apache-2.0
"""The examples of the README and of docs/operations that need a cluster, as they stand there. They get a release of their own."""
import re
import tempfile
from pathlib import Path

from harness import release
from harness.load import until
from harness.reader import Reader
from harness.shell import CommandFailed, kubectl_json, run
from page import example, missing_lines
from suite import expect, test

NAMESPACE = f"{release.NAMESPACE}-examples"
POD = "mq-gantry-broker-0-0"
QUICKLY = "--set broker.minReadySeconds=0,namesrv.minReadySeconds=0,broker.drain.lingerSeconds=1"


def get(*arguments):
    return kubectl_json("--namespace", NAMESPACE, "get", *arguments)


def in_tool_pod(reader, commands):
    image = release.pods("broker")[0]["spec"]["containers"][0]["image"].rsplit("/", 1)[0] + f"/cli:{release.tag()}"
    shell = example("docs/operations/kubernetes.md", "run gantry-cli", {" -it ": " -i ", "registry.example.com/gantry/cli:v1": image})
    return reader.follow(shell, text_in=f"set -e\n{commands}\n")


def broker_sets(reader):
    """Those that the NameServers know. The command fails while one of them does not answer."""
    try:
        return set(re.findall(r"\bbroker-\d+\b", in_tool_pod(reader, "gantry cluster")))
    except CommandFailed:
        return None


def follow_both(reader, commands):
    """Lines with `gantry` run in a pod, and the others here, after them."""
    lines = commands.splitlines()
    said = in_tool_pod(reader, "\n".join(line for line in lines if line.startswith("gantry ")))
    return said + reader.follow("\n".join(line for line in lines if not line.startswith("gantry ")))


def install(reader):
    commands = example("docs/operations/kubernetes.md", "helm install")
    for line in example("README.md", "helm install").splitlines():
        expect(line in commands, f"the README says something else: {line}")
    said = reader.follow(re.sub(r"^\./dev image .*", "", commands))  # the images were built before the first test
    expect("messages sent and received" in said, said)
    release.wait_for_rollout("mq", NAMESPACE)
    said = in_tool_pod(reader, "gantry cluster")
    expect(all(re.search(rf"shop +broker-{n} +0 +leader", said) for n in range(2)), said)


def look_at_members(reader):
    expect("Ready" in reader.follow(example("docs/operations/kubernetes.md", "describe pod POD", {"POD": POD})), "no such pod")
    said = reader.follow(example("docs/operations/kubernetes.md", "exec POD", {"POD": POD}))
    expect("200 OK" in said, said)
    for commands in (example("docs/operations/kubernetes.md", "gantry cluster members"),
                     example("docs/operations/runbooks.md", "gantry cluster members", {"SET": "broker-0"})):
        said = follow_both(reader, commands)
        expect("leader" in said and "mq-gantry-broker-0-2" in said, said)
    hook = next(c for c in get("pod", POD)["spec"]["containers"] if c["name"] == "broker")["lifecycle"]["preStop"]["exec"]["command"]
    shown = example("docs/reference/sidecar.md", "gantry-sidecar drain", {"--linger 12": "--linger 1"})
    expect(" ".join(hook).endswith(shown.strip()), f"the hook is {hook}")


def drain_by_hand(reader):
    in_tool_pod(reader, "gantry topic create orders --queues 8; gantry group create billing")
    follow_both(reader, example("docs/operations/kubernetes.md", "broker.dropSets"))

    def pods():
        return reader.follow("kubectl -n mq get pods")

    until("the pods of the set to end", lambda: "broker-1-" not in pods(), detail=pods, interval=1)
    until("the NameServers to forget it", lambda: broker_sets(reader) == {"broker-0"}, interval=1)
    reader.options += " --set broker.sets=1"
    release.wait_for_rollout("mq", NAMESPACE)


def use_the_operator(reader, folder):
    reader.follow(example("docs/operations/operator.md", "--force-conflicts"))
    said = reader.follow(example("docs/operations/operator.md", "apply -f operator-config/samples"))
    expect("payments" in said and "billing" in said, said)
    shown = example("docs/operations/operator.md", "DISK %", {"mq-…": "mq-gantry", "5m    4s": ""})

    def table():
        return re.sub(r"[\dhms]+ +\d+s *$", "", reader.follow("kubectl -n mq get gantry --show-kind"), flags=re.M)

    until("the table of the page", lambda: not missing_lines(shown, table()), detail=table, interval=1)
    reader.follow("kubectl -n mq apply -f -", text_in=example("docs/operations/operator.md", "topic: Payments_v2"))
    reader.follow("kubectl -n mq wait --for=condition=Ready gantrytopic/payments")

    before = get("pod", POD)["metadata"]["uid"]
    said = reader.follow(f"cd {folder}\n" + example("docs/operations/operator.md", "kubectl gantry"))
    expect("Payments_v2" in said and (folder / "gantry-report.tar.gz").exists(), said)
    reader.follow(example("docs/operations/kubernetes.md", "until all pods are replaced"))
    expect(get("pod", POD)["metadata"]["uid"] != before, "the commands did not wait for the restart")


def open_and_close(reader, folder):
    (folder / "policy.yaml").write_text(example("docs/reference/ports.md", "networkPolicy"))
    reader.options += f" -f {folder}/policy.yaml"
    said = reader.follow(example("docs/operations/kubernetes.md", "external.enabled"))
    expect("NAMESRV_ADDR" in said, said)
    expect(get("service", "mq-gantry-namesrv-external")["spec"]["type"] == "LoadBalancer", "it is no load balancer")
    peers = [peer for rule in get("networkpolicy", "mq-gantry-broker-0")["spec"]["ingress"] for peer in rule["from"]]
    expect({"ipBlock": {"cidr": "192.0.2.0/24"}} in peers, peers)


@test("examples.from-the-installation-to-the-outside")
def pages():
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "values.yaml").write_text(example("docs/operations/kubernetes.md", "clusterName"))
        reader = Reader(NAMESPACE, QUICKLY, f"-f {folder}/values.yaml")
        try:
            install(reader)
            look_at_members(reader)
            drain_by_hand(reader)
            use_the_operator(reader, folder)
            open_and_close(reader, folder)
        finally:
            run("helm", "--namespace", NAMESPACE, "uninstall", "mq", "--ignore-not-found", check=False)
            release.delete_namespace(NAMESPACE)

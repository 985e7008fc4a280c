# SPDX-License-Identifier: Apache-2.0
"""The NetworkPolicies of the chart with a plugin that enforces them, and Services of the type LoadBalancer."""
import contextlib
import json
import time

from bad_input_tests import NAMESPACE, RELEASE, installed
from external_tests import mqadmin_at
from fault_tests import leader, namespaced, scene
from harness import client_image, load, outside, policies, release
from harness.load import delete_pods, until
from harness.shell import ROOT, kubectl, kubectl_json, run, say
from suite import expect, test

PORTS = {"broker": (10911, 10909, 8081, 10912, 5557, 5559), "namesrv": (9876, 5558), "operator": (5560, 5561, 5580)}
# The table of docs/reference/ports.md, by the key of networkPolicy that names a pod.
ALLOWED = {"nobody": set(), "prometheus": {5557, 5559, 5558, 5560}, "keda": {5561}, "console": {5580},
           "clients": {10911, 10909, 8081, 9876}}


def open_ports():
    """As the pod of the clients sees them."""
    addresses = [f"{release.pods(component)[0]['status']['podIP']}:{port}" for component, ports in PORTS.items() for port in ports]
    return set(map(int, client_image.execute("python3", "/clients/python/open_ports.py", *addresses).split()))


@contextlib.contextmanager
def with_policies():
    def upgrade(values):
        release.helm("upgrade", release.NAME, release.CHART, "--reuse-values", "--set-json", f"networkPolicy={json.dumps(values)}")

    api_server = {"to": [{"ipBlock": {"cidr": f"{outside.node_address()}/32"}}], "ports": [{"protocol": "TCP", "port": 6443}]}
    peers = {role: [{"podSelector": {"matchLabels": {"role": role}}}] for role in ALLOWED if role != "nobody"}
    with policies.enforced():
        upgrade({"enabled": True, "egress": [api_server], **peers})
        try:
            yield
        finally:
            upgrade({"enabled": False})


@test("network.policies-let-in-only-those-who-are-named")
def network_policies():
    everything = {port for ports in PORTS.values() for port in ports}
    expect(open_ports() == everything, f"without policies, only {open_ports()} are open, so this test would prove little")
    scene.end()  # its clients would be locked out for a while
    with with_policies():
        for role, allowed in ALLOWED.items():
            namespaced("label", "--overwrite", "pod", client_image.POD, f"role={role}")
            until(f"the ports {sorted(allowed)} to be all that is open for {role}", lambda: open_ports() == allowed, 60,
                  detail=lambda: f"open are {sorted(open_ports())}")
        with scene.fault("leader deleted behind NetworkPolicies"):
            delete_pods(leader())


def fail_over(inside, names, topic):
    """The Java client keeps its addresses, and receives every message that was acknowledged."""
    client = load.Client("Java client outside", [*inside, *client_image.java_command()], topic, load.PAUSE_MS, names=names)
    try:
        client.wait_for_more(200)
        began = time.monotonic()
        leading, = kubectl_json("--namespace", NAMESPACE, "get", "pods", "-l", f"{release.LEADER_LABEL}=true")["items"]
        kubectl("--namespace", NAMESPACE, "delete", "pod", leading["metadata"]["name"], "--wait=false")
        until("the leader's pod to go", lambda: leading["metadata"]["uid"] not in kubectl("--namespace", NAMESPACE, "get", "pods", "-o", "jsonpath={..uid}"))
        client.wait_for_more(200)
        say(f"leader deleted behind a load balancer: gaps: {client.gap_text(began)}")
        load.wait_until_received(dict(client.acked), [client])
    finally:
        client.end()


@test("network.clients-outside-use-the-load-balancers")
def load_balancer():
    """The test gives out the addresses, as a cloud's controller would; kube-proxy then serves them."""
    with outside.place() as inside, installed("external.type=LoadBalancer", "broker.replicas=3"):
        services = [service["metadata"]["name"] for service in kubectl_json("--namespace", NAMESPACE, "get", "services")["items"]
                    if service["spec"]["type"] == "LoadBalancer"]
        given = dict(zip(services, outside.further_addresses(inside, len(services))))
        for service, address in given.items():
            kubectl("--namespace", NAMESPACE, "patch", "service", service, "--subresource=status", "--type=merge",
                    "--patch", json.dumps({"status": {"loadBalancer": {"ingress": [{"ip": address}]}}}))
        release.wait_for_rollout(RELEASE, NAMESPACE)
        names = outside.from_notes("NAMESRV_ADDR", RELEASE, NAMESPACE)
        broker = next(address for service, address in given.items() if "broker" in service)

        def brokers():
            return mqadmin_at(inside, names, "clusterList")
        until("the address of the broker's load balancer", lambda: f"{broker}:{release.REMOTING}" in brokers(), interval=1,
              detail=brokers)
        for arguments in (("topic", "create", "balanced"), ("produce", "balanced", "through-the-balancer")):
            run(*inside, "env", f"NAMESRV_ADDR={names}", ROOT / "build/release/bin/gantry", *arguments)
        said = mqadmin_at(inside, names, "printMsg", "-t", "balanced", vip_channel=True)
        expect("through-the-balancer" in said, f"the message is not in: {said}")
        fail_over(inside, names, "balanced")

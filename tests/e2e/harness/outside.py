# SPDX-License-Identifier: Apache-2.0
"""A network namespace of this machine that reaches one address of the cluster and nothing else of it: that of a node."""
import contextlib
import subprocess
from pathlib import Path

from harness import release
from harness.shell import kubectl, kubectl_json, run
from suite import Skip

NETWORK = "198.51.100"
GATE, PLACE = f"{NETWORK}.1", f"{NETWORK}.2"
LINK = "gantry-outside"


def node_address():
    addresses = kubectl_json("get", "nodes")["items"][0]["status"]["addresses"]
    return next(a["address"] for a in addresses if a["type"] == "InternalIP")


def require_own_node():
    node = node_address()
    if f" {node}/" not in run("ip", "-4", "-o", "address"):
        raise Skip(f"the node {node} is another machine, which a network made here does not lead to")
    return node


@contextlib.contextmanager
def place():
    """The command prefix that runs a program there."""
    node = require_own_node()
    holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec sleep infinity"], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE)
    try:
        if not holder.stdout.readline():
            raise Skip("cannot make a network namespace")
        inside = ["nsenter", f"--net=/proc/{holder.pid}/ns/net"]
        run("ip", "link", "add", LINK, "type", "veth", "peer", "name", "eth0", "netns", holder.pid)
        run("ip", "address", "add", f"{GATE}/30", "dev", LINK)
        run("ip", "link", "set", LINK, "up")
        run(*inside, "ip", "address", "add", f"{PLACE}/30", "dev", "eth0")
        run(*inside, "ip", "link", "set", "eth0", "up")
        run(*inside, "ip", "route", "add", node, "via", GATE)
        Path(f"/proc/sys/net/ipv4/conf/{LINK}/forwarding").write_text("1\n")
        # As a router in front of a node has it; Docker and the cluster of the tests let nobody else through.
        for way in ("-i", "-o"):
            run("iptables", "-w", "-I", "FORWARD", way, LINK, "-j", "ACCEPT")
        yield inside
    finally:
        for way in ("-i", "-o"):
            run("iptables", "-w", "-D", "FORWARD", way, LINK, "-j", "ACCEPT", check=False)
        run("ip", "link", "delete", LINK, check=False)  # it would go with the namespace, but later
        holder.kill()
        holder.wait()


def further_addresses(inside, count):
    """Addresses of the node that only this place reaches. They go with it."""
    addresses = [f"{NETWORK}.{10 + n}" for n in range(count)]
    for address in addresses:
        run("ip", "address", "add", f"{address}/32", "dev", LINK)
        run(*inside, "ip", "route", "add", address, "via", GATE)
    return addresses


def name_server():
    return from_notes("NAMESRV_ADDR")


def from_notes(variable, name=release.NAME, namespace=release.NAMESPACE):
    """What the notes of the release tell clients outside to use."""
    notes = run("helm", "--namespace", namespace, "get", "notes", name)
    line = next(line.strip() for line in notes.splitlines() if f"export {variable}=" in line)
    return run("bash", "-c", f"{line}; echo ${variable}").strip()


def pod_address(pod):
    return kubectl("--namespace", release.NAMESPACE, "get", "pod", pod, "-o", "jsonpath={.status.podIP}")

# SPDX-License-Identifier: Apache-2.0
"""Clients in pods that send and consume all the time, and what the members of the broker set have of it."""
import json
import subprocess
import tempfile
import threading
import time

import machine_pauses
from acknowledged import Acknowledged
from client_lines import ClientLines
from harness import client_image, cluster, release
from harness.shell import CommandFailed, environment, kubectl, say

QUEUES = 4
PAUSE_MS = "5"  # of the Java client between two messages: each check asks every member for all there ever were
WAIT_SECONDS = 180
JAVA = client_image.java_command(client_image.IN_POD)
GO = ["/clients/go-steady"]
RECORDER = ["python3", "/clients/python/recorder.py"]


class Client(ClientLines):
    """A program in the pod of the clients that says what ClientLines reads, and ends when its standard input does. With
    `names`, the address of a NameServer for it, it runs here. `of`: the NameServer of another release in the cluster."""

    def __init__(self, name, command, topic, *more, consumes=True, names=None, of=None):
        super().__init__(here=cluster.is_local())
        if self.here:
            machine_pauses.disk.start()  # the chart has SYNC_FLUSH
        self.name, self.topic, self.consumes = name, topic, consumes
        self.errors = tempfile.TemporaryFile("w+")
        in_pod = ["kubectl", "--namespace", release.NAMESPACE, "exec", "--stdin", client_image.POD, "--"]
        self.process = subprocess.Popen(
            [*([] if names else in_pod), *command, names or of or release.name_server(), topic, *more],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.errors, text=True, env=environment())
        self.thread = threading.Thread(target=self.read, args=(self.process.stdout,), daemon=True)
        self.thread.start()

    def said(self):
        self.errors.seek(0)
        return self.errors.read()[-2000:]

    def wait_for_more(self, count, seconds=WAIT_SECONDS):
        until(f"{count} more messages of the {self.name}", self.more(count, self.consumes), seconds,
              lambda: f"refused: {self.refusals[-3:]}, on stderr: {self.said()}",
              broken=lambda: self.process.poll() is not None)

    def end(self):
        self.process.stdin.close()
        try:
            status = self.process.wait(WAIT_SECONDS)
        except subprocess.TimeoutExpired:
            self.process.kill()
            status = self.process.wait()
        self.thread.join(WAIT_SECONDS)
        if status != 0:
            raise CommandFailed(f"the {self.name} ended with {status}: {self.said()}")


def until(what, condition, seconds=WAIT_SECONDS, detail=lambda: "", broken=lambda: False, interval=0.2):
    """The first true value of the condition. CommandFailed when it takes too long or cannot become true any more."""
    end = time.monotonic() + seconds
    while True:
        value = condition()
        if value:
            return value
        if broken() or time.monotonic() > end:
            raise CommandFailed(f"waited for {what}: {'it cannot come any more' if broken() else f'{seconds} s'}; {detail()}")
        time.sleep(interval)


def delete_pods(*which, options=()):
    """Until they are gone. `which`: names, or -l and a selector. `kubectl delete` alone may wait for ever when the next pod
    of a name is there at once (kubernetes/kubernetes#135562)."""
    found = release.get("pods", *which)
    old = {pod["metadata"]["uid"] for pod in found.get("items", [found])}
    kubectl("--namespace", release.NAMESPACE, "delete", "pods", *which, "--wait=false", *options)
    until(f"the pods {which} to go", lambda: not old & {pod["metadata"]["uid"] for pod in release.get("pods")["items"]})


def lost(topic, acked):
    """Member -> acknowledged messages that it lacks. Members that are behind are waited for first."""
    goal = max(node["log"]["committed"] for node in map(release.node, release.members()))
    for member in release.members():
        until(f"{member} to have the log up to {goal}", lambda: release.node(member)["log"]["committed"] >= goal,
              detail=lambda: release.node(member))
    lines = "".join(f"{queue} {offset} {body}\n" for (queue, offset), body in acked.items())
    hosts = [f"{member}.{release.MEMBERS_SERVICE}" for member in release.members()]
    # The cluster's DNS learns of new pods a little later, and of none while the API server is away.
    until("all members to be known by name", lambda: client_image.execute("getent", "hosts", *hosts, check=False).returncode == 0,
          interval=1, detail=lambda: client_image.execute("getent", "hosts", *hosts, check=False).stdout)
    members = [f"{host}:{release.REMOTING}" for host in hosts]
    return json.loads(client_image.execute("python3", "/clients/python/check.py", topic, str(QUEUES), *members, text_in=lines))


def check(topic, clients):
    """Every acknowledged message on every member, or a failure that names some that are not there."""
    acked = Acknowledged(*(client.acked for client in clients))
    acked.assert_no_place_twice()
    if not acked:
        raise CommandFailed("nothing was acknowledged")
    missing = lost(topic, acked)
    total = sum(len(wrong) for wrong in missing.values())
    say(f"    acknowledged {len(acked)}, lost {total}, asked of {len(missing)} members")
    if total or len(missing) != release.BROKERS:
        raise CommandFailed(f"acknowledged and lost: { {member: (len(wrong), wrong[:3]) for member, wrong in missing.items()} }")
    return acked


def wait_until_received(acked, clients):
    """All of these, by each client that consumes: nobody is forgotten by a rebalance."""
    bodies = set(acked.values())
    for client in clients:
        if client.consumes:
            until(f"the {client.name} to get every acknowledged message", lambda: bodies <= client.got,
                  detail=lambda: f"{len(bodies - client.got)} have not come, such as {sorted(bodies - client.got)[:3]}")

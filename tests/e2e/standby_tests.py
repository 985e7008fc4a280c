# SPDX-License-Identifier: Apache-2.0
"""Two GantryClusters in two namespaces, which know only each other's node ports and share a bucket."""

import json

from libraries import yaml
from harness import bucket, managed, nodes, outside
from harness.load import until
from harness.shell import run, say
from harness.site import PREFIX, SECURED, SENDER, site
from page import example
from suite import expect, test

# Of the NameServers and the broker set. Kubernetes assigns such low ports last.
PORTS = {"east": (30021, 30025), "west": (30031, 30035)}
BUCKET = {"secret": "bucket", "caSecret": "bucket-ca"}
HISTORY = [f"{number:01000}" for number in range(4000)]
BROKERS = f"statefulset/{PREFIX}-broker-0"


def address(name):
    return f"{outside.node_address()}:{PORTS[name][0]}"


def common(name):
    return managed.merged(
        SECURED,
        {
            "security": {"tls": {"serverName": "mq.example.com"}},
            "external": {
                "enabled": True,
                "type": "NodePort",
                "namesrv": {"nodePort": PORTS[name][0]},
                "nodePorts": [PORTS[name][1]],
            },
            "tier": {"s3": {"url": "s3://backups/tier", **BUCKET}, "localTime": "0s"},
            "backup": {"s3": {"url": "s3://backups/copies", **BUCKET}},
            "broker": {"config": {"mappedFileSizeCommitLog": "1MiB", "maxMessageSize": 400000}},
        },
    )


def await_role(place, role):
    def status():
        return place.get("gantry/mq").get("status", {})

    until(f"the role {role}", lambda: status().get("site", {}).get("role") == role, 180, status, interval=2)
    say(f"    {status()['site']}")
    return status()["site"]["era"]


def change(place, name, spec, phase="Completed"):
    def status():
        return place.get(f"gantryswitchover/{name}")["status"]

    place.put("GantrySwitchover", name, spec)
    until(f"the end of {name}", lambda: "completionTime" in status(), 180, status, interval=1)
    expect(status()["phase"] == phase, status())
    say(f"    {name} is {phase}: {status()['message']}")


def await_link(*places):
    for place in places:
        place.wait("NoProblem", kind="SiteLinkFailing")
        place.wait("AllMembersFollow", kind="Degraded")


class Sender:
    """A GantryUser that sends through the external addresses of both sites."""

    def __init__(self, place):
        self.place = place
        user = managed.as_user(managed.secret("shop-gantry-user", place.namespace))
        overrides = json.dumps({"spec": {"nodeSelector": nodes.first(), "terminationGracePeriodSeconds": 0}})
        options = (f"--image=gantry/cli:{managed.state['tag']}", f"--overrides={overrides}", "--restart=Never")
        names = f"NAMESRV_ADDR={address('east')};{address('west')}"
        place.kubectl("run", "sender", *options, "--command", "--", *user, names, "bash", "-c", SENDER)

    def acked(self):
        return self.place.kubectl("logs", "sender", check=False).stdout.split()

    def await_more(self):
        before = len(self.acked())
        until("another send", lambda: len(self.acked()) > before, 120, interval=2)
        return self.acked()


def add_standby(east, west):
    """Follows the manual. Returns both specs."""
    contexts = {"--context east -n mq": f"-n {east.namespace}", "--context west -n mq": f"-n {west.namespace}"}
    run("bash", "-ec", example("docs/operations/standby-kubernetes.md", "openssl rand", contexts))
    manifest = example("docs/operations/standby-kubernetes.md", "role: standby", {"mq.east.example.com:9876": address("east")})
    specs = {
        east: managed.merged(common("east"), {"site": {"name": "east", "peer": [address("west")], "secret": "site-link"}}),
        west: managed.merged(yaml.safe_load(manifest)["spec"], common("west")),
    }
    for place, spec in specs.items():
        place.declare(spec)
    for place in specs:
        place.wait()
    expect(west.wait("Standby", kind="Ready")["status"] == "True", "the standby is not ready")
    west.wait("Standby", kind="Ready", resource="gantrytopic/load")
    await_role(west, "Standby")
    return specs


def restart_standby(west, spec):
    before = west.uids()

    def is_replaced():
        pods = [pod for pod in west.brokers() if "deletionTimestamp" not in pod["metadata"]]
        expect(len(pods) >= 2, "two pods are replaced at once")
        return not before & west.uids()

    west.declare(spec)
    until("new pods", is_replaced, 400, interval=2)
    west.wait()
    waits = west.get("events", "--field-selector", "reason=BrokerPodWaits")
    expect(not waits, waits)


def backup_output(place, name):
    place.kubectl("create", "job", name, f"--from=cronjob/{PREFIX}-backup")
    place.kubectl("wait", f"job/{name}", "--for=condition=Complete", "--timeout=3m")
    return place.kubectl("logs", f"job/{name}")


def switch_to_west(east, west, specs):
    switch = yaml.safe_load(example("docs/operations/standby-kubernetes.md", "action: Switch"))["spec"]
    await_link(east, west)
    change(west, "to-west", switch)
    west.wait(kind="Ready", resource="gantryuser/shop")
    east.wait("Standby", kind="Ready", resource="gantryuser/shop")
    expect("only the primary" in backup_output(east, "skipped"), "the standby has made a backup")
    expect("broker-0" in backup_output(west, "made"), "the primary has made no backup")
    # A sync prunes the former primary's GantryCluster, and creates it again as the primary.
    east.prune()
    for place, spec in specs.items():
        place.settle(spec)
    expect(await_role(east, "Standby") == await_role(west, "Primary") == 2, "the era has changed")
    await_link(east, west)
    return switch


def stop_brokers(place):
    place.kubectl("annotate", "gantry/mq", "gantry.dev/paused=true")
    place.wait("Paused")
    place.kubectl("scale", BROKERS, "--replicas=0")
    until("the brokers to stop", lambda: not place.brokers(), 180, interval=2)


def start_brokers(place):
    place.kubectl("scale", BROKERS, "--replicas=3")
    place.kubectl("annotate", "gantry/mq", "gantry.dev/paused-")


def lose_west(east, west, sender):
    """Returns the bodies that the rejoin has saved."""
    stop_brokers(east)
    sender.await_more()
    stop_brokers(west)
    start_brokers(east)
    east.wait("LinkProblem", kind="SiteLinkFailing")
    east.wait("AllMembersFollow", kind="Degraded")
    change(east, "disaster", {"action": "Promote", "to": "east", "fromEra": 2, "acceptLoss": True})
    sender.await_more()
    start_brokers(west)
    west.wait()
    change(west, "rejoin", {"action": "Rejoin", "to": "east", "fromEra": await_role(west, "Fenced")})
    await_role(west, "Standby")
    west.gantry("standby", "surplus", "/dev/shm/surplus")
    saved = west.kubectl("exec", f"deployment/{PREFIX}-operator", "-c", "console", "--", "cat", "/dev/shm/surplus")
    return {json.loads(line)["body"] for line in saved.splitlines()}


@test("standby.two-sites-follow-switch-promote-and-rejoin")
def two_sites():
    with bucket.serving() as (variables, authority), site("east") as east, site("west") as west:
        for place in (east, west):
            place.kubectl("create", "secret", "generic", "bucket", *(f"--from-literal={k}={v}" for k, v in variables.items()))
            place.kubectl("create", "secret", "generic", "bucket-ca", f"--from-literal=ca.crt={authority}")
            place.put("GantryTopic", "load", {})
            place.put(
                "GantryUser", "shop", {"rules": [{"resource": "Topic:load", "actions": ["Pub", "Get"], "decision": "Allow"}]}
            )
        east.settle(common("east"))
        east.wait(kind="Ready", resource="gantryuser/shop")
        east.create_topic("history")
        east.gantry("produce", "history", text_in="\n".join(HISTORY) + "\n")
        until(
            "segments", lambda: json.loads(east.gantry("--json", "tier", "status"))["brokerSets"][0]["segments"] > 2, interval=2
        )
        sender = Sender(east)
        sender.await_more()

        specs = add_standby(east, west)
        east.kubectl("delete", "pods", "-l", "gantry.dev/leader=true", "--wait=false")
        specs[west]["broker"]["podAnnotations"] = {"restarted": "yes"}
        restart_standby(west, specs[west])
        switch = switch_to_west(east, west, specs)
        west.expect_served("load", sender.await_more())
        west.expect_served("history", HISTORY)

        saved = lose_west(east, west, sender)
        expect(saved, "the rejoin has saved nothing")
        west.kubectl("delete", "gantryswitchover/to-west")
        change(west, "to-west", switch, "Skipped")
        east.expect_served("load", set(sender.await_more()) - saved)

        west.settle(specs[west], {"broker": {"replicas": 1}})
        await_link(east, west)
        change(east, "to-one-member", {**switch, "fromEra": await_role(east, "Primary")})
        west.settle(specs[west])
        acked = sender.await_more()
        west.expect_served("load", set(acked) - saved)
        west.expect_served("history", HISTORY)
        say(f"    acknowledged {len(acked) + len(HISTORY)}, saved by the rejoin {len(saved)}, lost 0")

# SPDX-License-Identifier: Apache-2.0
"""Official clients leave a site that cannot serve them, and lose nothing when a leader dies in a switch.

The times are printed, and decide no test.
"""

import functools
import time

from harness.link import Link
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.sites import two_sites
from harness.steady_clients import grpc_client
from harness.traffic import start_traffic
from harness.wait import until
from rpc.agent import REMOTING, WAIT_SECONDS, Refused

CLIENTS = {"java5": "java5", "go-remoting": "go-remoting", "grpc-java": "java", "grpc-go": "go"}
STEPS = ("before the command", "once it is accepted", "while switching", "after the election")


def create_topic(topic, primary, standby):
    primary.group.leader().create_topic(topic, queues=1)
    until("the routes", lambda: primary.names.master(topic) and standby.names.master(topic))


def addresses(language, *sites):
    if language in REMOTING:
        return [site.names.address for site in sites]
    return [member.grpc for site in sites for member in site.group.members]


def attached_to(first, other, language, context):
    """Clients pick any listed address, so the other site's is out of reach until they have started."""
    near, far = addresses(language, first, other)
    way = Link(context)
    way.cut()
    traffic = start_traffic(context, language, [near, way.to(lambda: far)], "T")
    way.heal()
    return traffic


def brokers_lost(language, context):
    east, west = two_sites(context)
    create_topic("T", east, west)
    traffic = attached_to(east, west, language, context)
    west.await_copy_of(east)
    east.kill()
    lost = time.monotonic()
    west.wait("the promotion", lambda: west.ask("promote", acceptLoss="true").code == 0)
    promoted = time.monotonic()
    traffic.await_sends()
    new = west.group.leader()
    print(f"{language}: first send {traffic.seconds_to_reach(new, promoted):.1f} s after the promotion")
    traffic.check(new, lost)

    returned = time.monotonic()
    east.start()
    east.await_state("fenced")
    traffic.await_sends(100)
    print(f"{language}: longest pause {traffic.longest_pause(returned):.1f} s while the former primary returns")
    traffic.check(new, lost)


def fenced(language, context):
    """The former primary serves its clients until it hears of the promotion. What it accepts meanwhile is its surplus."""
    east, west = two_sites(context, linked=True)
    create_topic("T", east, west)
    traffic = attached_to(east, west, language, context)
    west.await_copy_of(east)
    east.link.cut()
    west.await_state("disconnected")
    west.promote()
    traffic.await_sends()
    east.link.heal()
    east.await_state("fenced")
    since = time.monotonic()
    traffic.await_sends()
    new = west.group.leader()
    print(f"{language}: first send {traffic.seconds_to_reach(new, since):.1f} s after the fence")
    traffic.check(new, since)


def link_down(language, context):
    """The standby's routes lead through the link too, so a remoting client must get to the primary's NameServer."""
    east, west = two_sites(context, linked=True)
    create_topic("T", east, west)
    traffic = attached_to(west, east, language, context)
    since = time.monotonic()
    east.link.cut()
    west.await_state("disconnected")
    traffic.await_sends()
    print(f"{language}: longest pause {traffic.longest_pause(since):.1f} s after the link is cut")
    traffic.check(east.group.leader())


def start_beside_a_lost_site(language, context):
    """Clients that try again get to the site that serves."""
    east, west = two_sites(context)
    create_topic("T", east, west)
    lost = NameServer(context, settings=("siteName=north",))
    errors = {"send": [], "push": []}

    def attempt(agent, do, **fields):
        try:
            return agent.start(do, topic="T", **fields).next()
        except Refused as refusal:
            errors[do].append(str(refusal))
            return None

    rounds = 4
    for number in range(rounds):
        listed = (lost.address, east.names.address)[:: 1 if number % 2 else -1]
        agent = grpc_client(context, language, ";".join(listed))
        sent = until("a send", functools.partial(attempt, agent, "send", body="first"), WAIT_SECONDS)
        push = functools.partial(attempt, agent, "push", filter="*")
        received = until("a consumer", lambda push=push: push(group=f"g{time.monotonic_ns()}"), WAIT_SECONDS)
        assert sent["id"] and received["body"] == "first", (sent, received)
        agent.close()
    for do, what in (("send", "first sends"), ("push", "starts of a consumer")):
        print(f"{language}: {len(errors[do])} of {len(errors[do]) + rounds} {what} failed {errors[do][:1]}")


def switch_and_kill(primary, standby, at, step):
    """Kills the leader or front of the site `at`, and finishes the switch. Returns the killed member."""
    old = primary.group.leader()
    victim = old if at is primary else standby.front()

    def is_accepted():
        try:
            return primary.ask("switch", to=standby.name).code == 0
        except (OSError, EOFError):  # the NameServer still names the killed member
            return False

    def elected():
        return next((member for member in standby.group.alive() if standby.group.node(member)["brokerId"] == 0), None)

    def is_held():
        """The state `switching` lasts only while the standby stands still."""
        for member in standby.group.members:
            member.pause()
        try:
            if not is_accepted():
                return False
            primary.wait("switching", lambda: any(one["state"] == "switching" for one in primary.listed()))
            victim.kill()
            return True
        finally:
            for member in standby.group.alive():
                member.resume()

    if step == "before the command":
        victim.kill()
        if at is standby:  # a switch needs all its members
            victim.start()
    elif step == "while switching":
        primary.wait("the held switch", is_held)
    else:
        primary.wait("the switch", is_accepted)
        if step == "after the election":
            new = until("the election", elected, WAIT_SECONDS)
            victim = old if at is primary else new
        victim.kill()
    standby.wait("the end of the switch", lambda: elected() or (is_accepted() and elected()))
    return victim


def killed_in_a_switch(role, context):
    primary, standby = two_sites(context, members=3)
    clients = []
    for language in ("java5", "java"):
        create_topic(language, primary, standby)
        clients.append(start_traffic(context, language, addresses(language, primary, standby), language))
    for step in STEPS:
        since = time.monotonic()
        at = primary if role == "primary" else standby
        victim = switch_and_kill(primary, standby, at, step)
        for traffic in clients:
            traffic.await_sends()
        if victim not in at.group.alive():
            victim.start()
        primary, standby = standby, primary
        primary.await_state("primary")
        standby.await_copy_of(primary)
        for traffic in clients:
            traffic.await_sends()
            traffic.check(primary.group.leader())
            print(f"{traffic.topic}: longest pause {traffic.longest_pause(since):.1f} s, {role} killed {step}", flush=True)


for name, language in CLIENTS.items():
    test(f"standby-clients.{name}-leaves-a-site-without-brokers", speed=Speed.HEAVY)(functools.partial(brokers_lost, language))
    test(f"standby-clients.{name}-leaves-a-fenced-site", speed=Speed.HEAVY)(functools.partial(fenced, language))
    test(f"standby-clients.{name}-leaves-a-standby-without-a-link", speed=Speed.HEAVY)(functools.partial(link_down, language))
    if language in REMOTING:
        test(f"standby-clients.{name}-starts-beside-a-lost-site", speed=Speed.HEAVY)(
            functools.partial(start_beside_a_lost_site, language))
for role in ("primary", "standby"):
    test(f"standby-clients.the-{role}-loses-its-leader-at-each-step-of-a-switch", speed=Speed.HEAVY)(
        functools.partial(killed_in_a_switch, role))

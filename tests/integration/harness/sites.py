# SPDX-License-Identifier: Apache-2.0
"""Sites on loopback, each with a NameServer and a certificate authority of its own."""

import json
import shutil
import time

from authority import Authority, served
from wire import remoting

from harness.broker import StartError, free_port
from harness.codes import Request, Response
from harness.group import Group
from harness.link import Link
from harness.namesrv import NameServer
from harness.session import Session, call_once
from harness.tool import gantry
from harness.wait import until

LINK = ("link", "link-password")
SECONDS = 90


class Site:
    """With a `link`, other sites reach only its external addresses, through that link."""

    def __init__(self, context, name, link=None, user=None):
        self.context, self.name, self.link, self.user = context, name, link, user
        self.authority = Authority(context.work / f"{name}-authority.pem")
        self.tls = served(self.authority.issue(context.work / f"{name}.pem", name))
        port = free_port()
        self.names = NameServer(context, settings=(*self.tls, f"externalListenPort={port}"))
        self.address = link.to(lambda: f"127.0.0.1:{port}") if link else self.names.address
        self.sets = {}

    def add_set(self, peer, role, *settings, name="broker-a", members=1, **options):
        """Returns a Group that is not started."""
        own = [
            *self.tls,
            f"brokerName={name}",
            f"namesrvAddr={self.names.address}",
            f"siteName={self.name}",
            f"siteRole={role}",
            f"sitePeer={peer.address}",
            f"siteTrustCertPath={peer.authority.path}",
            "siteCredentials=" + json.dumps({"username": LINK[0], "password": LINK[1]}),
        ]
        if self.link:
            own.append("leaderExternalAddress=" + self.link.to(lambda: self.status(name).get("address")))
        if members == 1:
            group = Group.of_one(self.context, *own, *settings, **options)
        else:
            group = Group(self.context, *own, *settings, members=members, **options)
        for number, member in enumerate(group.members):
            member.store = self.context.work / f"{self.name}-{name}-{number}"
            member.grpc = f"127.0.0.1:{free_port()}"
            member.settings.append(f"grpcServerPort={member.grpc.split(':')[1]}")
        self.sets[name] = group
        return group

    @property
    def group(self):
        return self.sets["broker-a"]

    def listed(self):
        return json.loads(call_once(self.names.address, None, Request.GANTRY_GET_SITES).body)["members"]

    def status(self, name="broker-a"):
        """The report of the set's front, or an empty one."""
        return next((one for one in self.listed() if one["set"] == name and one["front"]), {})

    def front(self, name="broker-a"):
        address = until("a front", lambda: self.status(name))["address"]
        return next(member for member in self.sets[name].members if member.address == address)

    def session(self, name="broker-a"):
        """A new connection to the set's front."""
        return Session(self.front(name).address, self.user)

    def wait(self, what, condition, seconds=SECONDS):
        try:
            return until(f"{what} at {self.name}", lambda: condition() or time.sleep(0.1), seconds)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.listed()}") from None

    def await_state(self, state):
        """Waits until all running members of all sets report it, and each set has a front."""
        states = [state] * sum(len(group.alive()) for group in self.sets.values())
        self.wait(state, lambda: [one["state"] for one in self.listed()] == states and all(map(self.status, self.sets)))

    def await_problem(self, text, name="broker-a"):
        self.wait(f"the problem '{text}'", lambda: text in self.status(name).get("problem", ""))

    def await_copy_of(self, primary):
        self.await_state("following")
        for name, group in self.sets.items():
            end = group.node(primary.sets[name].leader())["log"]["committed"]
            for member in group.alive():
                self.wait("the copy", lambda g=group, m=member, end=end: g.node(m)["log"]["committed"] >= end)

    def ask(self, action, name="broker-a", **fields):
        return call_once(self.front(name).address, self.user, Request.GANTRY_CHANGE_SITE, action=action, **fields)

    def accepts(self, action, **fields):
        return self.ask(action, **fields).code == Response.SUCCESS

    def change(self, action, state, **fields):
        """Repeats the command until every set accepts it, and waits for this site's state."""
        for name in self.sets:
            responses = []

            def is_accepted(name=name, responses=responses):
                responses.append(self.ask(action, name, **fields))
                return responses[-1].code == Response.SUCCESS

            try:
                self.wait(action, is_accepted)
            except AssertionError as error:
                raise AssertionError(f"{responses[-1:]}: {error}") from None
        self.await_state(state)

    def take_over_from(self, primary):
        self.change("switch", "primary", to=self.name)
        primary.await_state("following")

    def promote(self, **fields):
        self.change("promote", "primary", acceptLoss="true", **fields)

    def start(self):
        for group in self.sets.values():
            group.start()

    def kill(self):
        """Its NameServer keeps running."""
        for group in self.sets.values():
            for member in group.members:
                member.kill()


def wipe(member):
    member.kill()
    shutil.rmtree(member.store)
    member.start()


def two_sites(context, *settings, sets=("broker-a",), linked=False, user=None, **options):
    """Returns the running primary `east` and its standby `west`. With `linked`, `east.link` can be cut."""
    link = Link(context) if linked else None
    east, west = (Site(context, name, link, user) for name in ("east", "west"))
    for name in sets:
        east.add_set(west, "primary", *settings, name=name, **options).start()
        west.add_set(east, "standby", *settings, name=name, **options).start()
    east.await_state("primary")
    west.await_copy_of(east)
    # A member that is killed before its first record knows no era, so it cannot tell that its site was replaced.
    east.wait("every member's era", lambda: all(member["era"] > 0 for member in east.listed()))
    return east, west


def surplus_of(site):
    (name,), data = site.wait("the surplus", lambda: site.status().get("surplusFiles")), b""
    with site.session() as client:
        assert client.call(Request.GANTRY_READ_SURPLUS, file="../raft/hardstate", offset=0).code != Response.SUCCESS
        while piece := client.call(Request.GANTRY_READ_SURPLUS, file=name, offset=len(data)).body:
            data += piece
    return [record["body"] for record in remoting.decode_records(data) if record["topic"] == "T"]


def start_error(broker):
    try:
        broker.start()
    except StartError as error:
        return error.output
    raise AssertionError("the broker has started")


def at(site, *words, **options):
    return gantry(site.names.address, *words, **options)


def result(site, *words, **options):
    return json.loads(at(site, "--json", *words, **options).stdout)

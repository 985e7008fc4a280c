# SPDX-License-Identifier: Apache-2.0
"""A cluster of several broker sets, for tests that move topics between them."""

import json
import os
import time

from harness.broker import free_port
from harness.codes import Request
from harness.group import Group
from harness.namesrv import NameServer
from harness.operator import ObjectServer, Operator
from harness.session import Session
from harness.tool import gantry
from harness.wait import until

READ, READ_WRITE = 4, 6
# Every group without an offset would start at the end, as after much traffic.
SETTINGS = ("flushConsumerOffsetInterval=100", "accessMessageInMemoryMaxRatio=0", "autoCreateTopicEnable=false")


class Sets:
    def __init__(self, context, names, *settings, members=1, user=None, namesrv=()):
        self.context, self.settings, self.members, self.user = context, settings, members, user
        self.names, self.groups, self.api, self.operator = NameServer(context, settings=namesrv), {}, None, None
        for name in names:
            self.add(name)

    def add(self, name):
        settings = (f"brokerName={name}", f"namesrvAddr={self.names.address}", *SETTINGS, *self.settings)
        is_alone = self.members == 1
        group = Group.of_one(self.context, *settings) if is_alone else Group(self.context, *settings, members=self.members)
        for number, member in enumerate(group.members):
            port = free_port()
            member.store, member.grpc = self.context.work / f"{name}-{number}", f"127.0.0.1:{port}"
            member.settings.append(f"grpcServerPort={port}")
        group.start()
        self.groups[name] = group
        until(f"{name} to register", lambda: name in self.leaders())

    def leaders(self):
        with Session(self.names.address) as names:
            table = names.fetch(Request.GET_BROKER_CLUSTER_INFO)["brokerAddrTable"]
        return {name: data["brokerAddrs"]["0"] for name, data in table.items() if "0" in data["brokerAddrs"]}

    def __getitem__(self, name):
        """A new connection to the set's leader."""
        return Session(self.groups[name].leader().address, self.user)

    def tool(self, *words, **options):
        login = {"GANTRY_USER": self.user[0], "GANTRY_PASSWORD": self.user[1]} if self.user else {}
        return gantry(self.names.address, *words, env=os.environ | login, **options)

    def place(self, topic, brokers, *more, wait=30, status=0):
        """By set: its state, and what it waits for."""
        words = ("--json", "topic", "place", topic, "--brokers", brokers, "--settle", 1, "--wait", wait, *more)
        parts = json.loads(self.tool(*words, status=status).stdout)["placement"]
        return {part["set"]: (part["state"], part["waitsFor"]) for part in parts}

    def route(self, topic):
        """The permission by set."""
        with Session(self.names.address) as names:
            return names.permissions_by_set(topic)

    def start_operator(self, names, *settings):
        """Replaces the running one, as a change of the chart's values does."""
        if self.api is None:
            self.api = ObjectServer(self.context)
            self.api.start()
            own = (f"namesrvAddr={self.names.address}", "checkIntervalMillis=2000")
            self.operator = Operator(self.context, self.api, "mq", *own)
            self.common = list(self.operator.settings)
        self.operator.kill()
        self.operator.settings = [*self.common, f"brokerNames={';'.join(names)}", *settings]
        self.operator.start()

    def wait_until_equipped(self, names):
        def equipped():
            status = self.api.objects.get(("gantryclusters", self.api.NAMESPACE, "mq"), {}).get("status", {})
            return {one["name"] for one in status.get("brokerSets", []) if one["equipped"]} == set(names)

        until("the operator to know its sets", equipped, 120)

    def condition(self, kind):
        """The message of the cluster's condition."""
        status = self.api.objects.get(("gantryclusters", self.api.NAMESPACE, "mq"), {}).get("status", {})
        return next((one["message"] for one in status.get("conditions", []) if one["type"] == kind), "")

    def key(self, topic):
        return "gantrytopics", self.api.NAMESPACE, topic

    def apply(self, topic, **spec):
        self.api.put(self.key(topic), {"spec": spec})

    def confirm(self, topic):
        generation = self.api.objects[self.key(topic)]["metadata"]["generation"]
        self.api.put(self.key(topic), {"metadata": {"annotations": {"gantry.dev/accept-reordering": str(generation)}}})

    def wait(self, topic, reason="AsSpecified", seconds=30):
        """Returns the condition's message."""
        end = time.monotonic() + seconds
        while (ready := self.api.ready(self.key(topic))).get("reason") != reason:
            assert time.monotonic() < end, (topic, reason, ready)
            time.sleep(0.05)
        return ready["message"]

    def status(self, topic):
        return self.api.objects[self.key(topic)].get("status", {})

# SPDX-License-Identifier: Apache-2.0
"""Broker sets with tiered storage in one mock bucket, and their restored copies."""

import json
import time

from harness.codes import Request, Response
from harness.group import Group
from harness.mock_s3 import MockS3
from harness.session import Session
from harness.tool import gantry
from harness.wait import until

FILE_BYTES = 1 << 20
SETTINGS = (f"mappedFileSizeCommitLog={FILE_BYTES}", "maxMessageSize=400000", "tierLocalTime=0", "tierRecoveryInterval=1")
FAILURES = ("tiered storage has failed", "offloaded messages cannot be read", "writing a recovery point has failed")
PLACE = "s3://mq/tier"


class Site:
    def __init__(self, context, name="site"):
        self.context, self.name, self.s3, self.stores = context, name, MockS3(context), 0

    def inside(self):
        """The prefix of a broker's command that gives it the bucket's address and keys."""
        return ["env", *(f"{name}={value}" for name, value in self.s3.variables.items())]

    def group(self, *settings, members=1):
        """Not started."""
        settings = (*SETTINGS, f"tierPlace={PLACE}", *settings)
        group = (Group.of_one(self.context, *settings, inside=self.inside) if members == 1
                 else Group(self.context, *settings, members=members, inside=self.inside))
        for member in group.members:
            self.stores += 1
            member.store, member.expect_errors = self.context.work / f"{self.name}{self.stores}", FAILURES
        return group

    def started(self, *settings):
        group = self.group(*settings)
        group.start()
        return group.leader()

    def tool(self, *words, **options):
        return gantry("127.0.0.1:1", *words, env=self.s3.variables, **options)

    def restored(self, *settings, source=(PLACE, "--tier")):
        """A started set, with the output of the command as its `report`."""
        group = self.group(*settings)
        done = self.tool("restore", *source, "--json", "--broker", "broker-a", "--to", group.members[0].store)
        group.report = {**json.loads(done.stdout), "warnings": done.stderr}
        group.start()
        return group

    def objects(self, part):
        return {key: body for key, body in self.s3.objects.copy().items() if part in key}

    def size(self, part=""):
        return sum(map(len, self.objects(part).values()))

    def owner(self):
        return self.s3.objects["tier/broker-a/owner"].decode().strip()


def status(broker, **fields):
    with Session(broker.address) as client:
        return json.loads(client.must(Request.GANTRY_GET_TIER_STATUS, **fields).body)


def log_of(broker):
    return broker.request("GET", "/v1/node")[1]["log"]


def fill_files(broker, files):
    with Session(broker.address) as client:
        for _ in range(3 * files):
            client.send_bytes("filler", bytes(FILE_BYTES // 3 - 2000))


def offload(broker):
    """Until everything that was sent so far is only in the bucket."""
    end = log_of(broker)["end"]
    fill_files(broker, 4)
    until("the local log to be trimmed", lambda: log_of(broker)["begin"] >= end)


def uploads(broker, seconds=60):
    """Waits until every complete log file is in the bucket."""
    until("the uploads", lambda: log_of(broker)["end"] - status(broker)["offloadedEnd"] < FILE_BYTES, seconds)


def recovery_point(broker):
    """Waits for one that has everything so far."""
    since_ms = 1000 * time.time()
    until("a recovery point", lambda: status(broker)["recoveryPointMs"] > since_ms, 60)


def purge(broker, topic):
    with Session(broker.address) as client:
        client.must(Request.GANTRY_PURGE_TOPIC, topic=topic)
        client.run_retention()


def trim_beyond(broker, position):
    """Runs retention until the log begins after the position."""
    def is_trimmed():
        return client.call(Request.DELETE_EXPIRED_COMMITLOG).code == Response.SUCCESS and log_of(broker)["begin"] > position

    with Session(broker.address) as client:
        until("the trim", is_trimmed, 60)

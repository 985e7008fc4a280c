# SPDX-License-Identifier: Apache-2.0
"""Broker sets with hand-driven consumers, and what the diagnosing commands say about them."""

import json
import os
import time

from harness.broker import free_port, send_ext
from harness.codes import Request
from harness.namesrv import NameServer
from harness.session import Session
from harness.tenants import ADMIN, USERS
from harness.tool import gantry
from harness.wait import until
from wire import remoting

CHANGE_INVISIBLE_TIME, LOCK_QUEUES, UNREGISTER_CLIENT, CREATE_TOPIC, SEND, PULL = 200053, 41, 35, 17, 310, 11
ACKNOWLEDGE = 200051
# These describe the test's machine and setup.
BACKGROUND = ("disk-full", "disk-filling", "auto-create", "no-failover", "open-access", "clocks")


class Consumer(Session):
    def __init__(self, broker, group, name="1", user=None):
        super().__init__(broker.address, user)
        self.group, self.id = group, f"{group}@{name}"

    def join(self, filters, kind="TAG", way="CONSUME_PASSIVELY"):
        """`filters`: by topic."""
        subscriptions = [
            {"topic": topic, "subString": text, "expressionType": kind, "subVersion": time.time_ns()}
            for topic, text in filters.items()
        ]
        consumer = {
            "groupName": self.group,
            "consumeType": way,
            "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET",
            "subscriptionDataSet": subscriptions,
        }
        self.must(Request.HEART_BEAT, {"clientID": self.id, "consumerDataSet": [consumer]})
        return self

    def leave(self):
        self.must(UNREGISTER_CLIENT, clientID=self.id, consumerGroup=self.group)

    def pull(self, topic, offset=0, **fields):
        return remoting.decode_records(self.ask(PULL, topic, self.group, queueOffset=offset, **fields).body)

    def commit(self, topic, offset):
        self.must(Request.UPDATE_CONSUMER_OFFSET, consumerGroup=self.group, topic=topic, queueId=0, commitOffset=offset)

    def fail_all(self, topic):
        records = self.pull(topic)
        for record in records:
            self.must(Request.CONSUMER_SEND_MSG_BACK, group=self.group, offset=record["physicalOffset"], delayLevel=18)
        self.commit(topic, len(records))

    def pop(self, topic, invisible_ms):
        """Returns the receipts."""
        response = self.ask(Request.POP_MESSAGE, topic, self.group, invisibleTime=invisible_ms, pollTime=1000)
        offsets = [record["queueOffset"] for record in remoting.decode_records(response.body)]
        return [
            {"offset": offset, "extraInfo": f"{offsets[0]} {response.ext['popTime']} {invisible_ms} 0 0 broker-a 0 {offset}"}
            for offset in offsets
        ]

    def postpone(self, topic, receipt, invisible_ms=3600_000):
        assert self.ask(CHANGE_INVISIBLE_TIME, topic, self.group, **receipt, invisibleTime=invisible_ms).code == 0

    def acknowledge(self, topic, receipt):
        assert self.ask(ACKNOWLEDGE, topic, self.group, **receipt).code == 0

    def pop_many(self, topic, count):
        receipts = []
        until(f"{count} deliveries", lambda: receipts.extend(self.pop(topic, 60_000)) or len(receipts) >= count)
        return receipts

    def lock(self, topic):
        queue = {"topic": topic, "brokerName": "broker-a", "queueId": 0}
        self.must(LOCK_QUEUES, {"consumerGroup": self.group, "clientId": self.id, "mqSet": [queue]})


class Clinic:
    def __init__(self, context, *settings, sets="a", secured=False):
        self.user = ADMIN if secured else None
        self.names = NameServer(context, settings=USERS if secured else ())
        security = (*USERS, "authorizationEnabled=true") if secured else ()
        self.brokers = []
        for letter in sets:
            port = free_port()
            own = (f"brokerName=broker-{letter}", f"namesrvAddr={self.names.address}", f"grpcServerPort={port}")
            broker = context.broker(*own, *security, *settings, store=letter)
            broker.grpc = f"{broker.host}:{port}"
            broker.start()
            self.brokers.append(broker)
        self.broker = self.brokers[0]
        self.admins = [Session(broker.address, self.user) for broker in self.brokers]
        self.admin = self.admins[0]
        until("the brokers", lambda: self.run("cluster", status=None).stdout.count("broker-") >= len(sets))

    def topic(self, name, queues=1):
        config = {"readQueueNums": queues, "writeQueueNums": queues, "perm": 6, "topicFilterType": "SINGLE_TAG"}
        for admin in self.admins:
            admin.must(CREATE_TOPIC, topic=name, **config)

    def put(self, topic, count=1, at=0, queue=0, **properties):
        for _ in range(count):
            self.admins[at].must(SEND, b"x", **send_ext(topic, queue, remoting.properties_text(properties)))

    def run(self, *words, user=None, status=0):
        login = dict(zip(("GANTRY_USER", "GANTRY_PASSWORD"), user or self.user or (), strict=False))
        return gantry(self.names.address, *words, status=status, env={**os.environ, **login})

    def json(self, *words, **options):
        return json.loads(self.run(*words, "--json", **options).stdout)

    def findings(self, *words, **options):
        """Maps a check and a subject to the finding's sentence."""
        found = self.json("doctor", *words, status=None, **options)["findings"]
        return {(one["check"], one["subject"]): one["what"] for one in found if one["check"] not in BACKGROUND}

    def await_finding(self, check, subject, *words, seconds=90):
        return until(f"{check} of {subject}", lambda: time.sleep(0.2) or self.findings(*words).get((check, subject)), seconds)

    def reasons(self, group, **options):
        return [one["kind"] for one in self.json("group", "describe", group, **options)["reasons"]]

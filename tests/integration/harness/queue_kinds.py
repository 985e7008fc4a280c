# SPDX-License-Identifier: Apache-2.0
"""A broker, and one interface to every kind of queue over both protocols."""

import functools
import itertools
import os

from harness.broker import free_port, send_ext
from harness.codes import Request
from harness.namesrv import NameServer
from harness.session import CLIENT, Session
from harness.tenants import ADMIN, USERS
from harness.tool import gantry
from harness.wait import until
from rpc.admin import Admin
from rpc.client import Client, message, status
from wire import remoting

FILE_BYTES = 1 << 20
LOGICAL_ID = 3  # of a static topic's queue 0
NOTHING_THERE = (19, 20, 210)
_numbers = itertools.count()


class RefusedError(Exception):
    pass


def accepted(response, *harmless):
    if hasattr(response, "status"):
        if status(response) not in ("OK", *harmless):
            raise RefusedError(response.status.message)
    elif response.code not in (0, *harmless):
        raise RefusedError(response.header["remark"])
    return response


class Stage:
    def __init__(self, context, *settings, store="store"):
        self.context, self.names = context, NameServer(context)
        self.grpc_address, self.admin_address = (f"127.0.0.1:{free_port()}" for _ in range(2))
        self.broker = context.broker(
            *USERS,
            "authorizationEnabled=true",
            f"namesrvAddr={self.names.address}",
            "enableLmq=true",
            "enableMultiDispatch=true",
            f"grpcServerPort={self.grpc_address.split(':')[1]}",
            "grpcAdminServerEnable=true",
            f"grpcAdminServerPort={self.admin_address.split(':')[1]}",
            f"mappedFileSizeCommitLog={FILE_BYTES}",
            "maxMessageSize=400000",
            *settings,
        )
        self.broker.store = context.work / store
        self.broker.start()
        until("the registration", lambda: self.names.master("TBW102"))
        self.act_as(ADMIN)
        self.root = self.session

    def act_as(self, user):
        self.session, self.client = Session(self.broker.address, user), Client(self.grpc_address, user)

    @functools.cached_property
    def admin(self):
        return Admin(self.admin_address, ADMIN)

    def tool(self, *words):
        variables = os.environ | {"GANTRY_USER": ADMIN[0], "GANTRY_PASSWORD": ADMIN[1], "GANTRY_FROM_PASSWORD": ADMIN[1]}
        done = gantry(self.names.address, *words, status=None, env=variables)
        if done.returncode != 0:
            raise RefusedError(done.stderr)
        return done.stdout

    def trim(self):
        """Waits until the local log has none of the messages so far."""

        def log():
            return self.broker.request("GET", "/v1/node")[1]["log"]

        end = log()["end"]
        for _ in range(12):
            self.root.must(Request.SEND_MESSAGE_V2, bytes(FILE_BYTES // 3 - 2000), **send_ext("filler", 0))
        until("the trim", lambda: self.root.must(Request.DELETE_EXPIRED_COMMITLOG) and log()["begin"] >= end)


class Queue:
    """Messages are sent to `topic`, consumers ask for `source`, and other requests use `name`."""

    def __init__(self, stage, kind, protocol):
        number = next(_numbers)
        self.stage, self.kind, self.protocol, self.group = stage, kind, protocol, f"group{number}"
        self.is_lite, self.is_light = kind == "lite topic", kind == "light message queue"
        self.topic = f"%RETRY%{self.group}" if kind == "retry topic" else f"topic{number}"
        self.source = f"%LMQ%door{number}" if self.is_light else self.topic
        self.name = f"%LMQ%${self.topic}$chat" if self.is_lite else self.source
        self.id = LOGICAL_ID if kind == "static topic" else 0
        self.create_topic()
        self.create_group()

    def create_topic(self):
        self.stage.root.create_topic(self.topic, "+message.type=LITE" if self.is_lite else "")
        if self.kind != "static topic":
            return
        part = {"gen": 0, "queueId": 0, "bname": "broker-a", "logicOffset": 0, "startOffset": 0, "endOffset": -1}
        mapping = {"topic": self.topic, "scope": "__global__", "totalQueues": 4, "bname": "broker-a", "epoch": 1}
        fields = {"topic": self.topic, "readQueueNums": 1, "writeQueueNums": 1, "perm": 6, "topicFilterType": "SINGLE_TAG"}
        self.stage.root.must(Request.UPDATE_AND_CREATE_STATIC_TOPIC, {**mapping, "hostedQueues": {self.id: [part]}}, **fields)

    def create_group(self):
        attributes = {"+lite.bind.topic": self.topic} if self.is_lite else {}
        self.stage.root.must(Request.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, {"groupName": self.group, "attributes": attributes})

    def ask(self, code, *harmless, **fields):
        return accepted(self.stage.session.ask(code, self.name, self.group, **fields), *harmless)

    def send(self, *bodies, protocol="remoting"):
        properties = {"INNER_MULTI_DISPATCH": self.name} if self.is_light else {}
        if self.is_light:  # so that offsets differ between the queue and the topic
            self.stage.root.send(self.topic, "only in the topic")
        for body in bodies:
            if protocol == "gRPC":
                one = message(self.topic, body.encode(), properties, **({"lite_topic": "chat"} if self.is_lite else {}))
                accepted(self.stage.client.call("SendMessage", messages=[one]))
                continue
            text = remoting.properties_text({"KEYS": body, **properties, **({"__LITE_TOPIC": "chat"} if self.is_lite else {})})
            accepted(self.stage.session.call(Request.SEND_MESSAGE_V2, body.encode(), **send_ext(self.topic, self.id, text)))

    def pop(self, protocol=None):
        """The bodies of one response, which are acknowledged."""
        return self._receive() if (protocol or self.protocol) == "gRPC" else self._pop()

    def _receive(self):
        client = self.stage.client
        if self.is_lite:
            names = {"topic": {"name": self.topic}, "group": {"name": self.group}}
            accepted(client.call("SyncLiteSubscription", lite_topic_set=["chat"], **names))
        first, *rest = client.answers("ReceiveMessage", client.begin_receive(self.source, self.group, wait=0))
        accepted(first, "MESSAGE_NOT_FOUND")
        messages = [one.message for one in rest if one.HasField("message")]
        if messages:
            accepted(client.ack(self.group, *messages))
        return [one.body.decode() for one in messages]

    def _pop(self):
        session = self.stage.session
        if self.is_lite:
            one = {
                "action": "PARTIAL_ADD",
                "clientId": CLIENT,
                "group": self.group,
                "topic": self.topic,
                "liteTopicSet": ["chat"],
            }
            accepted(session.call(Request.LITE_SUBSCRIPTION_CTL, {"subscriptionSet": [one]}))
        code = Request.POP_LITE_MESSAGE if self.is_lite else Request.POP_MESSAGE
        fields = {"queueId": -1, "invisibleTime": 600_000, "bornTime": 0}  # the broker's clock may be days ahead
        response = accepted(session.ask(code, self.source, self.group, **fields), *NOTHING_THERE)
        records = remoting.decode_records(response.body)
        for record in records:
            offset = record["properties"].get("INNER_MULTI_QUEUE_OFFSET", record["queueOffset"])
            receipt = f"{offset} {response.ext['popTime']} 600000 0 0 broker-a 0 {offset}"
            self.ask(Request.ACK_MESSAGE, offset=offset, extraInfo=receipt)
        return [record["body"].decode() for record in records]

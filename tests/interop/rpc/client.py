# SPDX-License-Identifier: Apache-2.0
"""Makes single gRPC calls. The message classes are those of the official Python client, not Gantry's own."""

import functools
import hmac
import importlib
import sys
import threading
import types
import uuid

from driver import install
from rpc import http2

SERVICE = "/apache.rocketmq.v2.MessagingService/"
DATE = "20200101T000000Z"  # nobody compares it with a clock
_loading = threading.Lock()


def protocol():
    with _loading:
        return _load_protocol()


@functools.cache
def _load_protocol():
    packages = install.python_packages()
    sys.path.append(packages)
    # Only the generated classes: the package itself would start threads and write logs.
    sys.modules["rocketmq"] = types.ModuleType("rocketmq")
    sys.modules["rocketmq"].__path__ = [f"{packages}/rocketmq"]
    modules = [importlib.import_module(f"rocketmq.grpc_protocol.{name}_pb2") for name in ("definition", "service")]
    return types.SimpleNamespace(**{name: value for module in modules for name, value in vars(module).items()})


def status(response):
    return protocol().Code.Name(response.status.code)


def ok(response):
    assert status(response) == "OK", response.status
    return response


def time_of(seconds):
    return {"seconds": int(seconds), "nanos": int(seconds % 1 * 1e9)}


def message(topic, body=b"hello", properties=None, **system):
    return {"topic": {"name": topic}, "body": body, "user_properties": properties or {},
            "system_properties": {"message_id": uuid.uuid4().hex.upper(), "body_encoding": "IDENTITY", **system}}


def signed(user):
    """The headers that prove the user, if there is one."""
    if not user:
        return {"x-mq-date-time": DATE}
    signature = hmac.new(user[1].encode(), DATE.encode(), "sha1").hexdigest()
    return {"x-mq-date-time": DATE, "authorization": f"MQv2-HMAC-SHA1 Credential={user[0]}, SignedHeaders=x-mq-date-time, Signature={signature}"}


class Client:
    def __init__(self, address, user=None, client_id=None, **connection):
        self.id = f"test@{uuid.uuid4().hex[:12]}" if client_id is None else client_id
        protocol()  # the first call may install packages, and a proxy would close the silent connection meanwhile
        self.connection = http2.Connection(address, **connection)
        host, port = address.rsplit(":", 1)
        self.endpoints = {"scheme": "IPv4", "addresses": [{"host": host, "port": int(port)}]}
        self.headers = {"x-mq-client-id": self.id, "x-mq-language": "JAVA", "x-mq-client-version": "5.2.0", **signed(user)}
        self.telemetry = None

    def close(self):
        self.connection.close()

    def begin(self, method, **fields):
        """Returns the stream, for answers()."""
        stream = self.connection.open(SERVICE + method, {**self.headers, "grpc-timeout": "30S"})
        request = getattr(protocol(), f"{method}Request")(**fields)
        self.connection.write(stream, http2.prefixed(request.SerializeToString()), last=True)
        return stream

    def answers(self, method, stream):
        return [getattr(protocol(), f"{method}Response").FromString(one) for one in self.connection.messages(stream)]

    def call(self, method, **fields):
        return self.answers(method, self.begin(method, **fields))[0]

    def tell(self, **command):
        self.telemetry = self.telemetry or self.connection.open(SERVICE + "Telemetry", self.headers)
        self.connection.write(self.telemetry, http2.prefixed(protocol().TelemetryCommand(**command).SerializeToString()))

    def command(self):
        """The next one from the server."""
        return protocol().TelemetryCommand.FromString(next(self.connection.messages(self.telemetry)))

    def introduce(self, topic, group=None, language="JAVA", kind="SIMPLE_CONSUMER", tags="*"):
        """As a producer, or as a consumer of the group. Returns the answer."""
        subscription = {"topic": {"name": topic}, "expression": {"type": "TAG", "expression": tags}}
        role = ({"client_type": kind, "subscription": {"group": {"name": group}, "subscriptions": [subscription]}} if group
                else {"client_type": "PRODUCER", "publishing": {"topics": [{"name": topic}]}})
        self.tell(settings={**role, "request_timeout": time_of(3), "user_agent": {"language": language, "version": "5.2.0"}})
        return self.command()

    def route(self, topic):
        return self.call("QueryRoute", topic={"name": topic}, endpoints=self.endpoints)

    def send(self, *arguments, **system):
        return ok(self.call("SendMessage", messages=[message(*arguments, **system)])).entries[0]

    def begin_receive(self, topic, group, invisible=60, wait=5, broker="broker-a", tags="*", count=32, **more):
        return self.begin("ReceiveMessage", group={"name": group}, batch_size=count,
                          message_queue={"topic": {"name": topic}, "id": -1, "broker": {"name": broker}},
                          filter_expression={"type": "TAG", "expression": tags}, invisible_duration=time_of(invisible),
                          long_polling_timeout=time_of(wait), **more)

    def received(self, stream):
        first, *rest = self.answers("ReceiveMessage", stream)
        assert status(first) in ("OK", "MESSAGE_NOT_FOUND"), first
        return [one.message for one in rest if one.HasField("message")]

    def receive(self, topic, group, **options):
        return self.received(self.begin_receive(topic, group, **options))

    def take(self, topic, group, wanted=1, **options):
        """Receives until that many messages have come."""
        found, empty = [], 0
        while len(found) < wanted:
            more = self.receive(topic, group, **options)
            found, empty = found + more, empty + (not more)
            assert empty < 10, f"{len(found)} of {wanted} messages have come"
        return found

    def ack(self, group, *messages):
        entries = [{"message_id": m.system_properties.message_id, "receipt_handle": m.system_properties.receipt_handle,
                    **({"lite_topic": m.system_properties.lite_topic} if m.system_properties.lite_topic else {})} for m in messages]
        return self.call("AckMessage", group={"name": group}, topic=messages[0].topic, entries=entries)

    def hide(self, group, one, seconds):
        return self.call("ChangeInvisibleDuration", group={"name": group}, topic=one.topic, invisible_duration=time_of(seconds),
                         message_id=one.system_properties.message_id, receipt_handle=one.system_properties.receipt_handle)

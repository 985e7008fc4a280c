# SPDX-License-Identifier: Apache-2.0
"""The remoting client of the integration tests."""
import json
import queue
import threading
import time

from harness.broker import pull_ext, send_ext
from harness.users import login
from harness.wait import until
from wire import remoting

KEY, TAG, CLIENT, LITE, MESSAGE_ID = "order-17", "paid", "client@1", "one", "7F00000100000000000000000000AAAA"


def common_fields(topic, group):
    """Handlers ignore the fields that they do not know, so most requests share these."""
    now = int(time.time() * 1000)
    return {**pull_ext(topic, 0, 0), "consumerGroup": group, "group": group, "groupName": group, "compareGroup": group,
            "parentTopic": topic, "producerGroup": "producers", "clientId": CLIENT, "timestamp": 0, "bornTime": now,
            "pollTime": 0, "invisibleTime": 1, "initMode": 0, "maxMsgNum": 32}


def encoded(body):
    return b"" if body is None else body if isinstance(body, bytes) else json.dumps(body).encode()


class Session:
    """A remoting connection that agrees to every request of the broker, and keeps all that it receives."""

    def __init__(self, address, user):
        self.connection = remoting.Connection(address, 3600, user)
        self.responses, self.received = queue.SimpleQueue(), []
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        try:
            while frame := self.connection.read_frame():
                self.received.append((frame.header, frame.body))
                if frame.is_response:
                    self.responses.put(frame)
                elif not frame.header["flag"] & 2:
                    self.connection.send_bytes(remoting.encode_json(0, {}, b"{}", frame.header["opaque"], flag=1))
        except (OSError, EOFError):
            pass  # the test is over

    def call(self, code, body=None, **fields):
        self.connection.request(code, {name: str(value) for name, value in fields.items()}, encoded(body))
        return self.responses.get(timeout=60)

    def must(self, code, body=None, **fields):
        response = self.call(code, body, **fields)
        assert response.code == 0, (code, fields, response)
        return response

    def ask(self, code, topic, group="TOOLS_CONSUMER", **fields):
        return self.call(code, **{**common_fields(topic, group), **fields})

    def read(self, topic):
        return remoting.decode_records(self.ask(11, topic).body)

    def bodies(self, topic):
        return [record["body"].decode() for record in self.read(topic)]

    def send(self, topic, text, **properties):
        properties = {"KEYS": f"{KEY} {text}", "TAGS": TAG, "UNIQ_KEY": MESSAGE_ID, **properties}
        return self.must(310, text.encode(), **send_ext(topic, 0, remoting.properties_text(properties))).ext

    def create_topic(self, topic, attributes=""):
        self.must(17, topic=topic, readQueueNums=1, writeQueueNums=1, perm=6, topicFilterType="SINGLE_TAG", attributes=attributes)

    def create_user(self, name, entries):
        until(f"the user {name}", lambda: self.call(3001, {"password": login(name)[1]}, username=name).code == 0)
        self.must(3006, {"policies": [{"entries": entries}]}, subject=f"User:{name}")

# SPDX-License-Identifier: Apache-2.0
"""A small remoting client, with a method for each request that fills or reads a store."""
import base64
import collections
import contextlib
import hashlib
import hmac
import json
import re
import socket
import struct
import time

from suite import Failure

Answer = collections.namedtuple("Answer", "code remark fields body")


class Wire(contextlib.AbstractContextManager):
    def __init__(self, port, timeout=30, user=None):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout)
        self.input = self.socket.makefile("rb")
        self.user, self.opaque = user, 0

    def __exit__(self, *_):
        self.input.close()
        self.socket.close()

    def call(self, code, body=b"", **fields):
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        fields = {name: str(value) for name, value in fields.items()}
        if self.user:
            fields["AccessKey"] = self.user[0]
            signed = "".join(fields[name] for name in sorted(fields)).encode() + body
            fields["Signature"] = base64.b64encode(hmac.digest(self.user[1].encode(), signed, "sha1")).decode()
        self.opaque += 1
        head = json.dumps({"code": code, "language": "JAVA", "version": 455, "opaque": self.opaque, "flag": 0,
                           "extFields": fields}).encode()
        self.socket.sendall(struct.pack(">II", 4 + len(head) + len(body), len(head)) + head + body)
        while len(sizes := self.input.read(8)) == 8:
            total, head_size = struct.unpack(">II", sizes)
            frame = self.input.read(total - 4)
            header = json.loads(frame[:head_size])
            if header["flag"] & 1 and header["opaque"] == self.opaque:
                return Answer(header["code"], header.get("remark"), header.get("extFields") or {}, frame[head_size:])
        raise ConnectionError("the server has closed the connection")

    def must(self, code, body=b"", **fields):
        answer = self.call(code, body, **fields)
        if answer.code != 0:
            raise Failure(f"request {code} {fields} is answered with {answer.code}: {answer.remark}")
        return answer

    def json(self, code, **fields):
        text = self.must(code, **fields).body.decode() or "null"
        return json.loads(re.sub(r"([{,]\s*)(-?\d+):", r'\1"\2":', text))  # fastjson does not quote numbers as keys

    def topic(self, name, queues=1, attributes="", perm=6):
        self.must(17, topic=name, defaultTopic="TBW102", readQueueNums=queues, writeQueueNums=queues, perm=perm,
                  topicFilterType="SINGLE_TAG", topicSysFlag=0, order="false", attributes=attributes)

    def group(self, name, **settings):
        self.must(200, {"groupName": name, **settings})

    def send(self, topic, body, queue=0, flags=0, **properties):
        body = body if isinstance(body, bytes) else body.encode()
        properties.setdefault("UNIQ_KEY", hashlib.sha256(topic.encode() + body).hexdigest()[:32].upper())
        text = "".join(f"{name}\1{value}\2" for name, value in properties.items())
        return self.must(310, body, **send_fields(topic, queue, flags, text)).fields

    def pull(self, topic, queue, offset, group="TOOLS_CONSUMER", tag="*"):
        return self.call(11, consumerGroup=group, topic=topic, queueId=queue, queueOffset=offset, maxMsgNums=32,
                         sysFlag=4 if tag else 0, commitOffset=0, suspendTimeoutMillis=0, subscription=tag,
                         subVersion=0, expressionType="TAG")

    def read(self, topic, queue=0):
        found, offset = [], 0
        while True:
            answer = self.pull(topic, queue, offset)
            found += records(answer.body)
            if (following := int(answer.fields.get("nextBeginOffset", 0))) <= offset:
                return found
            offset = following

    def bodies(self, topic, queue=0):
        return [message["body"] for message in self.read(topic, queue)]

    def pop(self, group, topic):
        return self.call(200050, consumerGroup=group, topic=topic, queueId=-1, maxMsgNums=32, invisibleTime=5000,
                         pollTime=0, bornTime=now_ms(), initMode=0, expType="TAG", exp="*", order="false")

    def pop_lite(self, group, topic):
        return self.call(200070, clientId="client@1", consumerGroup=group, topic=topic, maxMsgNum=32,
                         invisibleTime=5000, pollTime=0, bornTime=now_ms())

    def end(self, half, outcome):
        return self.call(37, producerGroup="producers", tranStateTableOffset=half["queueOffset"], msgId="x",
                         commitLogOffset=position(half), commitOrRollback=outcome, fromTransactionCheck="false")

    def lock(self, group, topic, client):
        queues = [{"topic": topic, "brokerName": "broker-a", "queueId": 0}]
        answer = self.must(41, {"consumerGroup": group, "clientId": client, "mqSet": queues})
        return bool(json.loads(answer.body)["lockOKMQSet"])


def now_ms():
    return int(time.time() * 1000)


def position(sent):
    return int(sent["msgId"][16:], 16)


def send_fields(topic, queue, flags=0, properties="", batch="false"):
    return dict(a="producers", b=topic, c="TBW102", d=4, e=queue, f=flags, g=now_ms(), h=7, i=properties, j=0,
                k="false", m=batch)


def records(data):
    """The messages of an answer; bodies are Latin-1, so that JSON keeps every byte."""
    found = []
    while data:
        size, _, _, _, flag, offset, place, flags, born, _, stored, _, retries, _, length = struct.unpack_from(
            ">IIIIIQQIQ8sQ8sIQI", data)
        rest = data[88 + length:size]
        pairs = rest[1 + rest[0] + 2:].decode().split("\2")
        found.append({"offset": offset, "position": place, "flag": flag, "sysFlag": flags, "bornMs": born,
                      "storedMs": stored, "retries": retries, "body": data[88:88 + length].decode("latin-1"),
                      "properties": dict(pair.split("\1", 1) for pair in pairs if pair)})
        data = data[size:]
    return found

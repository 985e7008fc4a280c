# SPDX-License-Identifier: Apache-2.0
"""Whatever the settings are, a response with messages fits into a frame, and no message is left out."""
import gzip
import json
import time

from grpc_tests import GROUP, TOPIC, broker_set, one_broker
from harness.runner import Speed, test
from light_queue_tests import DOOR, ENABLED
from rpc.client import Client as GrpcClient
from rpc.client import message, status
from waiting_tests import Client, done
from wire import remoting

MIB = 1 << 20
FRAME_BYTES = 16 * MIB
LARGEST_BODY = FRAME_BYTES - (129 << 10)
RAISED = (*ENABLED, "mappedFileSizeCommitLog=128MiB", "maxMessageSize=64MiB", "maxMsgsNumBatch=1000",
          *(f"maxTransfer{what}OnMessageIn{where}={1 << 30}" for what in ("Bytes", "Count") for where in ("Memory", "Disk")))


def sizes_in(response):
    assert len(done(response).body) < FRAME_BYTES - 4096, len(response.body)
    return [len(record["body"]) for record in remoting.decode_records(response.body)]


def pulled(client, topic, count):
    sizes = []
    while len(sizes) < count:
        sizes += sizes_in(client.pull(topic, len(sizes), maxMsgNums="1000"))
    return sizes


def popped(client, count, code=200050, **fields):
    sizes = []
    while len(sizes) < count:
        sizes += sizes_in(client.call(code, {
            "consumerGroup": GROUP, "topic": TOPIC, "queueId": "-1", "maxMsgNums": "32", "maxMsgNum": "32", "initMode": "0",
            "invisibleTime": "3600000", "pollTime": "10000", "bornTime": str(int(time.time() * 1000)), **fields}))
    return sorted(sizes)


@test("frames.many-messages-with-raised-limits", speed=Speed.LONG)
def many(context):
    client = Client(one_broker(context, *RAISED))
    sizes = [MIB] * 18
    for size in sizes:
        client.send(TOPIC, bytes(size), KEYS="key", INNER_MULTI_DISPATCH=DOOR)
    assert sizes_in(client.call(200052, {"consumerGroup": GROUP, "topic": TOPIC, "queueId": "-1", "maxMsgNums": "32"}))
    query = {"topic": TOPIC, "key": "key", "maxNum": "1000", "beginTimestamp": "0", "endTimestamp": str(2**50)}
    assert sizes_in(client.call(12, query))
    for topic in (TOPIC, DOOR):
        assert pulled(client, topic, len(sizes)) == popped(client, len(sizes), topic=topic) == sizes, topic


@test("frames.lite-topics-with-raised-limits")
def lite(context):
    client = Client(one_broker(context, *RAISED))
    client.queues("Chats", 1, 1, "+message.type=LITE")
    client.group(GROUP, attributes={"+lite.bind.topic": "Chats"})
    sizes = {"a": MIB, "b": 2 * MIB, "c": LARGEST_BODY, "d": 3 * MIB}
    for name, size in sizes.items():
        client.send("Chats", bytes(size), __LITE_TOPIC=name)
    subscription = {"action": "PARTIAL_ADD", "clientId": "c", "group": GROUP, "topic": "Chats", "liteTopicSet": list(sizes)}
    done(client.call(200071, {}, json.dumps({"subscriptionSet": [subscription]}).encode()))
    assert popped(client, len(sizes), 200070, topic="Chats", clientId="c") == sorted(sizes.values())


@test("frames.the-largest-message-through-a-follower", speed=Speed.LONG)
def largest(context):
    """A pop reads several queues, and each yields at least one message."""
    group, leader, follower = broker_set(context, "mappedFileSizeCommitLog=128MiB", "maxMessageSize=64MiB")
    client, grpc = Client(leader), GrpcClient(follower.grpc)
    client.queues(TOPIC, 3, 3)
    sizes = [200_000, LARGEST_BODY, 200_000]
    for queue, size in enumerate(sizes):
        client.send(TOPIC, bytes(size), queue)
    group.converge()
    assert popped(Client(follower), 9, invisibleTime="1", consumerGroup="expiring").count(LARGEST_BODY) >= 2, "redeliveries"
    assert popped(Client(follower), 3) == sorted(sizes)
    client.group("grpc")
    assert sorted(len(one.body) for one in grpc.take(TOPIC, "grpc", 3)) == sorted(sizes)


@test("frames.a-message-that-no-frame-holds-is-rejected")
def rejected(context):
    broker = one_broker(context, *RAISED)
    client = Client(broker)
    refused = client.try_send(TOPIC, bytes(FRAME_BYTES - 400))
    assert refused.code == 13 and "limit 16646144" in refused.remark, refused
    inflating = message(TOPIC, gzip.compress(bytes(20 * MIB), 1), body_encoding="GZIP")
    assert status(GrpcClient(broker.grpc).call("SendMessage", messages=[inflating])) == "BAD_REQUEST"
    assert client.bodies(TOPIC) == []

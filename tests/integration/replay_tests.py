# SPDX-License-Identifier: Apache-2.0
"""Replays from the bucket: what they download, with more queues than the cache has blocks."""
import random
import threading

from grpc_tests import start
from harness.broker import pull, pull_ext, send_ext
from harness.limited import assert_within_memory, little
from harness.mock_s3 import MockS3
from harness.runner import Speed, test
from harness.tiered_sets import log_of, status
from harness.wait import until
from rpc.client import Client
from tier_tests import bodies, pop


class Offloaded:
    """A broker with 24 MiB for blocks, whose topic T is only in the bucket."""

    def __init__(self, context, queues, each, size, file_bytes, fault=lambda _: False):
        self.s3, self.queues, self.each, self.size = MockS3(context), queues, each, size
        self.s3.fault = fault
        inside = [*little(context), "env", *(f"{name}={value}" for name, value in self.s3.variables.items())]
        self.broker = context.broker(f"mappedFileSizeCommitLog={file_bytes}", "maxMessageSize=400000", "tierLocalTime=0",
                                     "tierRecoveryInterval=0", "tierPlace=s3://mq/tier", inside=inside)
        start(self.broker)
        self.broker.create_topic("T", queues)
        chance = random.Random(1)
        with self.broker.connect() as client:
            def send(topic, queue, body):
                until("a send", lambda: client.call(310, send_ext(topic, queue), body).code == 0)

            for number in range(queues * each):
                send("T", number // each, b"%09d" % number + chance.randbytes(size))
            end = log_of(self.broker)["end"]
            for _ in range(3 + 2 * file_bytes // 300_000):
                send("filler", 0, bytes(300_000))
        until("the local log to be trimmed", lambda: log_of(self.broker)["begin"] >= end)
        self.downloads, self.objects = [], set()
        self.s3.fault = self.note

    def note(self, request):
        if request.command == "GET" and "/part-" in request.key:
            first, last = request.headers["Range"].removeprefix("bytes=").split("-")
            self.downloads.append(int(last) + 1 - int(first))
            self.objects.add(request.key)

    def check(self, receive, is_downloaded_once=True):
        """Every message arrives once."""
        numbers, count = [], self.queues * self.each
        while len(numbers) < count:
            numbers += [int(body[:9]) for body in until("messages", receive)]
        assert sorted(numbers) == list(range(count))
        print(f"    {len(self.downloads)} downloads, {sum(self.downloads) / (count * self.size):.2f} bytes per body byte")
        assert not is_downloaded_once or sum(self.downloads) < 2 * count * self.size
        assert not status(self.broker)["error"]
        assert_within_memory(self.broker)


def large_blocks(context):
    return Offloaded(context, 128, 25, 20_000, 8 << 20)


@test("replay.pop-downloads-each-block-once", speed=Speed.HEAVY)
def by_pop(context):
    topic = large_blocks(context)
    with topic.broker.connect() as client:
        topic.check(lambda: bodies(pop(client, "takers", "T", maxMsgNums="4")))
        topic.downloads.clear()
        topic.check(lambda: bodies(pop(client, "others", "T")))  # limited by bytes


@test("replay.grpc-downloads-each-block-once", speed=Speed.HEAVY)
def by_grpc(context):
    topic = large_blocks(context)
    with topic.broker.connect() as client:
        pull(client, "T", 0, 0)  # creates the group
        for queue in range(topic.queues):
            offset = {"consumerGroup": "it_reader", "topic": "T", "queueId": str(queue), "commitOffset": "0"}
            assert client.call(15, offset).code == 0
    consumer = Client(topic.broker.grpc)
    topic.check(lambda: [message.body for message in consumer.receive("T", "it_reader", invisible=600)])


@test("replay.pulls-of-more-queues-than-cached-blocks", speed=Speed.HEAVY)
def by_pull(context):
    topic = large_blocks(context)
    with topic.broker.connect() as client:
        waiting = {}

        def ask(queue, offset):
            if offset < topic.each:
                waiting[client.request(11, pull_ext("T", queue, offset, count=2))] = queue, offset

        def receive():
            answer = client.read_frame()
            assert answer.code == 0 or (answer.code == 2 and "GTY-508" not in answer.remark), answer
            (queue, offset), found = waiting.pop(answer.header["opaque"]), bodies(answer)
            ask(queue, offset + len(found))
            return found

        for queue in range(topic.queues):
            ask(queue, 0)
        topic.check(receive, is_downloaded_once=False)  # that depends on the speed of this client


@test("replay.small-blocks-share-requests", speed=Speed.HEAVY)
def small_blocks(context):
    topic = Offloaded(context, 1000, 2, 1000, 1 << 20)
    with topic.broker.connect() as client:
        topic.check(lambda: bodies(pop(client, "takers", "T")))
    assert len(topic.downloads) < 100


@test("replay.reads-ahead-into-later-segments", speed=Speed.HEAVY)
def ahead(context):
    topic = Offloaded(context, 1, 100, 100_000, 1 << 20)
    with topic.broker.connect() as client:
        assert pull(client, "T", 0, 0, count=1).code == 0 and len(topic.downloads) == 1
        until("blocks of other segments", lambda: pull(client, "T", 0, 4, count=1).code == 0 and len(topic.objects) > 4)


@test("replay.parts-are-uploaded-together", speed=Speed.HEAVY)
def uploads(context):
    arrived, together = [], threading.Event()

    def hold(request):
        if request.command == "PUT" and "/part-" in request.key:
            arrived.append(request.key)
            together.set() if len(set(arrived)) >= 3 else together.wait()

    Offloaded(context, 1, 80, 100_000, 8 << 20, hold)

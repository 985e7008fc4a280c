# SPDX-License-Identifier: Apache-2.0
"""POP while leaders are killed: no message is lost, and none comes again after its acknowledgement."""
import threading
import time

from apache_store_tests import ApacheHere
from harness.broker import create_topic, send_ext
from harness.group import Group
from harness.runner import test
from harness.wait import until
from request_limit_tests import topic as topic_ext
from table_limit_tests import answers_to, encoded, make_chats, subscribe
from table_limit_tests import pop as pop_ext
from wire import remoting

QUEUES = 4
MESSAGES = 10_000
TOPIC = "Pops"


class Consumers:
    """A group of consumers that take messages from whoever leads, and acknowledge each one."""

    def __init__(self, cluster, name, in_order):
        self.cluster, self.name, self.in_order = cluster, name, in_order
        self.lock = threading.Lock()
        self.got = set()
        self.finished = {}  # what was acknowledged, and the broker has said so -> how many were before it
        self.again = 0  # came again, as they may: nobody had acknowledged them
        self.wrong = []
        self.done = threading.Event()
        self.threads = [threading.Thread(target=self._run, daemon=True) for _ in range(3)]
        for thread in self.threads:
            thread.start()

    def _run(self):
        while not self.done.is_set():
            try:
                with remoting.Connection(self.cluster.leader().address, 10) as c:
                    while not self.done.is_set():
                        self._consume(c)
            except (OSError, EOFError, AssertionError):  # its broker was killed
                continue

    def _consume(self, c):
        before = len(self.finished)
        answer = c.call(200050, {
            "consumerGroup": self.name, "topic": TOPIC, "queueId": "-1", "maxMsgNums": "32", "invisibleTime": "4000",
            "pollTime": "500", "bornTime": str(int(time.time() * 1000)), "initMode": "0", "order": str(self.in_order).lower()})
        if answer.code != 0:
            return
        records = remoting.decode_records(answer.body)
        taken = set()
        for record in records:
            body = record["body"].decode()
            queue, number = (int(part) for part in body.split("-"))
            with self.lock:
                self.again += record["reconsumeTimes"] > 0
                if self.finished.get(body, before) < before:
                    self.wrong.append(f"{body} was acknowledged")
                missing = [n for n in range(max(0, number - 40), number) if f"{queue}-{n}" not in self.got and f"{queue}-{n}" not in taken]
                if self.in_order and missing:
                    self.wrong.append(f"{body} before {missing[:3]}")
            taken.add(body)
        for record in records:
            with self.lock:
                self.got.add(record["body"].decode())
            ext = {"consumerGroup": self.name, "topic": TOPIC, "queueId": str(record["queueId"]), "offset": str(record["queueOffset"]),
                   "extraInfo": f"0 {answer.ext['popTime']} 4000 {answer.ext['reviveQid']} 0 b {record['queueId']}"}
            if c.call(200051, ext).code == 0:
                with self.lock:
                    self.finished.setdefault(record["body"].decode(), len(self.finished))

    def finish(self, sent):
        """An acknowledgement may count although its answer was lost with a leader: the group's offset says so."""
        def all_acknowledged():
            with remoting.Connection(self.cluster.leader().address, 10) as c:
                offsets = [c.call(14, {"consumerGroup": self.name, "topic": TOPIC, "queueId": str(q)}).ext["offset"] for q in range(QUEUES)]
            return sum(int(offset) for offset in offsets) == len(sent)
        until(f"the end of {self.name}", all_acknowledged, 60)
        self.done.set()
        for thread in self.threads:
            thread.join()
        print(f"  {self.name}: {len(sent)} sent, lost {len(sent - self.got)}, wrong {len(self.wrong)}, came again {self.again}")
        assert sent <= self.got, f"{len(sent - self.got)} never came: {sorted(sent - self.got)[:5]}"
        assert not self.wrong, self.wrong[:5]


@test("pop.the-leader-is-killed-again-and-again")
def killed_leaders(context):
    cluster = Group(context)
    cluster.start()
    cluster.leader().create_topic(TOPIC)
    groups = [Consumers(cluster, "anyhow", False), Consumers(cluster, "in-order", True)]
    sent = set()
    numbers = [0] * QUEUES
    for _ in range(4):
        leader = cluster.leader()
        with remoting.Connection(leader.address, 30) as c:
            for i in range(MESSAGES // 4):
                queue = i % QUEUES
                body = f"{queue}-{numbers[queue]}"
                assert c.call(310, send_ext(TOPIC, queue, ""), body.encode()).code == 0
                sent.add(body)
                numbers[queue] += 1
        leader.kill()  # while consumers take messages from it
        cluster.leader()
        leader.start()
    for group in groups:
        group.finish(sent)
    cluster.converge()
    cluster.equal_logs()


def pop_all(address, group, seconds, expected):
    """Takes messages until so many have come; their bodies, and how to acknowledge each one."""
    found = {}
    deadline = time.monotonic() + seconds
    with remoting.Connection(address, 30) as c:
        while len(found) < expected and time.monotonic() < deadline:
            answer = c.call(200050, {
                "consumerGroup": group, "topic": TOPIC, "queueId": "-1", "maxMsgNums": "32", "invisibleTime": "20000",
                "pollTime": "500", "bornTime": str(int(time.time() * 1000)), "initMode": "0", "order": "false"})
            if answer.code == 0:
                for record in remoting.decode_records(answer.body):
                    queue, offset = str(record["queueId"]), str(record["queueOffset"])
                    receipt = f"{offset} {answer.ext['popTime']} 20000 {answer.ext['reviveQid']} 0 broker-a {queue}"
                    found[record["body"].decode()] = {"consumerGroup": group, "topic": TOPIC, "queueId": queue, "offset": offset,
                                                      "extraInfo": receipt}
    return found


@test("apache-store.what-consumers-had-taken-comes-again")
def apache_store(context):
    """RocketMQ is stopped while consumers have messages: these are not lost, and the acknowledged ones stay away."""
    ours = context.broker("mappedFileSizeCommitLog=67108864")
    apache = ApacheHere(context.work)
    try:
        apache.start()
        with remoting.Connection(apache.broker, 30) as c:
            create_topic(c, TOPIC)
            for i in range(12):
                assert c.call(310, send_ext(TOPIC, i % QUEUES), f"m{i}".encode()).code == 0
        taken = pop_all(apache.broker, "movers", 30, 12)
        assert len(taken) == 12, taken.keys()
        acknowledged = {"m1", "m2", "m3", "m7", "m10"}
        with remoting.Connection(apache.broker, 30) as c:
            for body in acknowledged:
                assert c.call(200051, taken[body]).code == 0
        apache.stop_all()
        ours.start()
        assert "taking over 7 popped, unacknowledged messages" in ours.log_text(), ours.log_text()[-2000:]
        with remoting.Connection(ours.address, 30) as c:
            assert c.call(200051, taken["m0"]).code == 0  # its consumer has only now finished
        again = pop_all(ours.address, "movers", 40, 6)
        assert set(again) == set(taken) - acknowledged - {"m0"}, again.keys()
    finally:
        apache.kill()


@test("pop.a-topic-that-is-being-made-again-gives-no-old-messages")
def made_again(context):
    """The three requests arrive together, so the last one runs before the deletion is committed."""
    broker = context.broker()
    broker.start()
    broker.create_topic("Again", 1)
    with broker.connect() as c:
        assert c.call(200, {}, b'{"groupName": "G"}').code == 0
        for _ in range(32):
            assert c.call(310, send_ext("Again", 0), b"old").code == 0
        again = {"topic": "Again", "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6",
                 "topicFilterType": "SINGLE_TAG"}
        answers = answers_to(c, [encoded(215, {"topic": "Again"}), encoded(17, again), encoded(200050, pop_ext("G", "Again"))])
        assert not any(answer.body for answer in answers), answers
        assert c.call(310, send_ext("Again", 0), b"new").code == 0
        assert [record["body"] for record in remoting.decode_records(c.call(200050, pop_ext("G", "Again")).body)] == [b"new"]
    broker.stop()
    broker.start()


@test("pop.a-topic-that-is-being-made-again-gives-no-old-lite-messages")
def lites_made_again(context):
    broker = context.broker()
    broker.start()
    chat = send_ext("Chats", 0, "__LITE_TOPIC\x01chat0000000\x02")
    with broker.connect() as c:
        make_chats(c)
        assert answers_to(c, subscribe({0: [0]}))[0].code == 0
        assert c.call(310, chat, b"old").code == 0
        again = {**topic_ext("1"), "topic": "Chats", "attributes": "+message.type=LITE"}
        take = {**pop_ext("agents", "Chats"), "clientId": "client0", "maxMsgNum": "32"}
        answers = answers_to(c, [encoded(215, {"topic": "Chats"}), encoded(17, again), encoded(310, chat, "new"), encoded(200070, take)])
        assert b"old" not in [record["body"] for answer in answers for record in remoting.decode_records(answer.body)]


@test("pop.a-group-is-deleted-while-its-consumer-waits")
def group_deleted(context):
    """What it takes then has no effect. It used to try again for ever, and the broker served nobody."""
    broker = context.broker()
    broker.start()
    broker.create_topic(TOPIC, 1)
    with broker.connect(10) as c:
        def wanted(poll_ms):
            return {"consumerGroup": "G", "topic": TOPIC, "queueId": "-1", "maxMsgNums": "1", "invisibleTime": "60000",
                    "pollTime": str(poll_ms), "bornTime": str(int(time.time() * 1000)), "initMode": "0"}
        waiting = c.request(200050, wanted(60000))
        assert c.call(207, {"groupName": "G"}).code == 0
        with broker.connect(10) as producer:
            assert producer.call(310, send_ext(TOPIC, 0), b"one").code == 0
        assert c.answer_to(waiting).code == 210
        assert [record["body"] for record in remoting.decode_records(c.call(200050, wanted(5000)).body)] == [b"one"]

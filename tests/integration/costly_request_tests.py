# SPDX-License-Identifier: Apache-2.0
"""Requests whose work would be the product of two sizes that the client chooses: docs/reference/limits.md."""
import contextlib
import json
import struct

from harness.broker import pull_ext, send_ext
from harness.limited import Innocent, assert_within_memory, little, peak_bytes, produce_and_consume
from harness.namesrv import NameServer
from harness.runner import test
from request_limit_tests import heartbeat, pop, registration
from table_limit_tests import answers_to, encoded, make_chats, subscribe
from wire import remoting

TOPIC = "Costly"
LONG_FILTER = "a=1 OR " * 2000 + "wanted=1"


@contextlib.contextmanager
def attacker(context, queues=1):
    broker = context.broker("enablePropertyFilter=true", "mappedFileSizeCommitLog=268435456", inside=little(context))
    broker.start()
    broker.create_topic(TOPIC, queues)
    with Innocent(produce_and_consume(broker)), broker.connect(60) as connection:
        yield connection
    assert_within_memory(broker)


def store(connection, count, properties=b"", body=b"x", queue=0):
    item = struct.pack(">5i", 22 + len(body) + len(properties), 0, 0, 0, len(body)) + body + struct.pack(">h", len(properties)) + properties
    answer = connection.call(320, {**send_ext(TOPIC, queue), "m": "true"}, item * count)
    assert answer.code == 0, answer


def bodies(answer):
    return [record["body"] for record in remoting.decode_records(answer.body)]


def pulls_until_found(connection, **fields):
    """How many pulls it takes to get to the one message that is wanted."""
    offsets = [0]
    while (answer := connection.call(11, {**pull_ext(TOPIC, 0, offsets[-1]), **fields})).code == 20:
        offsets.append(int(answer.ext["nextBeginOffset"]))
        assert offsets[-1] > offsets[-2], offsets
    assert bodies(answer) == [b"wanted"], answer
    return len(offsets)


@test("limits.costly-message-with-many-properties")
def many_properties(context):
    with attacker(context) as c:
        # The broker has to edit them, because a transaction takes no delay level.
        properties = remoting.properties_text({"TRAN_MSG": "true", "DELAY": "1", **{f"{number:05x}": "v" for number in range(120_000)}})
        assert c.call(310, send_ext(TOPIC, 0, properties), b"x").code == 13


@test("limits.costly-pull-of-any-number-of-messages")
def any_number(context):
    with attacker(context) as c:
        store(c, 8000)
        store(c, 1, b"TAGS\1wanted\2", b"wanted")
        assert pulls_until_found(c, subscription="wanted", maxMsgNums=str(2**31 - 1)) == 11


@test("limits.costly-filter-over-many-properties")
def long_filter(context):
    with attacker(context) as c:
        store(c, 20, b"b\1v\2" * 8000)
        store(c, 1, b"wanted\x011\2", b"wanted")
        assert pulls_until_found(c, subscription=LONG_FILTER, expressionType="SQL92") == 21


@test("limits.costly-filter-over-large-messages")
def large_messages(context):
    with attacker(context) as c:
        for _ in range(4):
            store(c, 1, body=bytes(3 << 20))
        store(c, 1, b"wanted\x011\2", b"wanted")
        assert pulls_until_found(c, subscription="wanted=1", expressionType="SQL92") == 3


@test("limits.costly-pop-over-many-queues")
def many_queues(context):
    with attacker(context, queues=50) as c:
        for queue in range(50):
            store(c, 50, queue=queue)
        store(c, 1, b"wanted\x011\2", b"wanted", queue=49)
        wanted = {**pop("greedy", TOPIC), "pollTime": "50000", "expType": "SQL92", "exp": LONG_FILTER}
        # Whoever only asks hears "maybe" when the broker has not looked at everything.
        assert c.call(200054, {**wanted, "pollTime": "0", "exp": f"{LONG_FILTER} AND a=2"}).ext["hasMsg"] == "true"
        answer = c.call(200050, wanted)
        assert bodies(answer) == [b"wanted"], answer


@test("limits.costly-batch-for-many-waiting-pulls")
def many_waiting(context):
    """Each of them gets its answer. Unit tests of HeldPulls show that the comparisons are limited."""
    count = 20_000
    with attacker(context) as c:
        c.send_bytes(encoded(11, pull_ext(TOPIC, 0, 0, suspend=60_000, tags="other")) * count)
        with remoting.Connection("%s:%d" % c.socket.getpeername(), 60) as producer:
            assert c.call(30, {"topic": TOPIC, "queueId": "0"}).code == 0  # the pulls have arrived
            store(producer, 10_000)
        assert {c.read_frame().code for _ in range(count)} == {20}


@test("limits.costly-heartbeat-that-repeats-its-group")
def repeated_group(context):
    with attacker(context) as c:
        beat = heartbeat(1, 1)
        beat["consumerDataSet"][0]["subscriptionDataSet"][0]["codeSet"] = list(range(100_000))
        again = {**beat, "withoutSub": True, "heartbeatFingerprint": 1, "consumerDataSet": heartbeat(1)["consumerDataSet"] * 2000}
        assert [answer.code for answer in answers_to(c, [encoded(34, body=beat), encoded(34, body=again)])] == [0, 0]
        assert json.loads(c.call(38, {"consumerGroup": "greedy0"}).body)["consumerIdList"] == ["greedy"]


@test("limits.costly-heartbeat-of-empty-objects")
def empty_objects(context):
    with attacker(context) as c:
        answer = c.call(34, {}, b'{"consumerDataSet":[{"groupName":"g","subscriptionDataSet":[' + b"{}," * 690_000 + b"{}]}]}")
        assert answer.code == 1 and "opening braces" in answer.remark, answer


@test("limits.costly-subscriptions-to-lite-topics")
def lite_subscriptions(context):
    with attacker(context) as c:
        make_chats(c)
        for first in range(0, 20_000, 2000):
            assert answers_to(c, subscribe({0: range(first, first + 2000)}))[0].code == 0
        replace = {"action": "COMPLETE_ADD", "clientId": "client0", "group": "agents", "topic": "Chats"}
        for count, code, reason in ((1000, 29, "touches"), (1001, 29, "1001 entries"), (1, 0, "")):
            answer = c.call(200071, {}, json.dumps({"subscriptionSet": [replace] * count}).encode())
            assert answer.code == code and reason in answer.remark, answer


@test("limits.costly-list-that-repeats-a-topic")
def repeated_topic(context):
    with attacker(context, queues=5000) as c:
        answer = c.call(208, {"consumerGroup": "greedy", "topicList": f"{TOPIC};" * 140_000})
        assert len(remoting.lenient_json(answer.body)["offsetTable"]) == 5000


@test("limits.costly-answer-of-a-consumer")
def large_answer(context):
    with attacker(context) as c:
        assert answers_to(c, [encoded(34, body=heartbeat(1, 1))])[0].code == 0
        for values, expected in ((1, ["greedy"]), (1 << 20, [])):
            asked = c.request(223, {"topic": TOPIC, "group": "greedy0"})
            while (question := c.read_frame()).code != 221:
                pass
            body = json.dumps({"messageQueueTable": {}, "more": [0] * values}).encode()
            c.send_bytes(remoting.encode_json(0, body=body, opaque=question.header["opaque"], flag=1))
            assert list(remoting.lenient_json(c.answer_to(asked).body)["consumerTable"]) == expected


@test("limits.costly-query-for-a-tag-whose-hash-is-common")
def common_hash(context):
    assert remoting.java_hash("Aa") == remoting.java_hash("BB")
    broker = context.broker("mappedFileSizeCommitLog=268435456", inside=little(context))
    broker.start()
    broker.create_topic(TOPIC, 1)
    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        store(c, 1, b"TAGS\1BB\2", b"wanted")
        for _ in range(60):
            store(c, 1, b"TAGS\1Aa\2", bytes(2 << 20))
        store(c, 1, b"TAGS\1BB\2", b"wanted")
        before = peak_bytes(broker)
        answer = c.call(12, {"topic": TOPIC, "key": "BB", "indexType": "T", "maxNum": "64", "beginTimestamp": "0", "endTimestamp": str(1 << 60)})
        assert bodies(answer) == [b"wanted"] * 2, answer
        assert peak_bytes(broker) - before < 80 << 20, "the query has kept what it did not want"


@test("limits.costly-routes")
def routes(context):
    names = NameServer(context, inside=little(context))
    broker = context.broker(f"namesrvAddr={names.address}", inside=["prlimit", f"--data={2 << 30}"])
    broker.start()
    with remoting.Connection(names.address) as c, broker.connect() as consumer:
        for topic, body, reason in ((TOPIC, {"brokerDatas": [{}] * 1_000_000}, "2097152"), ("T" * 1025, {}, "1025 bytes")):
            answer = c.call(217, {"topic": topic}, json.dumps(body).encode())
            assert answer.code != 0 and reason in answer.remark, answer
        assert c.call(103, *registration("greedy", ["Here", "There"])).code == 0
        route = {"queueDatas": [{"brokerName": "greedy", "perm": 6, "readQueueNums": 2**31 - 1}]}
        assert c.call(217, {"topic": TOPIC}, json.dumps(route).encode()).code == 0
        asked = {"topic": TOPIC, "consumerGroup": "greedy", "clientId": "greedy", "messageModel": "BROADCASTING"}
        answer = consumer.call(400, {}, json.dumps(asked).encode())
        assert answer.code == 1 and "queues" in answer.remark, answer

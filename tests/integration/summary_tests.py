# SPDX-License-Identifier: Apache-2.0
"""Code 290007, with which `gantry top` and `gantry doctor` survey many topics and groups."""

import json

from access_tests import REFUSED, call, with_alice
from doctor_tests import started
from harness.broker import send_ext
from harness.runner import test
from harness.tool import gantry
from harness.users import ADMIN, ALICE

SUMMARIES = 290007


def create_topics(client, count, queues):
    configs = [{"topicName": f"t{n}", "readQueueNums": queues, "writeQueueNums": queues, "perm": 6} for n in range(count)]
    assert client.call(18, {}, json.dumps({"topicConfigList": configs}).encode()).code == 0


@test("summaries.offsets-lag-and-ages")
def values(context):
    _, group = started(context, 1)
    with group.leader().connect() as client:
        create_topics(client, 2, 2)
        for queue in (0, 0, 0, 1):
            assert client.call(310, send_ext("t0", queue), b"x").code == 0
        assert client.call(200, {}, b'{"groupName":"g"}').code == 0
        for queue in "01":
            assert client.call(15, {"consumerGroup": "g", "topic": "t0", "queueId": queue, "commitOffset": "1"}).code == 0
        found = json.loads(client.call(SUMMARIES, {"topics": "t0;t1;unknown", "groups": "g"}).body)
        assert found["topics"] == {
            "t0": {"minOffsets": [0, 0], "maxOffsets": [3, 1]},
            "t1": {"minOffsets": [0, 0], "maxOffsets": [0, 0]},
        }, found
        expected = {"lag": 2, "retainedLag": 2, "missed": 0, "oldestTimestamp": 0, "consumeTps": 0, "online": False}
        assert found["groups"] == {"g": expected}, found
        aged = json.loads(client.call(SUMMARIES, {"groups": "g", "withAges": "true"}).body)["groups"]["g"]
        first_ms = int(client.call(32, {"topic": "t0", "queueId": "0"}).ext["timestamp"])
        assert first_ms <= aged["oldestTimestamp"] < first_ms + 60_000, aged
        refused = client.call(SUMMARIES, {"topics": "t0;" * 201})
        assert refused.code == 1 and "at most 200 topics" in refused.header["remark"], refused


@test("summaries.top-shows-more-than-one-response-holds")
def many(context):
    names, group = started(context, 1)
    with group.leader().connect() as client:
        create_topics(client, 450, 32)
        for n in range(0, 450, 7):
            assert client.call(310, send_ext(f"t{n}", 31), b"x").code == 0
    shown = json.loads(gantry(names.address, "top", "--json", "--interval", "0.01").stdout)["topics"]
    assert {row["topic"]: row["messages"] for row in shown} == {f"t{n}": int(n % 7 == 0) for n in range(450)}


@test("summaries.need-the-permission-for-each-name")
def permissions(context):
    broker = with_alice(context, {"Topic:Mine": ["Get"], "Group:G": ["Get"]})
    assert call(broker.address, ALICE, SUMMARIES, {"topics": "Mine", "groups": "G"}).code == 0
    for fields in ({"topics": "Mine;Secret"}, {"groups": "G;Other"}):
        assert call(broker.address, ALICE, SUMMARIES, fields).code == REFUSED, fields
        assert call(broker.address, ADMIN, SUMMARIES, fields).code == 0, fields

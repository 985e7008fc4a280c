# SPDX-License-Identifier: Apache-2.0
"""Static topics, whose queues have ids that are unique in the cluster."""

import json

from wire import remoting
from wire.framework import check, equal, pull, send, send_ext, test, unique, wait, wait_records

NOT_LEADER_FOR_QUEUE = 501


def item(physical, broker="broker-a", **changes):
    return {
        "gen": 0,
        "queueId": physical,
        "bname": broker,
        "logicOffset": 0,
        "startOffset": 0,
        "endOffset": -1,
        "timeOfStart": -1,
        "timeOfEnd": -1,
        **changes,
    }


def put_mapping(broker, topic, hosted, total=4, epoch=1):
    """`hosted`: logical queue id -> its items."""
    queues = str(len(hosted))
    body = {
        "topic": topic,
        "scope": "__global__",
        "totalQueues": total,
        "bname": "broker-a",
        "epoch": epoch,
        "dirty": False,
        "currIdMap": {},
        "hostedQueues": hosted,
    }
    header = {
        "topic": topic,
        "defaultTopic": "TBW102",
        "readQueueNums": queues,
        "writeQueueNums": queues,
        "perm": "6",
        "topicFilterType": "SINGLE_TAG",
        "topicSysFlag": "0",
        "order": "false",
        "force": "false",
    }
    return broker.call(513, header, json.dumps(body).encode())


@test("static.logical-queues")
def logical_queues(context):
    """This broker has the odd ones of four queues."""
    topic, group = unique("static"), context.group()
    with context.to_broker() as broker, context.to_namesrv() as names:
        equal(put_mapping(broker, topic, {1: [item(0)], 3: [item(1)]}).code, 0, "create")
        route = wait(lambda: b"currIdMap" in (body := names.call(105, {"topic": topic}).body) and body, "the mapping")
        mapping = remoting.lenient_json(route)["topicQueueMappingByBroker"]["broker-a"]
        equal((mapping["totalQueues"], mapping["currIdMap"]), (4, {"1": 0, "3": 1}), "the route")
        for offset in range(2):
            sent = send(broker, topic, b"three", queue=3)
            equal((sent.ext["queueId"], sent.ext["queueOffset"]), ("3", str(offset)), "the response")
        equal([r["body"] for r in wait_records(broker, topic, 2, queue=3)], [b"three"] * 2, "bodies")
        equal(pull(broker, topic, queue=1).code, 19, "the other queue")
        equal([broker.call(30, {"topic": topic, "queueId": queue}).ext["offset"] for queue in "13"], ["0", "2"], "ends")
        reader = {"consumerGroup": group, "topic": topic, "queueId": "3"}
        equal(broker.call(15, {**reader, "commitOffset": "1"}).code, 0, "commit")
        equal(broker.call(14, reader).ext["offset"], "1", "the committed offset")
        equal(broker.call(310, send_ext(topic, 2), b"x").code, NOT_LEADER_FOR_QUEUE, "a send to another broker's queue")
        equal(pull(broker, topic, queue=0).code, NOT_LEADER_FOR_QUEUE, "a pull from another broker's queue")


@test("static.queues-are-added-by-a-later-epoch")
def later_epoch(context):
    topic, both = unique("static"), {0: [item(0)], 1: [item(1)]}
    with context.to_broker() as broker:
        equal(put_mapping(broker, topic, {0: [item(0)]}, total=1, epoch=5).code, 0, "create")
        stale = put_mapping(broker, topic, both, total=2, epoch=4)
        check(stale.code == 1 and "small epoch" in stale.remark, "an earlier epoch", stale)
        equal(put_mapping(broker, topic, both, total=2, epoch=6).code, 0, "a later epoch")
        detail = remoting.lenient_json(broker.call(351, {"topic": topic, "lo": "true"}).body)["mappingDetail"]
        equal((detail["epoch"], detail["hostedQueues"]), (6, {"0": both[0], "1": both[1]}), "the mapping")

# SPDX-License-Identifier: Apache-2.0
"""One success and one error of each request code of the broker."""

import json
import struct
import time

from parity import shapes
from parity.caller import Caller, entry, property_names, succeeded, top_level
from parity.shapes import records_of
from wire import remoting
from wire.framework import heartbeat_body, pull_ext, send_ext, unique, wait_records

UNIQUE_KEY = "0A0B0C0D" * 4
LONG_NAMES = {
    "a": "producerGroup",
    "b": "topic",
    "c": "defaultTopic",
    "d": "defaultTopicQueueNums",
    "e": "queueId",
    "f": "sysFlag",
    "g": "bornTimestamp",
    "h": "flag",
    "i": "properties",
    "j": "reconsumeTimes",
    "k": "unitMode",
    "m": "batch",
}


def now_ms():
    return int(time.time() * 1000)


def with_long_names(fields):
    return {LONG_NAMES[letter]: value for letter, value in fields.items()}


def message(topic, **properties):
    return send_ext(topic, properties={"UNIQ_KEY": UNIQUE_KEY, "TAGS": "paid", "KEYS": "order-1", **properties})


def filled_topic(context, broker, **options):
    topic = context.topic("topic", 1, **options)
    broker.call(310, b"hello", **message(topic))
    return topic, wait_records(broker.connection, topic, 1)[0]


def topic_fields(topic, **changes):
    return {
        "topic": topic,
        "defaultTopic": "TBW102",
        "readQueueNums": 1,
        "writeQueueNums": 1,
        "perm": 6,
        "topicFilterType": "SINGLE_TAG",
        "topicSysFlag": 0,
        "order": False,
        **changes,
    }


def sends(context):
    broker, topic, missing = Caller(context.to_broker()), context.topic("topic", 1), unique("missing")
    properties = remoting.properties_text({"UNIQ_KEY": UNIQUE_KEY}).encode()
    item = struct.pack(">iiiii", 24 + len(properties), 0, 0, 0, 2) + b"hi" + struct.pack(">h", len(properties)) + properties
    yield broker.ok(10, b"hello", **with_long_names(message(topic)))
    yield broker.error(10, b"hello", **with_long_names({**message(missing), "c": "none"}))
    yield broker.ok(310, b"hello", **message(topic))
    yield broker.error(310, b"hello", **message("RMQ_SYS_TRANS_HALF_TOPIC"))
    yield broker.error(310, b"hello", name="bad name", **message("a b"))
    yield broker.error(310, bytes((4 << 20) + 1), name="too large", **message(topic))
    yield broker.ok(320, item * 2, **{**send_ext(topic), "m": True})
    yield broker.error(320, item, **{**send_ext(missing), "c": "none", "m": True})


def answer_push(client, code, body=b""):
    """Responds to the next request with this code that the broker sends to the client."""
    while (frame := client.read_frame()).code != code or frame.is_response:
        pass
    client.send_bytes(remoting.encode_json(0, {}, body, opaque=frame.header["opaque"], flag=remoting.RESPONSE))


def relayed(broker, client, code, pushed, reply=b"", request=b"", **fields):
    opaque = broker.connection.request(code, {key: str(value) for key, value in fields.items()}, request)
    answer_push(client, pushed, reply)
    return f"{code} ok", shapes.of_frame(broker.connection.answer_to(opaque))


def replies(context):
    broker, client, topic, name = Caller(context.to_broker()), context.to_broker(), context.topic("topic", 1), unique("client")
    client.call(34, {}, json.dumps({"clientID": name, "producerDataSet": [{"groupName": unique("producers")}]}).encode())
    for code, spelling in ((324, with_long_names), (325, dict)):
        yield relayed(broker, client, code, 326, request=b"re", **spelling(message(topic, REPLY_TO_CLIENT=name)))
        yield broker.error(code, b"re", **spelling(message(topic, REPLY_TO_CLIENT="nobody")))


def reads(context):
    broker, group, missing = Caller(context.to_broker()), context.group("group"), unique("missing")
    topic, record = filled_topic(context, broker)
    queue, query = {"topic": topic, "queueId": 0}, {"topic": topic, "maxNum": 8, "beginTimestamp": 0, "endTimestamp": 1 << 62}
    for code in (11, 361):
        yield broker.ok(code, body=records_of, **pull_ext(group, topic, 0, 0))
        yield broker.error(code, **pull_ext(group, missing, 0, 0))
    yield broker.error(11, name="at the end", **pull_ext(group, topic, 0, 1))
    yield broker.error(11, name="beyond the end", **pull_ext(group, topic, 0, 9))
    yield broker.error(11, name="no subscription", **pull_ext(group, topic, 0, 0, subscription=None))
    yield broker.ok(12, body=records_of, until=succeeded, key="order-1", **query)
    yield broker.error(12, key="order-2", **query)
    yield broker.ok(33, body=records_of, offset=record["physicalOffset"], topic=topic)
    yield broker.error(33, offset=1 << 50, topic=topic)
    yield broker.ok(29, timestamp=0, **queue)
    for code in (30, 31, 32):
        yield broker.ok(code, **queue)
    yield broker.ok(321, index=0, count=1, consumerGroup=group, **queue)
    yield broker.error(321, index=0, count=1, topic=missing, queueId=0)
    yield broker.ok(36, offset=record["physicalOffset"], group=group, delayLevel=0, maxReconsumeTimes=16, unitMode=False)
    yield broker.error(36, offset=1 << 50, group=group, delayLevel=0, maxReconsumeTimes=16, unitMode=False)
    yield from broker.incomplete(29, 30, 31, 32)


def offsets(context):
    broker, group, missing = Caller(context.to_broker()), context.group("group"), unique("missing")
    topic, _ = filled_topic(context, broker)
    queue = {"consumerGroup": group, "topic": topic, "queueId": 0}
    yield broker.error(14, setZeroIfNotFound=False, **queue)
    yield broker.ok(15, commitOffset=1, **queue)
    yield broker.error(15, commitOffset=1, **{**queue, "topic": missing})
    yield broker.ok(14, **queue)
    yield broker.ok(43, body=top_level, values=False)
    yield broker.ok(45, body=top_level, values=False)
    yield broker.ok(208, consumerGroup=group, topic=topic)
    yield broker.ok(300, topic=topic, body=lambda body: {"has": group in remoting.lenient_json(body)["groupList"]})
    yield broker.ok(303, topic=topic, group=group, values=False)
    yield broker.error(303, topic=missing, group=group)
    yield broker.ok(308, topic=topic, compareGroup=group)
    yield broker.ok(314, srcGroup=group, destGroup=context.group("copy"), topic=topic, offline=True)
    yield broker.ok(317, isOrder=False, body=top_level, values=False)
    yield broker.ok(343, group=group)
    yield broker.ok(222, topic=topic, group=group, timestamp=0, isForce=True)
    yield broker.error(222, topic=missing, group=group, timestamp=0, isForce=True)
    yield from broker.incomplete(208, 300, 308, 314, 343)


def clients(context):
    broker, client, group = Caller(context.to_broker()), Caller(context.to_broker()), context.group("group")
    (topic, record), name, producers = filled_topic(context, broker), unique("client"), unique("producers")
    beat = {**json.loads(heartbeat_body(name, group, [topic])), "producerDataSet": [{"groupName": producers}]}
    for code, field in ((38, "consumerGroup"), (203, "consumerGroup"), (204, "producerGroup")):
        yield broker.error(code, **{field: group})
    yield broker.error(223, topic=topic, group=group)
    yield broker.error(307, consumerGroup=group, clientId=name, jstackEnable=False)
    stored = f"7F00000100000000{record['physicalOffset']:016X}"
    directly = {"consumerGroup": group, "clientId": name, "topic": topic, "msgId": stored, "brokerName": "broker-a"}
    yield broker.error(309, **directly)
    yield client.ok(34, beat)
    yield broker.ok(38, consumerGroup=group)
    yield broker.ok(203, consumerGroup=group)
    yield broker.ok(204, producerGroup=producers)
    yield broker.ok(328, body=entry("data", producers))
    yield broker.ok(345, group=group, topic=topic)
    yield relayed(broker, client.connection, 223, 221, b'{"messageQueueTable":{}}', topic=topic, group=group)
    yield relayed(
        broker, client.connection, 307, 307, b'{"jstack":"x"}', consumerGroup=group, clientId=name, jstackEnable="false"
    )
    yield relayed(broker, client.connection, 309, 309, b'{"consumeResult":"CR_SUCCESS"}', **directly)
    assignment = {"topic": topic, "consumerGroup": group, "clientId": name, "strategyName": "AVG", "messageModel": "CLUSTERING"}
    yield broker.ok(400, assignment, until=lambda response: b"queueId" in response.body)
    yield broker.ok(401, {"topic": topic, "consumerGroup": group, "mode": "POP", "popShareQueueNum": 0})
    yield broker.error(401, {"topic": f"%RETRY%{group}", "consumerGroup": group, "mode": "POP"})
    yield broker.ok(402, body=entry("messageRequestModeMap", topic))
    subscription = {"topic": topic, "expressionType": "SQL92", "subString": "a > 1"}
    yield broker.ok(46, {"clientId": name, "group": group, "subscriptionData": subscription})
    broker.call(46, {"clientId": name, "group": group, "subscriptionData": {**subscription, "subString": "a >"}})
    yield "46 error", {"code": str(broker.last.code)}
    locks = {"consumerGroup": group, "clientId": name, "mqSet": [{"topic": topic, "brokerName": "broker-a", "queueId": 0}]}
    yield broker.ok(41, locks)
    yield broker.ok(42, locks)
    yield client.ok(35, clientID=name, consumerGroup=group, producerGroup=producers)
    yield from broker.incomplete(34, 35, 41, 42, 345, 400)


def topics(context):
    broker, topic, missing = Caller(context.to_broker()), unique("topic"), unique("missing")
    yield broker.ok(17, **topic_fields(topic))
    yield broker.error(17, **topic_fields("TBW102"))
    yield broker.error(17, name="bad name", **topic_fields("a b"))
    yield broker.error(17, name="bad attribute", **topic_fields(topic, attributes="+colour=red"))
    yield broker.ok(
        18, {"topicConfigList": [{"topicName": unique("listed"), "readQueueNums": 1, "writeQueueNums": 1, "perm": 6}]}
    )
    yield broker.ok(21, body=entry("topicConfigTable", topic), values=False, topicSeq=0, maxTopicNum=100_000)
    yield broker.ok(351, topic=topic)
    yield broker.error(351, topic=missing)
    yield broker.ok(202, topic=topic)
    yield broker.error(202, topic=missing)
    yield broker.ok(305, body=top_level, values=False)
    yield broker.ok(215, topic=topic)
    yield broker.error(215, topic="TBW102")
    yield broker.ok(5002, {"topicList": [context.topic("topic", 1), missing]})
    yield broker.error(5002, {"topicList": ["TBW102"]})
    yield broker.error(5002, {"topicList": []}, name="empty")
    item = {"gen": 0, "queueId": 0, "bname": "broker-a", "logicOffset": 0, "startOffset": 0, "endOffset": -1}
    mapping = {
        "topic": topic,
        "scope": "__global__",
        "bname": "broker-a",
        "totalQueues": 4,
        "epoch": 2,
        "hostedQueues": {3: [item]},
    }
    yield broker.ok(513, mapping, **topic_fields(topic))
    yield broker.error(513, {**mapping, "epoch": 1}, **topic_fields(topic))
    yield broker.ok(351, name="static", topic=topic, lo=True)
    yield broker.ok(310, b"hello", name="static", **{**message(topic), "e": 3})
    yield broker.error(310, b"hello", name="static", **message(topic))


def groups(context):
    broker, group, topic = Caller(context.to_broker()), unique("group"), context.topic("topic", 1)
    yield broker.ok(200, {"groupName": group})
    yield broker.error(200, {"groupName": group, "attributes": {"+colour": "red"}})
    yield broker.ok(225, {"groupConfigList": [{"groupName": unique("listed")}]})
    yield broker.ok(201, body=entry("subscriptionGroupTable", group), values=False, groupSeq=0, maxGroupNum=100_000)
    yield broker.ok(352, group=group)
    yield broker.error(352, group="a b")
    yield broker.ok(353, group=group, topic=topic, readable=False)
    yield broker.ok(207, groupName=group, cleanOffset=True)
    yield broker.ok(5003, {"groupNameList": [context.group("group")], "cleanOffset": True})
    yield broker.error(5003, {"groupNameList": []})
    yield from broker.incomplete(207, 353)


def broker_state(context):
    broker = Caller(context.to_broker())
    topic, _ = filled_topic(context, broker)
    yield broker.ok(25, b"traceOn=true\n")
    yield broker.error(25, b"brokerConfigPath=/tmp/x\n")
    yield broker.ok(26, body=property_names, values=False)
    yield broker.ok(28, values=False)
    yield broker.ok(315, values=False, until=succeeded, statsName="TOPIC_PUT_NUMS", statsKey=topic)
    yield broker.error(315, statsName="TOPIC_PUT_NUMS", statsKey="none")
    yield broker.ok(907, body=top_level, values=False)
    for code in (306, 316, 329, 200056):
        yield broker.ok(code)


def transactions(context):
    broker, topic, group = Caller(context.to_broker()), context.topic("topic", 1), unique("producers")
    yield broker.ok(310, b"half", name="half", values=False, **{**message(topic, TRAN_MSG="true", PGROUP=group), "f": 4})
    half = broker.last.ext
    end = {
        "topic": topic,
        "producerGroup": group,
        "tranStateTableOffset": half["queueOffset"],
        "commitOrRollback": 8,
        "commitLogOffset": int(half["msgId"][-16:], 16),
        "fromTransactionCheck": False,
        "msgId": UNIQUE_KEY,
    }
    yield broker.error(37, **{**end, "producerGroup": "other"})
    yield broker.error(323, topic=topic, msgId=f"7F00000100000000{1 << 50:016X}")
    yield broker.ok(37, **end)
    yield broker.ok(11, name="committed", body=records_of, until=succeeded, **pull_ext(context.group("group"), topic, 0, 0))
    yield broker.ok(323, topic=topic, msgId=half["msgId"])


def timers(context):
    broker, topic = Caller(context.to_broker()), context.topic("topic", 1)
    broker.call(25, b"recallMessageEnable=true\n")
    yield broker.ok(310, b"later", name="timer", values=False, **message(topic, TIMER_DELIVER_MS=now_ms() + 600_000))
    yield broker.ok(370, producerGroup="p", topic=topic, recallHandle=broker.last.ext["recallHandle"])
    yield broker.error(370, producerGroup="p", topic=topic, recallHandle="none")
    yield broker.ok(60, body=lambda body: {"bytes": len(body)})
    yield broker.ok(61, body=top_level, values=False)


def pops(context):
    broker, group, missing = Caller(context.to_broker()), context.group("group"), unique("missing")
    topic, _ = filled_topic(context, broker)
    queue = {"consumerGroup": group, "topic": topic, "queueId": 0}
    elsewhere, poll = {**queue, "topic": missing}, {"pollTime": 0, "bornTime": now_ms() + 600_000}
    pop = {"maxMsgNums": 1, "invisibleTime": 60_000, "initMode": 0, **poll}
    yield broker.ok(200052, body=records_of, maxMsgNums=1, **queue)
    yield broker.error(200052, maxMsgNums=1, **elsewhere)
    yield broker.ok(200054, **poll, **queue)
    yield broker.error(200054, **poll, **elsewhere)
    yield broker.ok(200055, **queue)
    yield broker.error(200055, **elsewhere)
    yield broker.error(200050, **pop, **elsewhere)
    yield broker.ok(200050, body=records_of, **pop, **queue)
    popped = broker.last.ext
    yield broker.error(200050, name="nothing new", **pop, **queue)
    receipt = {"extraInfo": f"0 {popped['popTime']} 60000 {popped['reviveQid']} 0 broker-a 0 0", "offset": 0}
    yield broker.ok(200053, invisibleTime=30_000, **receipt, **queue)
    yield broker.ok(200053, name="stale receipt", invisibleTime=30_000, **receipt, **queue)
    yield broker.error(200053, invisibleTime=30_000, **receipt, **elsewhere)
    yield broker.ok(200051, name="stale receipt", **receipt, **queue)
    yield broker.error(200051, **{**receipt, "offset": 9}, **queue)
    ack = {"c": group, "t": topic, "r": "0", "so": 0, "q": 0, "rq": 0, "pt": int(popped["popTime"]), "it": 60_000, "b": "AQ=="}
    yield broker.ok(200151, {"brokerName": "broker-a", "acks": [ack]})
    yield broker.error(200151)


def lite_topics(context):
    broker, client, missing = Caller(context.to_broker()), unique("client"), unique("missing")
    topic = context.topic("topic", 1, attributes="+message.type=LITE")
    group = context.group("group", attributes={"+lite.bind.topic": topic})
    subscription = {"action": "PARTIAL_ADD", "clientId": client, "group": group, "topic": topic, "liteTopicSet": ["chat"]}
    yield broker.ok(200071, {"subscriptionSet": [subscription]})
    yield broker.error(200071)
    broker.call(310, b"hello", **message(topic, __LITE_TOPIC="chat"))
    pop = {
        "clientId": client,
        "consumerGroup": group,
        "maxMsgNum": 1,
        "invisibleTime": 60_000,
        "pollTime": 0,
        "bornTime": now_ms() + 600_000,
    }
    yield broker.ok(200070, body=records_of, until=succeeded, topic=topic, **pop)
    yield broker.error(200070, topic=missing, **pop)
    yield broker.ok(200074, body=top_level, values=False)
    yield broker.ok(200075, values=False, topic=topic)
    yield broker.error(200075, topic=missing)
    yield broker.ok(200076, parentTopic=topic, liteTopic="chat")
    yield broker.error(200076, parentTopic=missing, liteTopic="chat")
    yield broker.ok(200077, parentTopic=topic, group=group, clientId=client, maxCount=10)
    yield broker.error(200077, parentTopic=missing, group=group, clientId=client, maxCount=10)
    yield broker.ok(200078, values=False, group=group, liteTopic="chat", topK=1)
    yield broker.error(200078, group=context.group("plain"), topK=1)
    yield broker.ok(200079, group=group, clientId=client)
    yield broker.error(200079, group=context.group("plain"))


def users(context):
    broker, user, missing = Caller(context.to_broker()), unique("user"), unique("missing")
    account = {"username": user, "password": "first-one", "userType": "Normal"}
    subject, nobody = f"User:{user}", f"User:{missing}"
    policies = [{"policyType": "Custom", "entries": [{"resource": "Topic:orders", "actions": ["Pub"], "decision": "Allow"}]}]
    yield broker.ok(3001, account, username=user)
    yield broker.error(3001, account, username=user)
    yield broker.ok(3002, {**account, "password": "second-one"}, username=user)
    yield broker.error(3002, {**account, "username": missing}, username=missing)
    yield broker.ok(3004, username=user)
    yield broker.error(3004, username="")
    yield broker.ok(3005, filter=user)
    yield broker.error(3008, name="no rules", subject=subject, resource="Topic:orders")
    for code in (3006, 3007):
        yield broker.ok(code, {"subject": subject, "policies": policies}, subject=subject)
        yield broker.error(code, {"subject": nobody, "policies": policies}, subject=nobody)
    yield broker.ok(3009, subject=subject)
    yield broker.error(3009, subject=nobody)
    yield broker.ok(3010, subjectFilter=user)
    yield broker.ok(3008, subject=subject, resource="Topic:orders")
    yield broker.error(3008, subject=nobody, resource="Topic:orders")
    yield broker.ok(3003, username=user)
    yield broker.error(3003, username="")


SCENARIOS = [
    sends,
    replies,
    reads,
    offsets,
    clients,
    topics,
    groups,
    broker_state,
    transactions,
    timers,
    pops,
    lite_topics,
    users,
]

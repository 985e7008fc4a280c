# SPDX-License-Identifier: Apache-2.0
"""One row for each request code, gRPC method and HTTP route. permission_tests.py makes them as restricted users."""
import collections
import re
import struct
from pathlib import Path

from harness.broker import send_ext
from harness.session import CLIENT, KEY, LITE, MESSAGE_ID, TAG
from rpc.client import message, time_of

ROOT = Path(__file__).resolve().parents[3]

# A request names a topic and a group, and may refer to a stored record and a recall handle.
Target = collections.namedtuple("Target", "topic group record handle")
# `served` is the response code with which the handler answers a super user. It shows that the row is well-formed.
Row = collections.namedtuple("Row", "code fields body served", defaults=({}, None, 0))
BY_POSITION = (33, 36, 37, 309, 323, "EndTransaction", "ForwardMessageToDeadLetterQueue", "message")
OF_LITES = (200070, 200071, 200075, 200076, 200077, 200078, 200079, "SyncLiteSubscription")


def offset_id(record):
    return f"7F000001{record['port']:08X}{record['position']:016X}"


def broker_rows(target):
    """In order: the later rows destroy what the earlier ones read."""
    topic, group, record, handle = target
    position = record["position"]
    query = {"key": KEY, "maxNum": 32, "beginTimestamp": 0, "endTimestamp": 1 << 60}
    subscription = {"topic": topic, "subString": "*", "expressionType": "TAG", "subVersion": 1}
    locks = {"consumerGroup": group, "clientId": CLIENT, "mqSet": [{"topic": topic, "brokerName": "broker-a", "queueId": 0}]}
    receipt = {"offset": 0, "extraInfo": f"0 {record['popped']} 60000 0 0 broker-a 0 0"}
    reply = f"REPLY_TO_CLIENT\1nobody\2REAL_TOPIC\1{record['topic']}\2REAL_QID\0010\2"
    send = {
        "defaultTopic": "TBW102",
        "defaultTopicQueueNums": 1,
        "sysFlag": 0,
        "bornTimestamp": 0,
        "flag": 0,
        "properties": reply,
    }
    config = {"readQueueNums": 2, "writeQueueNums": 2, "perm": 6, "topicFilterType": "SINGLE_TAG"}
    rules = {"policies": [{"entries": [{"resource": "*", "actions": ["All"], "decision": "Allow"}]}]}
    user = {"username": "other", "subject": "User:other"}
    without_fields = (11, 361, 200052, 200054, 200050, 200055, 14, 21, 26, 28, 29, 30, 31, 32, 43, 45, 60, 61, 201, 202, 208, 300,
                      303, 305, 308, 317, 328, 343, 345, 351, 352, 402, 907, 3005, 3010, 200074, 200075, 200078, 290009, 290012)
    return [
        Row(
            34,
            body={
                "clientID": CLIENT,
                "producerDataSet": [{"groupName": "producers"}],
                "consumerDataSet": [{"groupName": group, "subscriptionDataSet": [subscription]}],
            },
        ),
        *map(Row, (*without_fields, 38, 203, 204, 223, 307)),
        Row(11, {"consumerGroup": "TOOLS_CONSUMER"}),
        Row(12, query),
        Row(12, {**query, "key": TAG, "indexType": "T"}),
        Row(12, {**query, "key": MESSAGE_ID, "_UNIQUE_KEY_QUERY": "true"}),
        Row(33, {"offset": position}),
        Row(309, {"msgId": offset_id(record)}),
        Row(321, {"index": 0, "count": 32}),
        Row(315, {"statsName": "GROUP_GET_NUMS", "statsKey": f"{topic}@nobody"}, served=1),
        Row(46, body={"group": group, "subscriptionData": subscription}),
        Row(400, body={"topic": topic, "consumerGroup": group, "clientId": CLIENT, "strategyName": "AVG"}),
        Row(290007, {"topics": topic, "groups": group}),
        Row(290003, {"position": 0, "bytes": 8192}),
        Row(290004, {"end": -1, "offset": 0}),
        Row(290018, {"object": "none/index", "at": 0, "bytes": 8}, served=1),
        Row(290017, served=24),  # the group does not subscribe to its retry topic
        Row(290019),
        Row(290020, {"topic": ""}),
        Row(290020, {"consumerGroup": ""}),
        Row(290005, {"member": "none", "method": "GET", "path": "/v1/members"}, served=1),
        Row(290001, {"method": "Heartbeat", "address": "127.0.0.1:1", "set": "broker-a", "leftMs": 3000}),
        Row(3004, {"username": "admin"}),
        Row(3009, user),
        Row(
            200071,
            body={
                "subscriptionSet": [
                    {"action": "PARTIAL_ADD", "clientId": CLIENT, "group": group, "topic": topic, "liteTopicSet": [LITE]}
                ]
            },
        ),
        Row(200076, {"liteTopic": LITE}),
        *map(Row, (200077, 200079, 200070)),
        Row(200053, receipt),
        Row(200051, receipt),
        Row(200151, body={"acks": [{"c": group, "t": topic, "r": "0", "so": 0, "pt": record["popped"], "q": 0, "b": "AQ=="}]}),
        Row(36, {"offset": position, "delayLevel": -1}),
        Row(37, {"commitLogOffset": position, "tranStateTableOffset": record["queueOffset"], "commitOrRollback": 8}),
        Row(323, {"msgId": offset_id(record)}, served=1),  # its transaction has not been given up
        Row(370, {"recallHandle": handle}),
        Row(10, send, b"sent"),
        Row(310, send_ext(topic, 0, "INNER_MULTI_DISPATCH\1%LMQ%closed\2"), b"sent"),
        Row(320, {**send_ext(topic, 0), "m": "true"}, struct.pack(">5i4sh", 26, 0, 0, 0, 4, b"sent", 0)),
        Row(324, send, b"sent", served=1),  # stored, but nobody waits for it
        Row(325, send_ext(topic, 0, reply), b"sent", served=1),
        Row(41, body=locks),
        Row(42, body=locks),
        Row(15, {"commitOffset": 2}),
        Row(314, {"srcGroup": group, "destGroup": "own-copy"}),
        Row(314, {"srcGroup": "own", "destGroup": group}),
        Row(222, {"timestamp": -1}),
        Row(401, body={"topic": topic, "consumerGroup": group, "mode": "POP"}),
        Row(353, {"readable": "false"}),
        Row(25, body=b"fileReservedTime=11"),
        *map(Row, (35, 306, 316, 329, 200056)),
        Row(290010, {"upload": "none"}, served=1),
        Row(290014, {"key": KEY}),
        Row(290015, body=bytes([1, 1, 0, 0, 0, 0, 0, 0])),
        Row(290016),
        *(Row(code, served=16) for code in (290023, 290024, 290025)),  # only siteCredentials may
        Row(290026, {"action": "rejoin"}, served=1),
        Row(290027, {"file": "none", "offset": 0}, served=1),
        Row(290013, served=1),
        Row(290011, body={"kind": "topic", "name": topic, "limits": {"sendRate": 100000}}),
        Row(3001, {"username": "new"}, {"password": "new"}),
        Row(3002, user, {"password": "changed"}),
        Row(3006, user, rules),
        Row(3007, user, rules),
        Row(3008, user),
        Row(3003, user),
        Row(17, config),
        Row(18, body={"topicConfigList": [{"topicName": topic, **config}]}),
        Row(
            513,
            config,
            {
                "topic": topic,
                "bname": "broker-a",
                "scope": "__global__",
                "totalQueues": 1,
                "epoch": 1,
                "hostedQueues": {
                    "0": [{"gen": 0, "queueId": 0, "bname": "broker-a", "logicOffset": 0, "startOffset": 0, "endOffset": -1}]
                },
            },
        ),
        Row(200, body={"groupName": group, "retryMaxTimes": 3}),
        Row(225, body={"groupConfigList": [{"groupName": group, "retryMaxTimes": 4}]}),
        *map(Row, (290008, 215, 207)),
        Row(5002, body={"topicList": [topic]}),
        Row(5003, body={"groupNameList": [group]}),
    ]


NAMESRV_READS = (101, 105, 106, 206, 219, 224, 304, 311, 312, 313, 319, 901, 290022)
NAMESRV_CHANGES = (100, 102, 103, 104, 205, 216, 217, 318, 322, 327, 904, 290006, 290021)


def grpc_rows(target):
    topic, group, record = {"name": target.topic}, {"name": target.group}, target.record
    both = {"topic": topic, "group": group}
    receipt = {"receipt_handle": f"r1 0 0 0 {record['popped']} {record['position']}  broker-a"}
    endpoints = {"scheme": "IPv4", "addresses": [{"host": "127.0.0.1", "port": record["port"]}]}
    return {
        "QueryRoute": {"topic": topic, "endpoints": endpoints},
        "QueryAssignment": {**both, "endpoints": endpoints},
        "Telemetry": {"topic": target.topic, "group": target.group},
        "Heartbeat": {"group": group},
        "SyncLiteSubscription": {**both, "lite_topic_set": [LITE]},
        "ReceiveMessage": {"group": group, "message_queue": {"topic": topic, "id": -1}, "batch_size": 32,
                           "invisible_duration": time_of(1), "long_polling_timeout": time_of(0)},
        "ForwardMessageToDeadLetterQueue": {**both, **receipt},
        "AckMessage": {**both, "entries": [receipt]},
        "ChangeInvisibleDuration": {**both, **receipt, "invisible_duration": time_of(0)},
        "SendMessage": {"messages": [message(target.topic)]},
        "EndTransaction": {"topic": topic, "resolution": "COMMIT",
                           "transaction_id": f"t1 {record['position']} {record['queueOffset']} broker-a"},
        "RecallMessage": {"topic": topic, "recall_handle": target.handle},
        "NotifyClientTermination": {"group": group},
    }


GRPC_BETWEEN_BROKERS = ("Announce", "Configure", "Keep", "SendForAdmin")


def admin_rows(target):
    topic, client = {"topic": target.topic}, {"group": target.group, "client_id": CLIENT}
    both = {**topic, "group": target.group}
    return {
        "ChangeLogLevel": {"level": 2},
        "GetProxyRuntimeStats": {},
        **dict.fromkeys(("DescribeTopicStatus", "GetTopicRoute"), topic),
        **dict.fromkeys(("DeleteSubscription", "ListConsumerConnection", "ListSubscription", "DescribeSubscription"), both),
        **dict.fromkeys(("DescribeGroupAccumulation", "QueryTimeSpan"), {"group": target.group, "topics": [target.topic]}),
        **dict.fromkeys(("GetConsumerRunningInfo", "PrintThreadStackTrace"), client),
        "QueryMessage": {**topic, "key": KEY},
        "VerifyMessage": {**topic, **client, "message_id": MESSAGE_ID},
        "AdminSendMessage": {**topic, "body": b"sent"},
        "ResetGroupOffset": {**both, "time": time_of(1)},
    }


HTTP_ROUTES = {
    "GET": (
        "/livez",
        "/healthz",
        "/readyz",
        "/startupz",
        "/metrics",
        "/metrics/exporter",
        "/v1/node",
        "/v1/site",
        "/v1/external-address",
        "/v1/members",
        "/v1/raft",
        "/v1/probes/pre_restart",
        "/v1/probes/post_restart",
        "/v1/maintenance",
        "/v1/lag",
        "/v1/leadership",
    ),
    "PUT": ("/v1/external-address", "/v1/members", "/v1/members/waiting", "/v1/maintenance"),
    "POST": (
        "/v1/members/{uuid}/promote",
        "/v1/members/{uuid}/demote",
        "/v1/members/{uuid}/stop",
        "/v1/members/{uuid}/wait",
        "/v1/raft/transfer",
        "/v1/raft/recover",
        "/v1/raft/finalize",
        "/v1/raft/finalize/check",
    ),
    "DELETE": ("/v1/members/{uuid}", "/v1/maintenance"),
}


def console_rows(target):
    """Route: (method, parameters)."""
    topic, group, user = {"topic": target.topic}, {"group": target.group}, {"user": "other"}
    rule, reset = {**user, "resource": "*"}, {**group, **topic, "to": "latest"}
    reads = {**{name: {} for name in ("top", "doctor", "brokers", "members", "topics", "groups", "users", "rules", "quotas")},
             "topic": topic, "group": group, "preview_reset": reset, "read": {**topic, "from": "earliest"},
             "query": {**topic, "key": KEY}, "message": {"id": offset_id(target.record)}, "trace": {"id": MESSAGE_ID},
             "letters": group, "preview_topic": {**topic, "read-queues": "3"},
             **{name: {} for name in ("producers", "timers", "transactions", "tier", "settings", "standby")},
             "trends": topic, "search": topic}
    changes = {"create_topic": topic, "update_topic": {**topic, "read-queues": "3"}, "delete_topic": topic, "create_group": group,
               "update_group": {**group, "retries": "2"}, "delete_group": group, "reset_offsets": reset,
               "send": {**topic, "body": "sent"}, "resend": {**group, "offset": "0"}, "resend_to_group": group,
               "create_user": {"user": "new", "password": "a-new-password"},
               "set_password": {**user, "password": "a-new-password"}, "enable_user": user, "disable_user": user,
               "delete_user": user, "allow": {**rule, "actions": "sub"}, "deny": {**rule, "actions": "sub"}, "delete_rule": rule,
               "set_quota": {**topic, "send-rate": "1"}, "delete_quota": user, "change_topic": {**topic, "read-queues": "3"}}
    for name in ("update_topic", "delete_topic", "delete_group", "reset_offsets", "set_password", "disable_user", "delete_user",
                 "delete_rule", "change_topic"):
        changes[name] = {**changes[name], "confirm": next(iter(changes[name].values()))}
    return {name: (method, row) for method, rows in (("GET", reads), ("POST", changes)) for name, row in rows.items()}


def found_in(pattern, *globs):
    return {one for glob in globs for path in ROOT.glob(glob) for one in re.findall(pattern, path.read_text(), re.M)}


def assert_complete(target):
    """Compares the rows with what the programs serve. A unit test keeps request-codes.md equal to their tables."""
    def codes(process):
        row = rf"^\| (\d+) \| \w+ \| {process}[^|]*\| (?:supported|partly) "
        return set(map(int, found_in(row, "docs/reference/protocol/request-codes.md")))

    servers = ("broker/**/*.cc", "namesrv/**/*.cc", "libs/http/*.cc")
    routes = found_in(r'\b(get|put|post|del|add|metrics_|exporter_)\(\s*"(/[^"]*)"', *servers)
    verbs = {"put": "PUT", "post": "POST", "del": "DELETE"}
    for kind, served, rows in (
            ("broker", codes("broker"), {row.code for row in broker_rows(target)}),
            ("NameServer", codes("NameServer"), {*NAMESRV_READS, *NAMESRV_CHANGES}),
            ("gRPC", found_in(r'\{"(\w+)",\s+(?:serve|kSteps|\{parse)', "broker/frontend/grpc/**/*.cc"),
             {*grpc_rows(target), *GRPC_BETWEEN_BROKERS, *admin_rows(target)}),
            ("HTTP", {(verbs.get(verb, "GET"), path) for verb, path in routes},
             {(verb, path) for verb, paths in HTTP_ROUTES.items() for path in paths}),
            ("console", found_in(r'^ +\{"(\w+)", \{"', "cli/console/console_questions.cc"), set(console_rows(target)))):
        assert served == rows, (
            f"{kind} requests without a row: {served - rows}; rows without a request: {rows - served}"
        )

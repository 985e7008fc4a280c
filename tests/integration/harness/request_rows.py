# SPDX-License-Identifier: Apache-2.0
"""One row for each request code, gRPC method and HTTP route. permission_tests.py makes them as restricted users."""
import collections
import re
import struct
from pathlib import Path

from harness.broker import send_ext
from harness.codes import Request, Response
from harness.session import CLIENT, KEY, LITE, MESSAGE_ID, TAG
from harness.transactions import COMMIT
from rpc.client import message, time_of

ROOT = Path(__file__).resolve().parents[3]

# A request names a topic and a group, and may refer to a stored record and a recall handle.
Target = collections.namedtuple("Target", "topic group record handle")
# `served` is the response code with which the handler answers a super user. It shows that the row is well-formed.
Row = collections.namedtuple("Row", "code fields body served", defaults=({}, None, Response.SUCCESS))
BY_POSITION = (
    Request.VIEW_MESSAGE_BY_ID, Request.CONSUMER_SEND_MSG_BACK, Request.END_TRANSACTION, Request.CONSUME_MESSAGE_DIRECTLY,
    Request.RESUME_CHECK_HALF_MESSAGE, "EndTransaction", "ForwardMessageToDeadLetterQueue", "message",
)
OF_LITES = (
    Request.POP_LITE_MESSAGE, Request.LITE_SUBSCRIPTION_CTL, Request.GET_PARENT_TOPIC_INFO, Request.GET_LITE_TOPIC_INFO,
    Request.GET_LITE_CLIENT_INFO, Request.GET_LITE_GROUP_INFO, Request.TRIGGER_LITE_DISPATCH, "SyncLiteSubscription",
)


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
    without_fields = (
        Request.PULL_MESSAGE, Request.LITE_PULL_MESSAGE, Request.PEEK_MESSAGE, Request.NOTIFICATION, Request.POP_MESSAGE,
        Request.POLLING_INFO, Request.QUERY_CONSUMER_OFFSET, Request.GET_ALL_TOPIC_CONFIG, Request.GET_BROKER_CONFIG,
        Request.GET_BROKER_RUNTIME_INFO, Request.SEARCH_OFFSET_BY_TIMESTAMP, Request.GET_MAX_OFFSET, Request.GET_MIN_OFFSET,
        Request.GET_EARLIEST_MSG_STORETIME, Request.GET_ALL_CONSUMER_OFFSET, Request.GET_ALL_DELAY_OFFSET,
        Request.GET_TIMER_CHECK_POINT, Request.GET_TIMER_METRICS, Request.GET_ALL_SUBSCRIPTIONGROUP_CONFIG,
        Request.GET_TOPIC_STATS_INFO, Request.GET_CONSUME_STATS, Request.QUERY_TOPIC_CONSUME_BY_WHO,
        Request.QUERY_CONSUME_TIME_SPAN, Request.GET_SYSTEM_TOPIC_LIST_FROM_BROKER, Request.QUERY_CORRECTION_OFFSET,
        Request.GET_BROKER_CONSUME_STATS, Request.GET_ALL_PRODUCER_INFO, Request.QUERY_TOPICS_BY_CONSUMER,
        Request.QUERY_SUBSCRIPTION_BY_CONSUMER, Request.GET_TOPIC_CONFIG, Request.GET_SUBSCRIPTIONGROUP_CONFIG,
        Request.GET_ALL_MESSAGE_REQUEST_MODE, Request.GET_BROKER_HA_STATUS, Request.AUTH_LIST_USER, Request.AUTH_LIST_ACL,
        Request.GET_BROKER_LITE_INFO, Request.GET_PARENT_TOPIC_INFO, Request.GET_LITE_GROUP_INFO, Request.GANTRY_GET_TIER_STATUS,
        Request.GANTRY_GET_QUOTAS, Request.GET_CONSUMER_LIST_BY_GROUP, Request.GET_CONSUMER_CONNECTION_LIST,
        Request.GET_PRODUCER_CONNECTION_LIST, Request.INVOKE_BROKER_TO_GET_CONSUMER_STATUS, Request.GET_CONSUMER_RUNNING_INFO,
    )
    return [
        Row(
            Request.HEART_BEAT,
            body={
                "clientID": CLIENT,
                "producerDataSet": [{"groupName": "producers"}],
                "consumerDataSet": [{"groupName": group, "subscriptionDataSet": [subscription]}],
            },
        ),
        *map(Row, without_fields),
        Row(Request.PULL_MESSAGE, {"consumerGroup": "TOOLS_CONSUMER"}),
        Row(Request.QUERY_MESSAGE, query),
        Row(Request.QUERY_MESSAGE, {**query, "key": TAG, "indexType": "T"}),
        Row(Request.QUERY_MESSAGE, {**query, "key": MESSAGE_ID, "_UNIQUE_KEY_QUERY": "true"}),
        Row(Request.VIEW_MESSAGE_BY_ID, {"offset": position}),
        Row(Request.CONSUME_MESSAGE_DIRECTLY, {"msgId": offset_id(record)}),
        Row(Request.QUERY_CONSUME_QUEUE, {"index": 0, "count": 32}),
        Row(Request.VIEW_BROKER_STATS_DATA, {"statsName": "GROUP_GET_NUMS", "statsKey": f"{topic}@nobody"},
            served=Response.SYSTEM_ERROR),
        Row(Request.CHECK_CLIENT_CONFIG, body={"group": group, "subscriptionData": subscription}),
        Row(Request.QUERY_ASSIGNMENT, body={"topic": topic, "consumerGroup": group, "clientId": CLIENT, "strategyName": "AVG"}),
        Row(Request.GANTRY_GET_SUMMARIES, {"topics": topic, "groups": group}),
        Row(Request.GANTRY_READ_LOG, {"position": 0, "bytes": 8192}),
        Row(Request.GANTRY_READ_STATE, {"end": -1, "offset": 0}),
        Row(Request.GANTRY_READ_SEGMENT, {"object": "none/index", "at": 0, "bytes": 8}, served=Response.SYSTEM_ERROR),
        # the group does not subscribe to its retry topic
        Row(Request.GANTRY_RESEND_DEAD_LETTER, served=Response.SUBSCRIPTION_NOT_EXIST),
        Row(Request.GANTRY_GET_TRANSACTIONS),
        Row(Request.GANTRY_GET_TRENDS, {"topic": ""}),
        Row(Request.GANTRY_GET_TRENDS, {"consumerGroup": ""}),
        Row(Request.GANTRY_ASK_MEMBER, {"member": "none", "method": "GET", "path": "/v1/members"}, served=Response.SYSTEM_ERROR),
        Row(Request.GANTRY_GRPC_CALL, {"method": "Heartbeat", "address": "127.0.0.1:1", "set": "broker-a", "leftMs": 3000}),
        Row(Request.AUTH_GET_USER, {"username": "admin"}),
        Row(Request.AUTH_GET_ACL, user),
        Row(
            Request.LITE_SUBSCRIPTION_CTL,
            body={
                "subscriptionSet": [
                    {"action": "PARTIAL_ADD", "clientId": CLIENT, "group": group, "topic": topic, "liteTopicSet": [LITE]}
                ]
            },
        ),
        Row(Request.GET_LITE_TOPIC_INFO, {"liteTopic": LITE}),
        *map(Row, (Request.GET_LITE_CLIENT_INFO, Request.TRIGGER_LITE_DISPATCH, Request.POP_LITE_MESSAGE)),
        Row(Request.CHANGE_MESSAGE_INVISIBLETIME, receipt),
        Row(Request.ACK_MESSAGE, receipt),
        Row(Request.BATCH_ACK_MESSAGE,
            body={"acks": [{"c": group, "t": topic, "r": "0", "so": 0, "pt": record["popped"], "q": 0, "b": "AQ=="}]}),
        Row(Request.CONSUMER_SEND_MSG_BACK, {"offset": position, "delayLevel": -1}),
        Row(Request.END_TRANSACTION,
            {"commitLogOffset": position, "tranStateTableOffset": record["queueOffset"], "commitOrRollback": COMMIT}),
        # its transaction has not been given up
        Row(Request.RESUME_CHECK_HALF_MESSAGE, {"msgId": offset_id(record)}, served=Response.SYSTEM_ERROR),
        Row(Request.RECALL_MESSAGE, {"recallHandle": handle}),
        Row(Request.SEND_MESSAGE, send, b"sent"),
        Row(Request.SEND_MESSAGE_V2, send_ext(topic, 0, "INNER_MULTI_DISPATCH\1%LMQ%closed\2"), b"sent"),
        Row(Request.SEND_BATCH_MESSAGE, {**send_ext(topic, 0), "m": "true"}, struct.pack(">5i4sh", 26, 0, 0, 0, 4, b"sent", 0)),
        Row(Request.SEND_REPLY_MESSAGE, send, b"sent", served=Response.SYSTEM_ERROR),  # stored, but nobody waits for it
        Row(Request.SEND_REPLY_MESSAGE_V2, send_ext(topic, 0, reply), b"sent", served=Response.SYSTEM_ERROR),
        Row(Request.LOCK_BATCH_MQ, body=locks),
        Row(Request.UNLOCK_BATCH_MQ, body=locks),
        Row(Request.UPDATE_CONSUMER_OFFSET, {"commitOffset": 2}),
        Row(Request.CLONE_GROUP_OFFSET, {"srcGroup": group, "destGroup": "own-copy"}),
        Row(Request.CLONE_GROUP_OFFSET, {"srcGroup": "own", "destGroup": group}),
        Row(Request.INVOKE_BROKER_TO_RESET_OFFSET, {"timestamp": -1}),
        Row(Request.SET_MESSAGE_REQUEST_MODE, body={"topic": topic, "consumerGroup": group, "mode": "POP"}),
        Row(Request.UPDATE_AND_GET_GROUP_FORBIDDEN, {"readable": "false"}),
        Row(Request.UPDATE_BROKER_CONFIG, body=b"fileReservedTime=11"),
        *map(Row, (Request.UNREGISTER_CLIENT, Request.CLEAN_EXPIRED_CONSUMEQUEUE, Request.CLEAN_UNUSED_TOPIC,
                   Request.DELETE_EXPIRED_COMMITLOG, Request.POP_ROLLBACK)),
        Row(Request.GANTRY_DROP_SEGMENT, {"upload": "none"}, served=Response.SYSTEM_ERROR),
        Row(Request.GANTRY_TRACE_MESSAGE, {"key": KEY}),
        Row(Request.GANTRY_REPORT_HISTORY, body=bytes([1, 1, 0, 0, 0, 0, 0, 0])),
        Row(Request.GANTRY_EXPLAIN_GROUP),
        *(Row(code, served=Response.NO_PERMISSION)  # only siteCredentials may
          for code in (Request.GANTRY_EXCHANGE_SITE_STATUS, Request.GANTRY_OPEN_FEED, Request.GANTRY_READ_FEED)),
        Row(Request.GANTRY_CHANGE_SITE, {"action": "rejoin"}, served=Response.SYSTEM_ERROR),
        Row(Request.GANTRY_READ_SURPLUS, {"file": "none", "offset": 0}, served=Response.SYSTEM_ERROR),
        Row(Request.GANTRY_SKIP_CORRUPT, served=Response.SYSTEM_ERROR),
        Row(Request.GANTRY_SET_QUOTA, body={"kind": "topic", "name": topic, "limits": {"sendRate": 100000}}),
        Row(Request.AUTH_CREATE_USER, {"username": "new"}, {"password": "new"}),
        Row(Request.AUTH_UPDATE_USER, user, {"password": "changed"}),
        Row(Request.AUTH_CREATE_ACL, user, rules),
        Row(Request.AUTH_UPDATE_ACL, user, rules),
        Row(Request.AUTH_DELETE_ACL, user),
        Row(Request.AUTH_DELETE_USER, user),
        Row(Request.UPDATE_AND_CREATE_TOPIC, config),
        Row(Request.UPDATE_AND_CREATE_TOPIC_LIST, body={"topicConfigList": [{"topicName": topic, **config}]}),
        Row(
            Request.UPDATE_AND_CREATE_STATIC_TOPIC,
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
        Row(Request.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, body={"groupName": group, "retryMaxTimes": 3}),
        Row(Request.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST,
            body={"groupConfigList": [{"groupName": group, "retryMaxTimes": 4}]}),
        *map(Row, (Request.GANTRY_PURGE_TOPIC, Request.DELETE_TOPIC_IN_BROKER, Request.DELETE_SUBSCRIPTIONGROUP)),
        Row(Request.DELETE_TOPIC_IN_BROKER_LIST, body={"topicList": [topic]}),
        Row(Request.DELETE_SUBSCRIPTION_GROUP_LIST, body={"groupNameList": [group]}),
    ]


NAMESRV_READS = (
    Request.GET_KV_CONFIG, Request.GET_ROUTEINFO_BY_TOPIC, Request.GET_BROKER_CLUSTER_INFO,
    Request.GET_ALL_TOPIC_LIST_FROM_NAMESERVER, Request.GET_KVLIST_BY_NAMESPACE, Request.GET_TOPICS_BY_CLUSTER,
    Request.GET_SYSTEM_TOPIC_LIST_FROM_NS, Request.GET_UNIT_TOPIC_LIST, Request.GET_HAS_UNIT_SUB_TOPIC_LIST,
    Request.GET_HAS_UNIT_SUB_UNUNIT_TOPIC_LIST, Request.GET_NAMESRV_CONFIG, Request.GET_BROKER_MEMBER_GROUP,
    Request.GANTRY_GET_SITES,
)
NAMESRV_CHANGES = (
    Request.PUT_KV_CONFIG, Request.DELETE_KV_CONFIG, Request.REGISTER_BROKER, Request.UNREGISTER_BROKER,
    Request.WIPE_WRITE_PERM_OF_BROKER, Request.DELETE_TOPIC_IN_NAMESRV, Request.REGISTER_TOPIC_IN_NAMESRV,
    Request.UPDATE_NAMESRV_CONFIG, Request.QUERY_DATA_VERSION, Request.ADD_WRITE_PERM_OF_BROKER, Request.BROKER_HEARTBEAT,
    Request.GANTRY_REGISTER_PART, Request.GANTRY_REPORT_SITE,
)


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

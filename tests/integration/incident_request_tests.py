# SPDX-License-Identifier: Apache-2.0
"""`dlq resend`, `transaction list` and `trends`, and their request codes."""
import contextlib
import json
import threading
import time

from doctor_tests import started
from harness.broker import free_port, send_ext
from harness.group import Group
from harness.namesrv import NameServer
from harness.placement import Sets
from harness.runner import Speed, test
from harness.session import MESSAGE_ID, TAG, Session
from harness.tenants import ADMIN, OWN, SECRET, USERS, Tenants
from harness.tiered_sets import Site, fill_files, offload, uploads
from harness.tool import gantry
from harness.users import login, rules
from harness.wait import until
from rpc.client import Client, ok
from summary_tests import create_topics
from wire import remoting

RESEND, TRANSACTIONS, TRENDS = 290017, 290019, 290020
REFUSED = 16


def broker_with_topic(context, *settings):
    broker = context.broker(*settings)
    broker.start()
    session = Session(broker.address, None)
    session.create_topic("T")
    return broker, session


def two_sets(context):
    names, sessions = NameServer(context), []
    for name in ("broker-a", "broker-b"):
        broker = context.broker(f"namesrvAddr={names.address}", f"brokerName={name}", "enableTopicMessageTypeCheck=false",
                                "transactionTimeOut=1", "transactionCheckInterval=100", "transactionCheckMax=100000")
        broker.store = context.work / name
        broker.start()
        sessions.append(Session(broker.address, None))
        for topic in ("T", "U"):
            sessions[-1].create_topic(topic)
    await_route(names, "U")
    return names, sessions


def await_route(names, topic):
    session = Session(names.address, None)
    until("both routes", lambda: all(name in session.call(105, topic=topic).body for name in (b"broker-a", b"broker-b")))


def shown(names, *words, **options):
    return json.loads(gantry(names.address, "--json", *words, **options).stdout)


def subscribe(session, group, *topics, kind="PASSIVELY", model="CLUSTERING", expression="*", language="TAG"):
    subscriptions = [{"topic": topic, "subString": expression, "expressionType": language, "subVersion": 1} for topic in topics]
    session.must(34, {"clientID": "client", "consumerDataSet": [
        {"groupName": group, "consumeType": f"CONSUME_{kind}", "messageModel": model, "subscriptionDataSet": subscriptions}]})


def push_consumer(session, group, *topics):
    subscribe(session, group, *topics, f"%RETRY%{group}")


def dead_letter(session, group, topic="T", text="poison", **properties):
    sent = session.send(topic, text, **properties)
    session.must(36, group=group, offset=int(sent["msgId"][16:], 16), delayLevel=-1)
    return sent


def resend(session, group, offset=0):
    return session.call(RESEND, consumerGroup=group, queueId=0, queueOffset=offset)


@test("resend.only-the-failing-group-receives-it")
def push(context):
    broker, session = broker_with_topic(context)
    session.create_topic("T", "+dedup=true")
    push_consumer(session, "g", "T")
    first = dead_letter(session, "g", IDEMPOTENCY_KEY="once", colour="red")
    assert "__GANTRY_DEDUP" in session.read("T")[0]["properties"]
    second = session.must(310, b"bare", **send_ext("T", 0)).ext["msgId"]
    session.must(36, group="g", offset=int(second[16:], 16), delayLevel=-1)
    broker.stop()  # the group is offline from here on
    broker.start()
    session = Session(broker.address, None)
    for offset in (0, 1):
        assert json.loads(resend(session, "g").body) == {
            "topic": "%RETRY%g", "queueId": 0, "queueOffset": offset, "id": MESSAGE_ID}
    assert json.loads(resend(session, "g", 1).body)["id"] == session.read("T")[1]["properties"]["UNIQ_KEY"]
    assert session.bodies("%RETRY%g") == ["poison", "poison", "bare"]
    copy = session.read("%RETRY%g")[0]
    assert copy["reconsumeTimes"] == 0, copy
    assert copy["properties"].items() >= {"UNIQ_KEY": MESSAGE_ID, "RETRY_TOPIC": "T", "TAGS": TAG, "colour": "red"}.items(), copy
    assert session.must(14, consumerGroup="g", topic="%RETRY%g", queueId=0, setZeroIfNotFound="false").ext["offset"] == "0"
    assert session.send("T", "poison", IDEMPOTENCY_KEY="once")["queueOffset"] == first["queueOffset"]
    assert session.bodies("T") == ["poison", "bare"]
    for offset in (-1, 2):
        assert f"no dead letter at offset {offset}" in resend(session, "g", offset).remark


@test("resend.grpc-groups")
def grpc(context):
    port = free_port()
    _, session = broker_with_topic(context, f"grpcServerPort={port}", f"namesrvAddr={NameServer(context).address}")
    session.must(200, {"groupName": "shared_T"})  # it owns %RETRY%shared_T
    session.send("T", "poison")
    for group, retry_topic in (("plain", "%RETRY%plain_T"), ("fifo", "%RETRY%fifo_T"), ("shared", "%RETRY%shared+T")):
        session.must(200, {"groupName": group, "consumeMessageOrderly": group == "fifo"})
        with contextlib.closing(Client(f"127.0.0.1:{port}")) as client:
            client.introduce("T", group)
            (message,) = client.take("T", group)
            for offset in (0, 1):  # the resent message fails again
                ok(client.call("ForwardMessageToDeadLetterQueue", group={"name": group}, topic={"name": "T"},
                               receipt_handle=message.system_properties.receipt_handle))
                response = resend(session, group, offset)
                assert response.code == 0 and json.loads(response.body)["topic"] == retry_topic, response
                (message,) = client.take("T", group)
                system = message.system_properties
                assert (message.topic.name, message.body) == ("T", b"poison")
                assert (system.message_id, system.delivery_attempt) == (MESSAGE_ID, 1)
            ok(client.ack(group, message))
    assert session.bodies("T") == ["poison"]


@test("resend.refuses-what-would-not-arrive")
def refusals(context):
    _, session = broker_with_topic(context, "enablePropertyFilter=true", "enableLmq=true", "enableMultiDispatch=true")
    session.create_topic("chat", "+message.type=LITE")

    def configure(group, **settings):
        session.must(200, {"groupName": group, **settings})

    cases = [
        ("no consumer has reported", None),
        ("pull consumers", lambda g: subscribe(session, g, "T", kind="ACTIVELY")),
        ("broadcasting", lambda g: subscribe(session, g, "T", model="BROADCASTING")),
        ("do not subscribe to its retry topic", lambda g: subscribe(session, g, "T")),
        ("does not subscribe to the original topic T", lambda g: push_consumer(session, g, "other")),
        ("does not subscribe to the original topic T", lambda g: push_consumer(session, g, "%LMQ%two")),
        ("does not match the filter", lambda g: subscribe(session, g, "T", kind="POP", expression="other")),
        ("does not match the filter", lambda g: subscribe(session, g, "T", kind="POP", expression="n > 1", language="SQL92")),
        ("lite topics", lambda g: configure(g, attributes={"+lite.bind.topic": "chat"})),
        ("disabled", lambda g: configure(g, consumeEnable=False)),
        ("no retry queues", lambda g: configure(g, retryQueueNums=0)),
        ("T is not readable", lambda g: session.must(353, group=g, topic="T", readable="false")),
        ("is not readable", lambda g: session.must(353, group=g, topic=f"%RETRY%{g}", readable="false")),
        ("T has been deleted", lambda _: session.must(215, topic="T")),
    ]
    for group, expression, language in (("tag", f"other || {TAG}", "TAG"), ("sql", "n = 1", "SQL92")):
        subscribe(session, group, "T", kind="POP", expression=expression, language=language)
        dead_letter(session, group, n="1")
        assert resend(session, group).code == 0
        popped = remoting.decode_records(session.ask(200050, "T", group, exp=expression, expType=language).body)
        assert sum("RETRY_TOPIC" in record["properties"] for record in popped) == 1, popped
    for index, (cause, change) in enumerate(cases):
        group = f"g{index}"
        dead_letter(session, group, n="1", INNER_MULTI_DISPATCH="%LMQ%one")
        if change:
            if "filter" not in cause:
                push_consumer(session, group, "T")
            change(group)
        response = resend(session, group)
        assert response.code != 0 and cause in response.remark, (cause, response)
        assert not session.read(f"%RETRY%{group}") + session.read(f"%RETRY%{group}_T"), cause


@test("resend.command-line")
def command_line(context):
    names, (a, b) = two_sets(context)
    for session in (a, b):
        push_consumer(session, "g", "T")
        subscribe(session, "puller", "T", kind="ACTIVELY")
        for text, topic in zip("012", "TUT", strict=True):
            dead_letter(session, "g", topic, text)
        dead_letter(session, "puller")
    await_route(names, "%DLQ%puller")
    words = ("dlq", "resend", "g", "--group-only", "--yes")
    for more, status, cause in ((("--letter", "broker-a:0"), 2, "is not BROKER:QUEUE:OFFSET"), (("--topic", "U"), 2, "exclude"),
                                (("--letter", "broker-a:0:0", "--letter", "broker-b:0:3"), 3, "no dead letter broker-b:0:3"),
                                (("--offset", 0), 2, "--queue")):
        assert cause in gantry(names.address, *words, *more, status=status).stderr, more
    assert "--yes" in gantry(names.address, *words[:-1], status=None, input="").stderr
    assert "exclude" in gantry(names.address, *words[:3], "--all-groups", "--letter", "broker-a:0:0", status=2).stderr
    stopped = gantry(names.address, "dlq", "resend", "puller", *words[3:], status=1).stderr
    assert "0 of 2 sent; stopped" in stopped and "pull consumers" in stopped, stopped
    assert shown(names, *words, "--letter", "broker-b:0:2", "--letter", "broker-b:0:2")["sent"] == [
        {"letter": 2, "topic": "%RETRY%g", "broker": "broker-b", "queue": 0, "offset": 0, "id": MESSAGE_ID}]
    gantry(names.address, *words, "--queue", "broker-a:0", "--count", 1)
    refused = shown(names, *words, status=1)["refused"]
    assert [(one["queue"], one["letter"]) for one in refused] == [("broker-a:0", 1), ("broker-b:0", 1)], refused
    assert (a.bodies("%RETRY%g"), b.bodies("%RETRY%g")) == (["0", "0", "2"], ["2", "0", "2"])


@test("resend.by-default-to-the-group-wherever-its-topic-is")
def moved_topic(context):
    sets = Sets(context, "ab")
    sets.tool("topic", "create", "T", "--queues", 2, "--broker", "a")
    a, b = sets["a"], sets["b"]
    for session in (a, b):
        push_consumer(session, "pushed", "T")
        subscribe(session, "popped", "T", kind="POP")
    for group in ("pushed", "popped"):
        dead_letter(a, group, text=group, colour="red")
    until("the route", lambda: sets.route("%DLQ%popped"))
    sets.tool("dlq", "resend", "pushed", "--count", 1, "--yes")
    assert (a.bodies("%RETRY%pushed"), a.bodies("T")) == (["pushed"], ["pushed", "popped"])

    for group in ("pushed", "popped"):
        a.must(15, consumerGroup=group, topic="T", queueId=0, commitOffset=2)
    assert sets.place("T", "b")["a"][0] == "retired"
    for copies in (1, 2):
        for group, retries in (("pushed", "%RETRY%pushed"), ("popped", "%RETRY%popped_T")):
            (sent,) = json.loads(sets.tool("--json", "dlq", "resend", group, "--yes").stdout)["sent"]
            assert (sent["broker"], sent["topic"], sent["id"]) == ("b", retries, MESSAGE_ID), sent
            assert b.bodies(retries) == [group] * copies
        a.must(215, topic="T")  # the second round finds no trace of the topic on a
    popped = remoting.decode_records(b.ask(200050, "T", "popped").body)
    assert [(one["body"], one["properties"]["colour"]) for one in popped] == [(b"popped", "red")] * 2, popped
    assert b.bodies("T") == []

    other_group = a.ask(11, "%DLQ%popped", "TOOLS_CONSUMER").body
    for body in (b"no record", other_group):
        assert "not a dead letter" in b.call(RESEND, body, consumerGroup="pushed", queueId=0, queueOffset=-1).remark


@test("resend.from-the-bucket")
def from_bucket(context):
    site = Site(context)
    broker = site.started()
    session = Session(broker.address, None)
    push_consumer(session, "g", "T")
    dead_letter(session, "g")
    offload(broker)
    site.s3.fault = lambda handler: handler.command == "GET" and (handler.refuse(403, "AccessDenied") or True)
    assert "GTY-508" in resend(session, "g").remark
    site.s3.fault = lambda _: False
    until("the bucket to be read", lambda: resend(session, "g").code == 0)
    assert session.bodies("%RETRY%g") == ["poison"]


@test("resend.through-a-follower-with-permissions-and-quotas")
def forwarded(context):
    group = Group(context, *USERS, "authorizationEnabled=true")
    group.start()
    leader = group.leader()
    admin = Session(leader.address, ADMIN)
    needed = ["Group:g", "Topic:%DLQ%g", "Topic:T"]
    for index in range(4):  # the last user lacks nothing
        admin.create_user(f"user{index}", rules("Allow", "Sub", *needed[:index], *needed[index + 1:]))
    push_consumer(admin, "g", "T")
    dead_letter(admin, "g")
    group.converge()
    for member in (leader, group.followers(leader)[0]):
        users = [Session(member.address, login(f"user{index}")) for index in range(4)]
        assert [resend(user, "g").code for user in users] == [REFUSED] * 3 + [0]
    assert admin.bodies("%RETRY%g") == ["poison"] * 2
    for kind, name in (("user", "user3"), ("topic", "T")):
        admin.must(290011, {"kind": kind, "name": name, "limits": {"sendRate": 1}})
        for _ in range(50):
            users[3].connection.request(RESEND, {"consumerGroup": "g", "queueId": "0", "queueOffset": "0"}, b"")
        responses = [users[3].responses.get(timeout=60) for _ in range(50)]
        assert any(one.code != 0 and "GTY-113" in one.remark and kind in one.remark for one in responses), responses
        admin.must(290011, {"kind": kind, "name": name, "limits": {}})
    for follower in group.followers(leader):
        follower.kill()
    assert resend(admin, "g").code != 0  # nothing can commit


@test("transaction-list.oldest-first-over-broker-sets")
def transactions(context):
    names, (a, b) = two_sets(context)
    assert gantry(names.address, "transaction", "list").stdout == "No open transactions.\n"
    began_ms = time.time() * 1000 - 1000
    halves = []
    for index, (session, topic) in enumerate(((a, "T"), (b, "T"), (a, "U"), (a, "T"), (a, "T"))):
        properties = f"TRAN_MSG\1true\2PGROUP\1shop\2UNIQ_KEY\1id{index}\2"
        halves.append(session.must(310, bytes(600_000), **send_ext(topic, 0, properties)).ext)  # a slice reads two
        time.sleep(0.002)  # for distinct store times
    a.must(37, producerGroup="shop", commitLogOffset=int(halves[0]["msgId"][16:], 16), tranStateTableOffset=0, commitOrRollback=8)
    found = shown(names, "transaction", "list")["transactions"]
    assert [(one["id"], one["broker"], one["topic"]) for one in found] == [
        ("id1", "broker-b", "T"), ("id2", "broker-a", "U"), ("id3", "broker-a", "T"), ("id4", "broker-a", "T")], found
    assert all(one["producerGroup"] == "shop" and one["storedMs"] > began_ms for one in found), found
    some = shown(names, "transaction", "list", "--topic", "T", "--max", 2)
    assert (some["total"], [one["id"] for one in some["transactions"]]) == (3, ["id1", "id3"]), some
    b.must(34, {"clientID": "shop", "producerDataSet": [{"groupName": "shop"}]})
    until("a check", lambda: shown(names, "transaction", "list")["transactions"][0]["checks"] > 0)
    assert "4 open transactions. Only the oldest" in gantry(names.address, "transaction", "list", "--max", 1).stdout
    gantry(names.address, "transaction", "list", "--topic", "unknown", status=3)
    assert "between 1 and 1000" in a.call(TRANSACTIONS, maxCount=1001).remark


@test("permissions.transactions-and-trends")
def permissions(context):
    tenants = Tenants(context)
    assert json.loads(tenants.admin.must(TRANSACTIONS).body)["total"] == 2
    for user in tenants.users.values():
        found = json.loads(user.must(TRANSACTIONS, maxCount=1).body)
        assert (found["total"], [one["topic"] for one in found["transactions"]]) == (1, [OWN]), found
        assert user.call(TRANSACTIONS, topic=SECRET).code == REFUSED
        for fields, code in (({}, 0), ({"topic": OWN}, 0), ({"consumerGroup": "own"}, 0), ({"topic": SECRET}, REFUSED),
                             ({"consumerGroup": "theirs"}, REFUSED), ({"topic": OWN, "consumerGroup": "own"}, 1)):
            assert user.call(TRENDS, **fields).code == code, fields
    tenants.admin.create_user("tenant", rules("Allow", "Get", f"Topic:{OWN}"))
    assert Session(tenants.broker.address, login("tenant")).call(TRENDS).code == REFUSED


@test("trends.sum-all-members-and-outlast-a-leader-change", speed=Speed.LONG)
def trends(context):
    names, group = started(context, 3)
    leader = group.leader()
    session, follower = Session(leader.address, None), Session(group.followers(leader)[0].address, None)
    other = context.broker(f"namesrvAddr={names.address}", "brokerName=broker-b")
    other.store = context.work / "other"
    other.start()
    for each in (session, Session(other.address, None)):
        each.create_topic("T")
        subscribe(each, "g", "T", kind="ACTIVELY", expression=TAG)
        for tag in (TAG, TAG, TAG, "filtered"):
            each.send("T", "x", TAGS=tag)
        each.must(15, consumerGroup="g", topic="T", queueId=0, commitOffset=1)
    create_topics(leader.connect(), 1200, 1)  # more than one slice takes
    session.must(200, {"groupName": "wide"})
    for n in range(1200):
        session.must(15, consumerGroup="wide", topic=f"t{n}", queueId=0, commitOffset=0)
    for n in range(0, 1200, 12):
        session.send(f"t{n}", "x")
    group.converge()
    for each in (session, follower):
        assert len(remoting.decode_records(each.ask(11, "T", "g", subscription=TAG).body)) == 3

    def summary(*words):
        trend = shown(names, "trends", *words)
        points, seconds = trend["points"], trend["intervalMs"] / 1000
        lags = [point["lag"] for point in points if point["lag"] is not None]
        return *(round(sum(point[rate] for point in points) * seconds) for rate in ("sent", "delivered")), *lags[-1:]

    until("the samples", lambda: summary() == (108, 6, 104) or time.sleep(1), 90)
    assert summary("--topic", "T") == summary("--group", "g") == (8, 6, 4)
    assert summary("--group", "wide") == (100, 0, 100) and summary("--topic", "t1") == (0, 0, 0)
    assert not any("lag" in point for point in json.loads(follower.must(TRENDS).body)["points"])
    assert "DELIVERED/S" in gantry(names.address, "trends").stdout
    for option in ("--topic", "--group"):
        gantry(names.address, "trends", option, "unknown", status=3)
    group.ask_leader("POST", "/v1/raft/transfer")
    until("the new route", lambda: len(names.members("t0")) == 3 and names.master("t0") not in (None, leader.address))
    until("the former leader's samples", lambda: summary() == (108, 6, 104))


@test("tier.a-lost-leadership-is-no-bucket-failure", speed=Speed.LONG)
def lost_leadership(context):
    site = Site(context)
    group = site.group(members=3)
    group.start()
    leader = group.leader()
    is_uploading, may_finish = threading.Event(), threading.Event()

    def hold_upload(handler):
        if handler.command == "PUT" and "/segments/" in handler.key:
            is_uploading.set()
            may_finish.wait(60)

    site.s3.fault = hold_upload
    fill_files(leader, 2)
    assert is_uploading.wait(60)
    followers = group.followers(leader)
    for follower in followers:
        follower.pause()
    may_finish.set()  # the leader proposes the segment, which cannot commit
    until("the leader to step down", lambda: "no longer the leader" in leader.log_text())
    for follower in followers:
        follower.resume()
    uploads(group.leader())
    assert "GTY-508" not in leader.log_text(), leader.log_tail()

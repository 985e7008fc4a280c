# SPDX-License-Identifier: Apache-2.0
"""No committed transaction is lost: not to absent producers, missing rules, discards or a change of leader."""

import json
import time

from harness.broker import read_queue, send_ext
from harness.diagnosis import Clinic
from harness.group import Group
from harness.runner import Speed, test
from harness.session import Session
from harness.transactions import COMMIT, NO_CHECKS, ROLLBACK, UNKNOWN, Producer
from harness.users import login, rules
from harness.wait import until
from wire import remoting

CHECK_ONCE = ("transactionTimeOut=0", "transactionCheckInterval=50", "transactionCheckMax=1")
HALF_TOPIC = "RMQ_SYS_TRANS_HALF_TOPIC"
DENIED = 16


def published(broker, topic):
    return list(read_queue(broker, topic, 0).values())


def started(context, *settings):
    broker = context.broker(*settings)
    broker.start()
    broker.create_topic("orders")
    return broker


@test("transaction.only-answered-checks-count")
def only_answered(context):
    broker = started(context, *CHECK_ONCE)
    with Producer(broker.address, "away", online=False) as away:
        unasked = away.half("orders", 0, "no producer")
    with Producer(broker.address) as producer:
        half = producer.half("orders", 0, "silent")
        assert [producer.asked()[1] for _ in range(4)] == [1] * 4, "an unanswered check is repeated"
        failed = {"producerGroup": producer.group, "tranStateTableOffset": str(half.offset), "commitOrRollback": str(UNKNOWN),
                  "commitLogOffset": str(half.position), "fromTransactionCheck": "true"}
        for _ in range(4):
            header = json.dumps(
                {"code": 37, "flag": remoting.ONEWAY, "extFields": failed, "remark": "the database is down"}
            ).encode()
            producer.connection.send_bytes((len(header) + 4).to_bytes(4) + len(header).to_bytes(4) + header)
            assert producer.asked()[1] == 1, "a check that has failed in the producer is repeated"
        assert broker.metric("gantry_discarded_transactions_total") == 0
        producer.let_discard(broker)
    with Producer(broker.address, "away") as back:
        assert back.asked()[:2] == (unasked, 1)
        assert back.end(unasked, COMMIT, from_check=True).code == 0
    assert published(broker, "orders") == [unasked.body]


@test("transaction.a-late-outcome-ends-a-discarded-one")
def late_outcome(context):
    broker = started(context, *CHECK_ONCE)
    with Producer(broker.address) as producer:
        kept, dropped = producer.half("orders", 0, "kept"), producer.half("orders", 0, "dropped")
        producer.let_discard(broker, 2)
    broker.kill()
    broker.start()
    with Producer(broker.address, online=False) as producer:
        assert producer.end(kept, COMMIT, group="another").code == 1
        for _ in range(3):
            producer.end(kept, COMMIT, oneway=True)
        assert producer.end(kept, COMMIT).code == producer.end(dropped, ROLLBACK).code == 0
        assert producer.end(kept, ROLLBACK).code == producer.end(dropped, COMMIT).code == 1
    assert published(broker, "orders") == [kept.body]
    assert broker.metric("rocketmq_half_messages") == 0


@test("transaction.an-operator-reopens-and-rolls-back")
def commands(context):
    clinic = Clinic(context, *CHECK_ONCE)
    clinic.topic("orders")

    def listed(*options):
        return sorted(one["id"] for one in clinic.json("transaction", "list", *options)["transactions"])

    with Producer(clinic.broker.address) as producer:
        wanted, unwanted = producer.half("orders", 0, "wanted"), producer.half("orders", 0, "unwanted")
        producer.let_discard(clinic.broker, 2)
    with Producer(clinic.broker.address, online=False) as producer:
        abandoned = producer.half("orders", 0, "abandoned")
    assert (listed(), listed("--discarded")) == (["KEY-abandoned"], ["KEY-unwanted", "KEY-wanted"])
    assert "no discarded transaction" in clinic.run("transaction", "reopen", "KEY-wanted", "KEY-abandoned", status=3).stderr
    assert clinic.json("transaction", "reopen", "KEY-wanted") == {"transactions": ["KEY-wanted"]}
    clinic.run("transaction", "reopen", "KEY-wanted", status=3)
    assert "--yes" in clinic.run("transaction", "rollback", "KEY-abandoned", status=None).stderr
    clinic.run("transaction", "rollback", "KEY-abandoned", "KEY-unwanted", "--yes")
    assert (listed(), listed("--discarded")) == (["KEY-wanted"], [])
    with Producer(clinic.broker.address) as producer:
        assert producer.end(producer.asked()[0], COMMIT, from_check=True).code == 0
        assert [producer.end(half, COMMIT).code for half in (wanted, unwanted, abandoned)] == [0, 1, 1]
    assert published(clinic.broker, "orders") == [wanted.body]
    assert clinic.findings() == {}


@test("transaction.one-discarded-before-the-upgrade-is-published-once")
def discarded_earlier(context):
    clinic = Clinic(context, *CHECK_ONCE, "maxFeatureLevel=19")
    clinic.topic("orders")
    with Producer(clinic.broker.address) as producer:
        wanted, _ = producer.half("orders", 0, "wanted"), producer.half("orders", 0, "unwanted")
        producer.let_discard(clinic.broker, 2)
    assert "gantry cluster finalize" in clinic.run("transaction", "reopen", "--topic", "orders", status=1).stderr
    clinic.run("cluster", "finalize", "--yes")
    clinic.run("transaction", "rollback", "KEY-unwanted", "--yes")
    assert clinic.json("transaction", "reopen", "--topic", "orders") == {"transactions": ["KEY-wanted"]}
    with Producer(clinic.broker.address) as producer:
        assert producer.end(producer.asked()[0], COMMIT, from_check=True).code == 0
    clinic.run("transaction", "reopen", "--topic", "orders", status=3)
    assert clinic.findings() == {}
    clinic.broker.stop()
    clinic.broker.start()
    until("the route", lambda: clinic.run("transaction", "list", "--discarded", status=None).returncode == 0)
    assert clinic.json("transaction", "list", "--discarded")["transactions"] == []
    assert published(clinic.broker, "orders") == [wanted.body]


@test("transaction.the-right-to-end-follows-the-half-message")
def rights(context):
    clinic = Clinic(context, NO_CHECKS, secured=True)
    for name in ("orders", "other"):
        clinic.topic(name)
        clinic.admin.create_user(name, rules("Allow", "Pub", f"Topic:{name}"))
    namings = ({}, {"topic": HALF_TOPIC}, {"topic": "orders"}, {"topic": "other"})
    address = clinic.broker.address
    with Producer(address, user=login("orders")) as own, Producer(address, user=login("other")) as stranger:
        for number, named in enumerate(namings):
            half = own.half("orders", 0, str(number))
            assert stranger.end(half, ROLLBACK, **named).code == DENIED, named
            assert own.end(half, COMMIT, **named).code == 0, named
            assert stranger.end(half, COMMIT, **named).code == DENIED, named
        assert clinic.admin.bodies("orders") == ["0", "1", "2", "3"]
        assert clinic.findings() == {}, "these clients were told"
        stranger.end(half, ROLLBACK, oneway=True)
        offset = {"consumerGroup": "billing", "topic": "other", "queueId": "0", "commitOffset": "1"}
        own.connection.request(15, offset, flag=remoting.ONEWAY)
        until("both are counted", lambda: clinic.broker.metric("gantry_denied_one_way_requests_total") == 2)
    found = clinic.findings()
    assert all(word in found["denied-one-way", "user other"] for word in ("END_TRANSACTION", "Pub Topic:orders")), found
    assert all(word in found["denied-one-way", "user orders"] for word in ("UPDATE_CONSUMER_OFFSET", "Topic:other")), found


@test("permissions.requests-that-clients-send-on-their-own")
def own_requests(context):
    clinic = Clinic(context, "traceTopicEnable=true", secured=True)
    clinic.topic("orders")
    clinic.put("orders", 1)
    trace, reply = "RMQ_SYS_TRACE_TOPIC", "DefaultCluster_REPLY_TOPIC"
    users = {
        "producer": rules("Allow", "Pub", "Topic:orders"),
        "consumer": rules("Allow", "Sub", "Topic:orders", "Group:billing"),
        "viewer": rules("Allow", "Get", "Topic:*") + rules("Deny", "Pub Sub", "Topic:orders"),
        "banned": rules("Allow", "Pub", "Topic:orders") + rules("Deny", "Pub", f"Topic:{trace}", f"Topic:{reply}"),
    }
    sessions = {}
    for name, entries in users.items():
        clinic.admin.create_user(name, entries)
        sessions[name] = Session(clinic.broker.address, login(name))

    def admitted(code, body=None, **fields):
        return {name for name, session in sessions.items() if session.call(code, body, **fields).code != DENIED}

    assert admitted(310, b"trace", **send_ext(trace, 0)) == {"producer", "consumer"}
    assert admitted(325, b"reply", **send_ext(reply, 0)) == {"producer", "consumer"}
    assert admitted(310, b"no reply", **send_ext(reply, 0)) == set()
    assert admitted(325, b"reply", **send_ext("other_REPLY_TOPIC", 0)) == set()
    for code in (29, 30, 31, 32):
        assert admitted(code, topic="orders", queueId=0, timestamp=0) == set(users), code
        assert admitted(code, topic="other", queueId=0, timestamp=0) == {"viewer"}, code
    ack = {"consumerGroup": "billing", "queueId": 0, "offset": 0, "extraInfo": "0 1 1 0 1 broker-a 0 0", "invisibleTime": 1}
    for code in (200051, 200053):
        assert admitted(code, topic="%RETRY%billing_orders", **ack) == {"consumer"}, code
        assert admitted(code, topic="%RETRY%billing_secret", **ack) == set(), code


@test("transaction.a-reused-message-is-delivered-or-refused")
def reused(context):
    broker = started(context, NO_CHECKS)
    with Producer(broker.address) as producer:

        def send(group, **left):
            properties = {"TRAN_MSG": "true", "PGROUP": producer.group, "UNIQ_KEY": "KEY-first", **left}
            return producer.connection.call(
                310, send_ext("orders", 0, remoting.properties_text(properties)) | {"a": group, "f": "4"}, b"again"
            )

        half = producer.half("orders", 0, "first")
        producer.end(half, ROLLBACK, oneway=True, msgId="KEY-first")
        refused = send(producer.group, __transactionId__="KEY-first")
        assert (refused.code, "new Message" in refused.remark) == (13, True), refused
        assert send("plain_senders", __transactionId__="KEY-first").code == 0
    assert published(broker, "orders") == [b"again"]


@test("transaction.a-former-leader-forwards-a-late-commit", speed=Speed.LONG)
def former_leader(context):
    group = Group(context, NO_CHECKS)
    group.start()
    leader = group.leader()
    leader.create_topic("orders")
    follower = group.followers(leader)[0]
    with Producer(leader.address) as producer:
        half = producer.half("orders", 0, "late")
    deadline = time.monotonic() + 120
    with follower.connect() as connection:
        while connection.call(310, send_ext("Probe", 0), b"x").code == 0:
            assert time.monotonic() < deadline, "the follower never stops forwarding sends"
            time.sleep(1)
    with Producer(follower.address, online=False) as producer:
        assert producer.end(half, COMMIT).code == 0
    assert published(leader, "orders") == [half.body]

# SPDX-License-Identifier: Apache-2.0
"""Code 290007 with forScaling: the figures from which the operator derives arrivals and finished messages."""

import json

from access_tests import REFUSED, call, with_alice
from grpc_tests import start
from harness.broker import pull_ext, send_ext
from harness.group import Group
from harness.namesrv import NameServer
from harness.queue_kinds import Queue, Stage
from harness.quotas import limit
from harness.runner import Speed, test
from harness.tool import gantry
from harness.users import ADMIN, ALICE
from harness.wait import until
from lag_tests import commit, postpone, produce, send_back, subscribe, succeed
from quota_tests import with_names
from rpc.client import Client, ok
from summary_tests import SUMMARIES, create_topics
from tier_tests import pop, topic_ext
from wire import remoting

INVALID_PARAMETER, NOT_AVAILABLE = 29, 14


def question(group, *topics, **more):
    positions = ",".join(str(n) for n in range(len(topics)))
    return {"forScaling": "true", "groups": group, "topics": ";".join(topics), "groupTopics": positions, **more}


def ask(client, fields):
    return json.loads(succeed(client, SUMMARIES, fields).body)


def load(client, group, *topics, **more):
    return ask(client, question(group, *(topics or ["T"]), **more))["loads"][0]


def shows(fetch, **expected):
    """Waits until the load has these fields. None stands for an absent one."""
    last = {}

    def agrees():
        last.update(dict.fromkeys(expected), **fetch())
        return all(last[name] == value for name, value in expected.items())

    try:
        until(f"a load with {expected}", agrees)
    except AssertionError as error:
        raise AssertionError(f"{error}; the last was {last}") from error


def pull(client, group, offset, count, topic="T", tags="*"):
    answer = succeed(client, 11, {**pull_ext(topic, 0, offset, count=count, tags=tags), "consumerGroup": group})
    return remoting.decode_records(answer.body)


@test("loads.of-a-pull-group-with-a-filter-retries-and-a-rebalance")
def pulled(context):
    names, broker = with_names(context, "messageDelayLevel=1s")
    with broker.connect() as client:

        def fetch():
            return load(client, "g")

        subscribe(client, "g", "r")
        commit(client, "g", 0)
        produce(client, 100, every=10)
        shows(fetch, lag=10, ready=10, delivered=0, stored=100, queues=[1], consumers=1, sharesQueues=None, liteTopics=None)
        assert load(client, "g", ignoreFilters="true")["lag"] == 100
        first, *_ = pull(client, "g", 0, 6, tags="r")
        shows(fetch, lag=10, ready=4, delivered=6, redelivered=0, sharesQueues=False)
        pull(client, "all", 0, 30)
        commit(client, "all", 10)
        pull(client, "all", 10, 5)
        shows(lambda: load(client, "all"), lag=90, ready=85, delivered=35, redelivered=20)
        commit(client, "g", 11)
        pull(client, "g", 11, 1, tags="r")  # the next owner of the queue
        shows(fetch, lag=8, ready=7, delivered=7)
        assert 1 <= fetch()["redelivered"] <= 6, "an estimate of the 4 that were in flight"
        send_back(client, "g", first, level=1)
        shows(fetch, lag=9, ready=8, stored=101)
        pull(client, "g", 0, 1, "%RETRY%g")
        shows(fetch, lag=9, ready=7, delivered=8)
        succeed(client, 35, {"clientID": "c@1", "consumerGroup": "g"})
        succeed(client, 222, {"topic": "T", "group": "g", "queueId": 0, "offset": 0, "timestamp": 0, "isForce": "true"})
        shows(fetch, lag=11, ready=10, stored=101, consumers=0)
        gantry(names.address, "topic", "purge", "T", "--yes")
        shows(fetch, lag=1, ready=0, delivered=8, stored=101)


@test("loads.of-pop-and-grpc-groups")
def popped(context):
    _, broker = with_names(context, "messageDelayLevel=1s")
    with broker.connect() as client:
        produce(client, 10)
        answer = pop(client, "pop", "T", maxMsgNums="4")
        shows(lambda: load(client, "pop"), lag=10, ready=6, delivered=4, redelivered=0, sharesQueues=True)
        postpone(client, "pop", answer, 0, ms=0)
        assert pop(client, "pop", "T").code == 0
        shows(lambda: load(client, "pop"), lag=10, ready=0, delivered=11, redelivered=1)
        subscribe(client, "pop", "*")
        succeed(client, 310, send_ext("%RETRY%pop", 0), b"x")
        pull(client, "pop", 0, 1, "%RETRY%pop")
        shows(lambda: load(client, "pop"), lag=11, delivered=12, stored=11, sharesQueues=True)

        assert pop(client, "ordered", "T", maxMsgNums="2", order="true").code == 0
        shows(lambda: load(client, "ordered"), lag=10, ready=8, delivered=2, sharesQueues=False)

        rpc = Client(broker.grpc)
        rpc.introduce("T", "rpc")
        failed, *rest = rpc.take("T", "rpc", 10)
        ok(rpc.ack("rpc", *rest))
        ok(rpc.hide("rpc", failed, 0))
        rpc.take("T", "rpc")
        shows(lambda: load(client, "rpc"), lag=1, ready=0, delivered=11, redelivered=1, consumers=1, sharesQueues=True)


@test("loads.of-every-kind-of-queue-also-after-a-purge")
def kinds(context):
    stage = Stage(context)
    for kind in ("topic", "priority topic", "retry topic", "static topic", "lite topic", "light message queue"):
        for protocol in ("remoting",) if kind == "light message queue" else ("remoting", "gRPC"):
            queue = Queue(stage, kind, protocol)
            if kind == "priority topic":
                stage.root.must(215, topic=queue.topic)
                stage.root.create_topic(queue.topic, "+message.type=PRIORITY")
            until("the route", lambda q=queue: stage.names.master(q.topic))

            def fetch(q=queue):
                return json.loads(stage.root.must(SUMMARIES, **question(q.group, q.source)).body)["loads"][0]

            stored = fetch()["stored"]
            queue.send("a", "b", "c")
            shows(fetch, lag=3, ready=3, delivered=0, stored=stored + 3, queues=[1], liteTopics=1 if queue.is_lite else None)
            assert len(queue.pop()) == 3, (kind, protocol)
            queue.send("d", "e")
            shows(fetch, lag=2, ready=2, delivered=3, redelivered=0, stored=stored + 5)
            stage.tool("topic", "purge", queue.topic, "--yes")
            shows(fetch, lag=0, ready=0, delivered=3, stored=stored + 5)
            queue.send("f")
            shows(fetch, lag=1, ready=1, stored=stored + 6)


@test("loads.of-light-message-queues-are-kept-apart")
def light(context):
    _, broker = with_names(context, "enableLmq=true", "enableMultiDispatch=true")
    with broker.connect() as client:
        for _ in range(5):
            succeed(client, 310, send_ext("T", 0, remoting.properties_text({"INNER_MULTI_DISPATCH": "%LMQ%a,%LMQ%b"})), b"x")
        for group in ("g", "%LMQ%g"):
            shows(lambda g=group: load(client, g, "%LMQ%a"), lag=5, delivered=0)
            pull(client, group, 0, 5, "%LMQ%b")
            commit(client, group, 0, "%LMQ%a")
            pull(client, group, 0, 2, "%LMQ%a")
            shows(lambda g=group: load(client, g, "%LMQ%a"), lag=5, ready=3, delivered=2, stored=5)


@test("loads.of-broadcasting-and-throttled-groups-and-retired-topics")
def rules(context):
    _, broker = with_names(context)
    with broker.connect() as client, broker.connect() as waiting:
        subscribe(client, "caches", "r", model="BROADCASTING")
        produce(client, 100, every=10)
        shows(lambda: load(client, "caches"), broadcasts=True)
        succeed(client, 35, {"clientID": "c@1", "consumerGroup": "caches"})
        shows(lambda: load(client, "caches"), broadcasts=False, lag=100)

        pull(client, "slow", 0, 1)
        assert not load(client, "slow")["throttled"]
        limit(broker, "group", "slow", receiveRate=1)
        for offset in range(1, 30):
            waiting.request(11, {**pull_ext("T", 0, offset, suspend=15_000), "consumerGroup": "slow"})
        shows(lambda: load(client, "slow"), throttled=True)

        broker.create_topic("Old", 2)
        succeed(client, 310, send_ext("Old", 0), b"x")
        pull(client, "done", 0, 1, "Old")
        commit(client, "done", 1, "Old")
        succeed(client, 17, {**topic_ext("Old", 2), "perm": 0, "attributes": "+placement=retired"})
        shows(lambda: load(client, "done", "Old"), lag=0, queues=[0], delivered=1, stored=1)
        assert load(client, "new", "Old")["lag"] == 0


@test("loads.a-message-that-does-not-match-wakes-no-group")
def unmatched(context):
    """The scans of so many groups exceed the time that a request may spend on them."""
    _, broker = with_names(context, "enablePropertyFilter=true")
    groups = [f"g{n}" for n in range(50)]
    fields = {**question(";".join(groups), "T"), "groupTopics": ";".join("0" * len(groups))}
    with broker.connect() as client:
        for group in groups:
            subscribe(client, group, "TAGS = 'r'")
            commit(client, group, 0)
        produce(client, 500)
        assert {one["lag"] for one in ask(client, fields)["loads"]} == {0}
        produce(client, 1, every=1)
        until("the match", lambda: {one["lag"] for one in ask(client, fields)["loads"]} == {1})


@test("loads.many-groups-bad-requests-and-unknown-names")
def many(context):
    _, broker = with_names(context)
    with broker.connect() as client:
        create_topics(client, 200, 8)
        for n in range(200):
            for name in (f"%RETRY%g{n}", f"%RETRY%g{n}_t{n}"):
                succeed(client, 17, topic_ext(name))
        succeed(client, 310, send_ext("t199", 7), b"x")
        groups, topics = (";".join(f"{letter}{n}" for n in range(200)) for letter in "gt")
        fields = {"forScaling": "true", "groups": groups, "topics": topics}
        loads = ask(client, {**fields, "groupTopics": ";".join(map(str, range(200)))})["loads"]
        assert [(one["lag"], one["queues"]) for one in loads] == [(0, [8])] * 199 + [(1, [8])], loads
        every = ",".join(map(str, range(200)))
        assert 1 <= len(ask(client, {**fields, "groups": "a;b;c;d", "groupTopics": ";".join([every] * 4)})["loads"]) < 4

        fields = {"forScaling": "true", "groups": "nobody;nobody;nobody", "topics": "unknown;t199"}
        loads = ask(client, {**fields, "groupTopics": "1,0,1;0;"})["loads"]
        assert [(one["lag"], one["queues"]) for one in loads] == [(1, [8, 0, 8]), (0, [0]), (0, [])], loads
        for wrong, words in (
            ({"groupTopics": "0;1"}, "2 lists of topics for 3 groups"),
            ({"groupTopics": "0;1;2"}, "'2', which is no position in a list of 2 topics"),
            ({"groupTopics": "0;1;-1"}, "'-1'"),
            ({"groupTopics": "0;1x;1"}, "'1x'"),
            ({"groupTopics": "0,;1;1"}, "''"),
            ({"groupTopics": "0;0;" + "0," * 200 + "0"}, "at most 200 topics"),
            ({"groupTopics": "0;0;1", "topics": "unknown;;t199"}, "no empty name"),
        ):
            refused = client.call(SUMMARIES, {**fields, **wrong})
            assert refused.code == INVALID_PARAMETER and words in refused.remark, (wrong, refused)


@test("loads.need-the-permission-for-each-name")
def permissions(context):
    broker = with_alice(context, {"Topic:Mine": ["Get"], "Group:G": ["Get"]})
    assert call(broker.address, ALICE, SUMMARIES, question("G", "Mine")).code == 0
    for fields in (question("G", "Mine", "Secret"), question("Other", "Mine")):
        assert call(broker.address, ALICE, SUMMARIES, fields).code == REFUSED, fields
        assert call(broker.address, ADMIN, SUMMARIES, fields).code == 0, fields


@test("loads.only-the-leader-responds-and-it-knows-all-grpc-consumers", speed=Speed.LONG)
def members(context):
    names = NameServer(context)
    group = Group(context, f"namesrvAddr={names.address}")
    other = context.broker(f"namesrvAddr={names.address}", "brokerName=broker-b", store="other")
    start(*group.members, other)
    leader = group.leader()
    leader.create_topic("T", 1)
    until("the route", lambda: names.master("T"))
    followers = group.followers(leader)
    with followers[0].connect() as client:
        refused = client.call(SUMMARIES, question("g", "T"))
        assert refused.code == NOT_AVAILABLE and "only the leader" in refused.remark, refused
    consumers = [Client(broker.grpc) for broker in (*followers, other, leader)]
    for consumer in consumers:
        consumer.introduce("T", "g")
    with leader.connect() as client:
        shows(lambda: load(client, "g"), consumers=4)
        consumers.pop(2).close()
        shows(lambda: load(client, "g"), consumers=3)
        term = ask(client, question("g", "T"))["term"]
    leader.kill()
    with group.leader().connect() as client:
        until("the new term", lambda: client.call(SUMMARIES, question("g", "T")).code == 0)
        assert ask(client, question("g", "T"))["term"] > term
        shows(lambda: load(client, "g"), consumers=2)

# SPDX-License-Identifier: Apache-2.0
"""Consumer lag is what a group still has to consume, and all its sources agree."""

import json
import re

from dedup_tests import batch
from grpc_tests import start
from harness.broker import pull_ext, send_ext
from harness.group import Group
from harness.namesrv import NameServer
from harness.queue_kinds import Queue, Stage
from harness.runner import Speed, test
from harness.tiered_sets import offload
from harness.tool import gantry
from harness.wait import until
from quota_tests import with_names
from rpc.client import Client, ok
from tier_tests import pop, tiered, topic_ext
from wire import remoting
from wire.framework import heartbeat_body


def succeed(client, code, fields, body=b""):
    answer = client.call(code, {key: str(value) for key, value in fields.items()}, body)
    assert answer.code == 0, answer
    return answer


def produce(client, count, every=0):
    """Each `every`th message has the tag r, starting with the first."""
    for first in range(0, count, 500):
        tags = ["r" if every and n % every == 0 else "c" for n in range(first, min(count, first + 500))]
        succeed(client, 320, {**send_ext("T", 0), "m": "true"}, batch(*[(b"x", {"TAGS": tag}) for tag in tags]))


def subscribe(client, group, expression, **more):
    body = heartbeat_body("c@1", group, ["T"], sub=expression, **more)
    succeed(client, 34, {}, body.replace(b'"TAG"', b'"SQL92"') if "=" in expression else body)


def commit(client, group, offset, topic="T"):
    succeed(client, 15, {"consumerGroup": group, "topic": topic, "queueId": 0, "commitOffset": offset})


def send_back(client, group, record, level):
    succeed(client, 36, {"group": group, "offset": record["physicalOffset"], "delayLevel": level})


def postpone(client, group, popped, offset, ms, topic="T"):
    receipt = f"0 {popped.ext['popTime']} 600000 0 0 broker-a 0 {offset}"
    fields = {"consumerGroup": group, "topic": topic, "queueId": 0, "offset": offset, "extraInfo": receipt, "invisibleTime": ms}
    succeed(client, 200053, fields)


def waiting_retries(broker):
    """By group and topic."""
    lines = re.findall(r"^gantry_consumer_retry_waiting_messages.*", broker.request("GET", "/metrics")[1], re.M)
    labels = [(dict(re.findall(r'(\w+)="([^"]*)"', line)), float(line.split()[-1])) for line in lines]
    return {(one["consumer_group"], one["topic"]): value for one, value in labels}


def series(broker, group, name="rocketmq_consumer_lag_messages", path="/metrics"):
    lines = broker.request("GET", path)[1].splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith(name + "{") and f'group="{group}"' in line)


def reported(broker, group):
    """The lag in queue 0 of T as the operator asks for it, and whether it is an estimate."""
    with broker.connect() as client:
        body = succeed(client, 208, {"consumerGroup": group, "topic": "T", "gantryLag": "true"}).body
    offsets, = remoting.lenient_json(body)["offsetTable"].values()
    return offsets["gantryLag"], offsets.get("gantryLagEstimated", False)


def agree(names, broker, group, lag):
    until(f"a lag of {lag} for {group}", lambda: series(broker, group) == lag and not reported(broker, group)[1])
    shown = json.loads(gantry(names.address, "--json", "group", "lag", group).stdout)
    with broker.connect() as client:
        summary = json.loads(succeed(client, 290007, {"groups": group}).body)["groups"][group]
    assert (shown["lag"], summary["lag"], summary["retainedLag"]) == (lag, lag, lag), (shown, summary)
    return shown


@test("lag.counts-only-matching-messages")
def filters(context):
    names, broker = with_names(context, "enablePropertyFilter=true")
    groups = {"tag": "r || z", "sql": "TAGS = 'r'"}
    with broker.connect() as client:
        for group, expression in groups.items():
            subscribe(client, group, expression)
        produce(client, 1000, every=100)
        for group in groups:
            assert agree(names, broker, group, 10)["offsetDifference"] == 1000
            assert series(broker, group, "rocketmq_group_diff", "/metrics/exporter") == 1000
        assert broker.request("GET", "/v1/lag")[1] == {"messages": 20}
        assert b"gantryLag" not in succeed(client, 208, {"consumerGroup": "tag", "topic": "T"}).body
        succeed(client, 11, {**pull_ext("T", 0, 0, count=3, tags="r"), "consumerGroup": "tag"})
        assert [series(broker, "tag", f"rocketmq_consumer_{state}_messages") for state in ("inflight", "ready")] == [3, 7]
        for group in groups:
            for offset, lag in ((500, 5), (1, 9), (901, 0)):
                commit(client, group, offset)
                agree(names, broker, group, lag)
            assert series(broker, group, "rocketmq_consumer_lag_latency_milliseconds") == 0
        subscribe(client, "tag", "c", version=2)
        agree(names, broker, "tag", 99)

        commit(client, "sql", 0)
        agree(names, broker, "sql", 10)
        succeed(client, 215, {"topic": "T"})
        broker.create_topic("T", 1)
        produce(client, 1000, every=50)
        agree(names, broker, "sql", 20)
        gantry(names.address, "topic", "purge", "T", "--yes")
        agree(names, broker, "sql", 0)


@test("lag.an-idle-group-shows-zero-behind-a-long-backlog")
def idle(context):
    _, broker = with_names(context, "enablePropertyFilter=true")
    with broker.connect() as client:
        for group, expression in (("tag", "r"), ("sql", "TAGS = 'r'"), ("none", "z")):
            subscribe(client, group, expression)
            commit(client, group, 0)
        produce(client, 70_000)
        produce(client, 1, every=1)
    broker.stop()
    start(broker)

    def is_exact(group, expected):
        lag, is_estimate = reported(broker, group)
        assert lag > 0 if is_estimate else lag == expected, (group, lag)
        return not is_estimate

    for group, lag in (("sql", 1), ("tag", 1), ("none", 0)):
        until(f"the exact lag of {group}", lambda g=group, n=lag: is_exact(g, n))
    with broker.connect() as client:
        produce(client, 30_000, every=3)
        until("all matches", lambda: is_exact("tag", 10_001))
        commit(client, "tag", 85_001)
        assert abs(reported(broker, "tag")[0] - 5000) < 50
        for offset, lag in ((99_992, 3), (99_999, 0)):
            commit(client, "tag", offset)
            until("an exact rest", lambda n=lag: is_exact("tag", n))


@test("lag.pop-grpc-and-their-retries")
def popped(context):
    names, broker = with_names(context)
    with broker.connect() as client:
        produce(client, 1000, every=100)
        assert pop(client, "pop", "T", maxMsgNums="2", exp="r", expType="TAG").code == 0
        agree(names, broker, "pop", 10)
        assert pop(client, "pop", "T", maxMsgNums="1").code == 0
        assert series(broker, "pop") > 800, "the group no longer filters"

        rpc = Client(broker.grpc)
        rpc.introduce("T", "rpc")
        _, *rest = rpc.take("T", "rpc", 4, count=4, tags="r")
        ok(rpc.ack("rpc", *rest))
        agree(names, broker, "rpc", 7)
        assert series(broker, "rpc", "rocketmq_consumer_inflight_messages") == 1
        broker.create_topic("%RETRY%rpc_T", 1)
        succeed(client, 310, send_ext("%RETRY%rpc_T", 0, remoting.properties_text({"TAGS": "r"})), b"x")
        succeed(client, 207, {"groupName": "rpc_T"})  # the send has created this group, which would own the topic
        agree(names, broker, "rpc", 8)


@test("lag.broadcasting-groups-and-abandoned-topics-have-none")
def without_lag(context):
    names, broker = with_names(context)
    with broker.connect() as client:
        subscribe(client, "caches", "*", model="BROADCASTING")
        succeed(client, 34, {}, heartbeat_body("c@1", "moved", ["Other"]))
        commit(client, "moved", 0)
        produce(client, 20)
        succeed(client, 11, {**pull_ext("T", 0, 0), "consumerGroup": "caches"})
        agree(names, broker, "caches", 0)
        agree(names, broker, "moved", 0)
        succeed(client, 35, {"clientID": "c@1", "consumerGroup": "caches"})
        agree(names, broker, "caches", 0)


@test("lag.of-lite-topics")
def lites(context):
    names, broker = with_names(context)
    with broker.connect() as client:
        succeed(client, 17, {**topic_ext("T"), "attributes": "+message.type=LITE"})
        gantry(names.address, "group", "create", "agents", "--attribute", "lite.bind.topic=T")
        for first, end in ((0, 5), (5, 2500)):  # more than one slice counts
            for n in range(first, end):
                client.request(310, send_ext("T", 0, remoting.properties_text({"__LITE_TOPIC": f"chat{n}"})), b"x")
            assert {client.read_frame().code for _ in range(first, end)} == {0}
            agree(names, broker, "agents", end)
        who = {"clientId": "c@1", "group": "agents", "topic": "T", "liteTopicSet": ["chat0"], "version": 0}
        succeed(client, 200071, {}, json.dumps({"subscriptionSet": [{"action": "PARTIAL_ADD", **who}]}).encode())
        agree(names, broker, "agents", 1)
        of = {"consumerGroup": "agents", "topic": "T"}
        taken = succeed(client, 200070, {**of, "clientId": "c@1", "maxMsgNum": 1, "invisibleTime": 60_000, "pollTime": 10_000,
                                         "bornTime": send_ext("T", 0)["g"]})
        until("a message in flight", lambda: series(broker, "agents", "rocketmq_consumer_inflight_messages") == 1)
        offset = remoting.decode_records(taken.body)[0]["properties"]["INNER_MULTI_QUEUE_OFFSET"]
        succeed(client, 200051, {**of, "liteTopic": "chat0", "queueId": 0, "offset": offset,
                                 "extraInfo": f"0 {taken.ext['popTime']} 60000 999 0 broker-a 0 {offset}"})
        agree(names, broker, "agents", 0)
        for lite in ("chat0", "chat0", "chat1"):
            succeed(client, 310, send_ext("T", 0, remoting.properties_text({"__LITE_TOPIC": lite})), b"x")

        def for_scaling(**more):
            fields = {"forScaling": "true", "groups": "agents", "topics": "T", "groupTopics": "0", **more}
            load, = json.loads(succeed(client, 290007, fields).body)["loads"]
            return load["lag"], load["liteTopics"]

        agree(names, broker, "agents", 2)
        assert broker.request("GET", "/v1/lag")[1] == {"messages": 2}
        assert json.loads(gantry(names.address, "--json", "lite", "lag", "agents").stdout)["lag"] == 2
        assert (for_scaling(), for_scaling(ignoreFilters="true")) == ((2, 1), (2502, 2500))
        assert json.loads(succeed(client, 200078, {"group": "agents"}).body)["totalLagCount"] == 2502, "a drain waits for all"
        assert series(broker, "agents", "rocketmq_group_diff", "/metrics/exporter") == 2502
        succeed(client, 200071, {}, json.dumps({"subscriptionSet": [{"action": "COMPLETE_REMOVE", **who}]}).encode())
        assert for_scaling() == (2502, 2500), "the next consumer may subscribe to any"
        agree(names, broker, "agents", 2)


@test("lag.every-member-counts-offloaded-messages")
def offloaded(context):
    group = tiered(context, context.work / "bucket", "enablePropertyFilter=true", members=3)
    group.start()
    leader = group.leader()
    leader.create_topic("T", 1)
    with leader.connect() as client:
        for name, expression in (("tag", "r"), ("sql", "TAGS = 'r'")):
            subscribe(client, name, expression)
            commit(client, name, 1)
        produce(client, 1000, every=100)
        offload(leader)
        produce(client, 200, every=100)
        for member in group.members:
            until("the lag", lambda m=member: reported(m, "tag") == reported(m, "sql") == (11, False))


@test("lag.consumers-that-disagree-hide-nothing")
def disagree(context):
    names, broker = with_names(context)
    broker.create_topic("Other", 1)
    with broker.connect() as client, broker.connect() as second:
        def leave(group):
            succeed(second, 35, {"clientID": "c@1", "consumerGroup": group})

        produce(client, 10, every=1)
        subscribe(client, "canary", "r")
        subscribe(second, "canary", "z", version=2)
        leave("canary")
        subscribe(client, "canary", "r")

        for group, tags in (("tagged", "r"), ("untagged", "*")):
            subscribe(second, group, "z")
            agree(names, broker, group, 0)
            leave(group)
            succeed(client, 11, {**pull_ext("T", 0, 0, count=1, tags=tags), "consumerGroup": group})

        subscribe(second, "popping", "*", model="BROADCASTING")
        leave("popping")
        assert pop(client, "popping", "T", maxMsgNums="1").code == 0

        subscribe(client, "mixed", "*")
        commit(client, "mixed", 0)
        succeed(second, 34, {}, heartbeat_body("c@2", "mixed", ["Other"]))
        for group in ("canary", "tagged", "untagged", "popping", "mixed"):
            agree(names, broker, group, 10)


@test("lag.follows-a-filter-that-changed-just-before-the-stop")
def changed_filter(context):
    names, broker = with_names(context)
    with broker.connect() as client, broker.connect() as crashing:
        for group, consumer in (("left", client), ("crashed", crashing)):
            subscribe(consumer, group, "z")
            subscribe(consumer, group, "z || r", version=2)
            commit(client, group, 0)
        succeed(client, 35, {"clientID": "c@1", "consumerGroup": "left"})
    with broker.connect() as client:
        until("the consumer to be gone", lambda: client.call(203, {"consumerGroup": "crashed"}).code != 0)
        produce(client, 30, every=10)
    for group in ("left", "crashed"):
        agree(names, broker, group, 3)
    broker.stop()
    start(broker)
    assert [series(broker, group) for group in ("left", "crashed")] == [3, 3]


@test("lag.of-a-light-message-queue-with-several-topics")
def light(context):
    names, broker = with_names(context, "enableLmq=true", "enableMultiDispatch=true", "messageDelayLevel=1h")
    with broker.connect() as client:
        for topic in ("U", "V"):
            broker.create_topic(topic, 1)
        for topic in "TUV" * 4:
            succeed(client, 310, send_ext(topic, 0, remoting.properties_text({"INNER_MULTI_DISPATCH": "%LMQ%door"})), b"x")
        pulled = succeed(client, 11, {**pull_ext("%LMQ%door", 0, 0, count=1), "consumerGroup": "g"})
        commit(client, "g", 1, "%LMQ%door")
        send_back(client, "g", remoting.decode_records(pulled.body)[0], level=1)
        until("only the lag in the queue", lambda: series(broker, "g") == 11)
        until("the retry", lambda: waiting_retries(broker).get(("g", "T")) == 1)
        gantry(names.address, "topic", "purge", "U", "--yes")
        until("the lag without the purged topic", lambda: series(broker, "g") == 7)
        succeed(client, 215, {"topic": "V"})
        until("the lag without the deleted topic", lambda: series(broker, "g") == 3)


@test("lag.of-every-kind-of-queue-after-a-purge-and-retention")
def removed(context):
    stage = Stage(context, "fileReservedTime=0")
    kinds = ("topic", "retry topic", "static topic", "lite topic", "light message queue")
    queues = [Queue(stage, kind, "remoting") for kind in kinds]
    for queue in queues:
        queue.send("consumed")
        assert queue.pop() == ["consumed"]
        if queue.is_light:  # it loses its offsets with its last message, so only the subscription names it
            stage.root.must(34, json.loads(heartbeat_body("c@1", queue.group, [queue.name])))

    def all_show(lag):
        for queue in queues:
            until(f"a lag of {lag} in the {queue.kind}", lambda q=queue: series(stage.broker, q.group) == lag)

    def purge():
        for queue in queues:
            stage.tool("topic", "purge", queue.topic, "--yes")

    for remove in (purge, stage.trim):
        for queue in queues:
            queue.send("a", "b", "c")
        all_show(3)
        remove()
        all_show(0)


@test("lag.waiting-retries-have-their-own-figure-also-after-a-failover-and-a-restart", speed=Speed.LONG)
def retries(context):
    names = NameServer(context)
    group = Group(context, f"namesrvAddr={names.address}", "messageDelayLevel=1s 1h 2h")
    start(*group.members)
    leader = group.leader()
    for topic in "TU":
        leader.create_topic(topic, 1)
    until("the route", lambda: names.master("T"))
    with leader.connect() as client:
        produce(client, 300)
        succeed(client, 310, send_ext("U", 0), b"x")
        succeed(client, 310, send_ext("T", 0, remoting.properties_text({"DELAY": "2"})), b"no retry")

        def fail(topic, offset, level):
            pulled = succeed(client, 11, {**pull_ext(topic, 0, offset, count=1), "consumerGroup": "push"})
            send_back(client, "push", remoting.decode_records(pulled.body)[0], level)

        fail("U", 0, 2)
        until("the first retry", lambda: waiting_retries(leader) == {("push", "U"): 1})
        for offset in range(300):
            fail("T", offset, 1 if offset < 10 else 2 + offset % 2)
        commit(client, "push", 300)
        commit(client, "push", 1, "U")
        popped = pop(client, "pop", "T", maxMsgNums="5")
        for offset, ms in ((0, 600_000), (1, 600_000), (2, 1)):
            postpone(client, "pop", popped, offset, ms)
    rpc = Client(leader.grpc)
    rpc.introduce("T", "rpc")
    ok(rpc.hide("rpc", rpc.take("T", "rpc", 3, count=3, invisible=600)[0], 600))
    expected = {("push", "T"): 290, ("push", "U"): 1, ("pop", "T"): 2, ("rpc", "T"): 1}
    until("the retries that are not due", lambda: waiting_retries(leader) == expected)
    assert series(leader, "push") == 10, "only due retries are lag"
    assert [waiting_retries(follower) for follower in group.followers(leader)] == [{}, {}]

    def check_new_leader():
        successor = group.leader()
        first = until("the figure", lambda: found if len(found := waiting_retries(successor)) == len(expected) else None)
        assert first == expected

    leader.kill()
    check_new_leader()
    for member in group.alive():
        member.stop()
    group.start()
    check_new_leader()


@test("lag.waiting-retries-outlive-their-log-file")
def relocated_retries(context):
    stage = Stage(context, "fileReservedTime=0", "messageDelayLevel=1h")
    queue = Queue(stage, "topic", "remoting")
    queue.send("fails")
    record, = remoting.decode_records(queue.ask(11).body)
    stage.root.must(36, group=queue.group, offset=record["physicalOffset"], delayLevel=1)
    expected = {(queue.group, queue.topic): 1}
    until("the retry", lambda: waiting_retries(stage.broker) == expected)
    stage.trim()
    assert waiting_retries(stage.broker) == expected
    stage.broker.stop()
    stage.broker.start()
    assert until("the figure", lambda: waiting_retries(stage.broker)) == expected

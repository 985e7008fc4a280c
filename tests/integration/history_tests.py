# SPDX-License-Identifier: Apache-2.0
"""gantry message trace and the reasons of gantry group describe, with clients that write no traces."""

import json
import time

from harness.broker import send_ext
from harness.codes import Response
from harness.group import Group
from harness.namesrv import NameServer
from harness.queue_kinds import Queue, Stage
from harness.runner import test
from harness.session import Session
from harness.tenants import ADMIN, OWN, SECRET, Tenants
from harness.tiered_sets import FILE_BYTES, Site, log_of, uploads
from harness.tool import gantry
from harness.transactions import ROLLBACK
from harness.users import login, rules
from harness.wait import until
from quota_tests import with_names
from wire import remoting

RECORDED = "messageHistory=true"
HISTORY = "rmq_sys_GANTRY_HISTORY"


class Client(Session):
    def __init__(self, broker, group="g", user=None):
        super().__init__(broker.address, user)
        self.group = group

    def put(self, key, topic="T", **properties):
        return self.send(topic, key, **{"KEYS": key, "UNIQ_KEY": f"ID-{key}", **properties})

    def join(self, expression="*", kind="TAG", model="CLUSTERING"):
        tags = [] if expression == "*" or kind != "TAG" else [expression]
        subscription = {"topic": "T", "subString": expression, "expressionType": kind, "subVersion": 1, "tagsSet": tags}
        consumer = {
            "groupName": self.group,
            "consumeType": "CONSUME_PASSIVELY",
            "messageModel": model,
            "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET",
            "subscriptionDataSet": [subscription],
        }
        self.must(34, {"clientID": f"{self.group}@1", "consumerDataSet": [consumer], "producerDataSet": []})
        return self

    def pull(self, offset=0, topic="T", **fields):
        return remoting.decode_records(self.ask(11, topic, self.group, queueOffset=offset, **fields).body)

    def commit(self, offset, topic="T"):
        self.must(15, consumerGroup=self.group, topic=topic, queueId=0, commitOffset=offset)

    def pop(self, invisible=600_000, **fields):
        """Returns the receipt of one message."""
        response = self.ask(200050, "T", self.group, maxMsgNums=1, invisibleTime=invisible, pollTime=20_000, **fields)
        offset = remoting.decode_records(response.body)[0]["queueOffset"]
        return {"offset": offset, "extraInfo": f"{offset} {response.ext['popTime']} {invisible} 0 0 broker-a 0 {offset}"}

    def traces(self, key, **fields):
        return json.loads(self.must(290014, key=key, **fields).body)

    def trace(self, key, **fields):
        (message,) = self.traces(key, **fields)["messages"]
        return message

    def events(self, key, group=""):
        return [event["event"] for event in self.trace(key)["events"] if event["group"] == group]

    def states(self, key):
        return {state["group"]: state["state"] for state in self.trace(key)["states"]}

    def reasons(self):
        return {one["reason"]: one for one in json.loads(self.must(290016, consumerGroup=self.group).body)["reasons"]}

    def batches(self):
        return int(self.must(30, topic=HISTORY, queueId=0).ext["offset"])


@test("history.says-why-each-group-lacks-a-message")
def standing(context):
    names, broker = with_names(context, "enablePropertyFilter=true")
    client = Client(broker)
    for key in ("first", "second", "third"):
        client.put(key)
    groups = "tag sql behind offline pulled popped ordered locked slow done everyone paused".split()
    of = {group: Client(broker, group) for group in groups}
    filters = {"tag": ("created",), "sql": ("price > 5", "SQL92"), "everyone": ("*", "TAG", "BROADCASTING")}
    for group in groups:
        of[group].join(*filters.get(group, ()))
    of["offline"].commit(0)
    of["offline"].must(35, clientID="offline@1", consumerGroup="offline")
    of["pulled"].pull()
    for _ in range(3):
        of["popped"].pop()
    of["ordered"].pop(order="true", attemptId="a")
    queue = {"topic": "T", "brokerName": "broker-a", "queueId": 0}
    of["locked"].must(41, {"consumerGroup": "locked", "clientId": "locked@1", "mqSet": [queue]})
    of["locked"].pull()
    of["done"].commit(3)
    client.must(200, {"groupName": "paused", "consumeEnable": False})
    client.must(290011, {"kind": "group", "name": "slow", "limits": {"receiveRate": 1}})
    until("the quota", lambda: (of["slow"].pull(maxMsgNums=1), client.states("third")["slow"] == "throttled")[1])
    assert client.states("third") == {
        "tag": "filtered out",
        "sql": "filtered out",
        "behind": "waiting",
        "offline": "no consumer",
        "pulled": "in flight",
        "popped": "in flight",
        "ordered": "blocked",
        "locked": "blocked",
        "slow": "throttled",
        "done": "passed",
        "everyone": "broadcast",
        "paused": "disabled",
    }
    expected = {"slow": "throttled", "offline": "no consumer", "paused": "disabled"}
    expected |= dict.fromkeys(("tag", "sql"), "filter matches nothing")
    for group, reason in expected.items():
        assert list(of[group].reasons()) == [reason], group
    assert of["done"].reasons() == {}
    shown = gantry(names.address, "message", "trace", "third")
    for text in ("broker-a, queue 0, offset 2", "tag 'paid' is not in 'created'", "2 messages ahead; no consumer online"):
        assert text in shown.stdout, shown.stdout
    assert "not being recorded" in shown.stderr
    described = json.loads(gantry(names.address, "group", "describe", "offline", "--json").stdout)
    assert described["oldestWaitingMs"] == client.trace("first")["events"][0]["timeMs"]
    assert [one["topic"] for one in described["subscriptions"]] == ["T"]


@test("history.tells-a-stuck-group-from-a-slow-one")
def stuck(context):
    _, broker = with_names(context)
    hung, idle, slow = (Client(broker, group).join() for group in ("hung", "idle", "slow"))
    for number in range(200):
        hung.put(f"m{number}")
    hung.pull()
    for offset in range(1, 200):
        slow.commit(offset)
        assert list(slow.reasons()) == ["backlog"]
        if "stuck" in hung.reasons() and "stuck" in idle.reasons():
            break
        time.sleep(0.5)
    assert hung.reasons()["stuck"]["messageId"] == "ID-m0"
    assert "was delivered" in hung.reasons()["stuck"]["detail"]
    assert "no consumer has fetched" in idle.reasons()["stuck"]["detail"]


@test("history.timers-and-transactions")
def staged(context):
    _, broker = with_names(context, "recallMessageEnable=true", "messageDelayLevel=1s 1h", "transactionTimeOut=3600000")
    client = Client(broker)
    client.put("level", DELAY="2")
    client.put("timer", TIMER_DELAY_SEC="3600")
    client.put("due", TIMER_DELAY_MS="1000")
    client.put("due-level", DELAY="1")
    client.must(370, topic="T", recallHandle=client.put("recalled", TIMER_DELAY_SEC="3600")["recallHandle"])
    halves = {key: client.put(key, TRAN_MSG="true", PGROUP="it_producer") for key in ("open", "yes", "no")}
    with Session(broker.address) as producer:
        assert producer.try_end_transaction(halves["yes"]).code == Response.SUCCESS
        assert producer.try_end_transaction(halves["no"], ROLLBACK).code == Response.SUCCESS
    expected = {"level": "delayed", "timer": "delayed", "recalled": "recalled", "open": "open transaction", "no": "rolled back"}
    for key, state in expected.items():
        assert client.states(key) == {"": state}, key
    for key in ("yes", "ID-yes", halves["yes"]["msgId"]):
        assert client.events(key) == ["prepared", "transaction committed"]
    until("the timers", lambda: client.events("due") == client.events("due-level") == ["delayed", "stored"])
    client.must(215, topic="T")
    assert client.states("yes") == client.states("no") == {"": "unknown"}


@test("history.follows-retries-to-the-dead-letter-queue")
def retries(context):
    _, broker = with_names(context, RECORDED, "messageDelayLevel=1s")
    client, popper = Client(broker).join(), Client(broker, "p")
    client.put("bad")
    client.put("good")
    client.must(36, group="g", offset=client.pull()[0]["physicalOffset"], delayLevel=1)
    client.commit(2)
    (again,) = until("the retry", lambda: client.pull(topic="%RETRY%g"))
    client.must(36, group="g", offset=again["physicalOffset"], delayLevel=-1)
    client.commit(1, "%RETRY%g")
    ordered = {"order": "true"}
    popper.pop(100, **ordered)
    assert popper.ask(200053, "T", "p", **popper.pop(**ordered), invisibleTime=100).code == 0
    assert popper.ask(200051, "T", "p", **popper.pop(**ordered)).code == 0
    for _ in ("from memory", "from the log"):
        assert client.events("bad", "g") == ["delivered", "failed", "retried", "delivered", "dead-lettered"]
        assert client.events("good", "g") == ["delivered", "committed"]
        assert client.events("bad", "p") == ["delivered", "timed out", "delivered", "postponed", "delivered", "acknowledged"]
        assert client.states("bad") == {"g": "dead-lettered", "p": "acknowledged"}
        by_group = sorted(client.trace("bad")["events"], key=lambda one: one["group"])  # two groups can share a millisecond
        attempts = [(one["client"], one["attempt"]) for one in by_group if one["attempt"]]
        assert attempts == [("g@1", 1), ("g@1", 2), ("", 1), ("", 2), ("", 3)]
        broker.stop()
        broker.start()
        client = Client(broker)
    assert client.reasons()["dead letters"]["messageId"] == "ID-bad"
    client.must(222, topic="T", group="p", timestamp=-1, isForce="true")
    assert (client.events("good", "p"), client.states("good")["p"]) == (["reset"], "skipped")


@test("history.orders-events-that-share-a-millisecond")
def close_events(context):
    _, broker = with_names(context, RECORDED)
    client = Client(broker).join()
    for number in range(30):
        client.put(f"m{number}")
        client.must(36, group="g", offset=client.pull(number)[0]["physicalOffset"], delayLevel=-1)
        client.commit(number + 1)
    for number in range(30):
        assert client.events(f"m{number}", "g") == ["delivered", "dead-lettered"], number
        assert client.states(f"m{number}") == {"g": "dead-lettered"}
    client.must(222, topic="T", group="g", timestamp=0, isForce="true")
    assert client.states("m0") == {"g": "waiting"}


@test("history.shows-retries-that-were-copied-before-their-original")
def copied(context):
    """The mirror copies topics in any order."""
    _, broker = with_names(context)
    client = Client(broker).join()
    for topic in ("%DLQ%g", "%RETRY%g_T"):
        client.create_topic(topic)
        client.put("m", topic, RETRY_TOPIC="T")
    client.put("m")
    client.commit(1)
    assert (client.events("m", "g"), client.states("m")) == (["dead-lettered", "resent"], {"g": "waiting"})


@test("history.records-filtered-pulls-on-socket-threads")
def filtered(context):
    _, broker = with_names(context, RECORDED, "shards=3")
    picky, plain = Client(broker, "picky"), Client(broker, "plain")
    for number in range(12):
        plain.put(f"m{number}", TAGS="AB"[number % 3 > 0], filler="x" * 2000)
    assert (len(picky.pull(subscription="A")), len(plain.pull(maxMsgNums=11))) == (4, 11)
    until("the copy's outcome", lambda: plain.events("m0", "plain"))
    for number in range(12):
        assert plain.events(f"m{number}", "picky") == ["filtered out" if number % 3 else "delivered"]
        assert plain.events(f"m{number}", "plain") == ["delivered"] * (number < 11)


@test("history.covers-every-kind-of-queue")
def kinds(context):
    stage = Stage(context, RECORDED)
    client = Client(stage.broker, user=ADMIN)
    for kind in ("topic", "static topic", "lite topic", "light message queue"):
        for protocol in ("remoting",) if kind == "light message queue" else ("remoting", "gRPC"):
            queue = Queue(stage, kind, protocol)
            queue.pop()
            queue.send(key := f"of-{queue.group}")
            assert until("the message", queue.pop) == [key]
            assert client.events(key, queue.group) == ["delivered", "acknowledged"], (kind, protocol)
            assert client.states(key) == {queue.group: "acknowledged"}, (kind, protocol)
            assert client.trace(key, topic=queue.name)["topic"] == queue.topic


@test("history.follows-the-attribute-and-forgets-a-deleted-topic")
def attribute(context):
    _, broker = with_names(context)
    client = Client(broker)

    def recorded(key, topic):
        assert client.pull(int(client.put(key, topic)["queueOffset"]), topic)
        return client.events(key, "g") == ["delivered"]

    client.create_topic("On", "+message.history=true")
    client.create_topic("Off", "+message.history=false")
    assert [recorded(f"a-{topic}", topic) for topic in ("T", "On", "Off")] == [False, True, False]
    client.must(25, RECORDED.encode())
    assert [recorded(f"b-{topic}", topic) for topic in ("T", "On", "Off")] == [True, True, False]
    client.must(215, topic="On")
    client.create_topic("On")
    assert client.put("new", "On")["queueOffset"] == "0"
    assert client.events("new", "g") == []
    client.pull(topic="On")
    assert client.events("new", "g") == client.events("a-On", "g") == ["delivered"]
    assert client.states("a-On") == {"": "discarded"}


@test("history.follows-permissions")
def permissions(context):
    tenants = Tenants(context, RECORDED)
    admin, user = Client(tenants.broker, "theirs", ADMIN), Client(tenants.broker, "own", login("wide"))
    secret = admin.put("shared-key", SECRET)["msgId"]
    admin.put("shared-key", OWN)
    admin.must(36, group="theirs", offset=admin.pull(topic=OWN)[-1]["physicalOffset"], delayLevel=-1)
    user.pull(topic=OWN)
    assert len(admin.traces("shared-key")["messages"]) == 2
    assert "dead-lettered" in str(admin.trace("shared-key", topic=OWN))
    assert user.events("shared-key", "own") == ["delivered"]
    assert user.traces(secret)["messages"] == []
    assert user.call(290014, key="shared-key", topic=SECRET).code == user.call(290016, consumerGroup="theirs").code == 16
    until("the history", admin.batches)
    query = {"maxNum": 32, "beginTimestamp": 0, "endTimestamp": 1 << 60}
    assert b"SubBefore" in user.must(12, topic="RMQ_SYS_TRACE_TOPIC", key="shared-key", **query).body
    assert not any(word in str(body) for _, body in user.received for word in ("theirs", SECRET))
    entries = remoting.lenient_json(admin.must(321, topic=HISTORY, queueId=0, index=0, count=1).body)["queueData"]
    position = entries[0]["physicOffset"]
    for client in (user, admin):
        assert client.ask(11, HISTORY).code == client.ask(200050, HISTORY, "own").code == 16
        assert (
            client.call(310, b"x", **send_ext(HISTORY, 0)).code == client.call(12, topic=HISTORY, key="gap", **query).code == 16
        )
        assert client.call(33, topic=HISTORY, offset=position).code == 1
        assert client.call(36, group="own", offset=position, delayLevel=-1).code == 1
    # The broker refuses this pull only after it has read the message.
    admin.create_user("nosy", rules("Allow", "All", "Group:*", "Topic:%LMQ%*") + rules("Deny", "All", f"Topic:{SECRET}"))
    admin.put("withheld", SECRET, INNER_MULTI_DISPATCH="%LMQ%fresh")
    assert Client(tenants.broker, "own", login("nosy")).pull(topic="%LMQ%fresh") == []
    assert admin.events("withheld", "own") == []


@test("history.includes-followers-and-marks-failovers")
def replicated(context):
    group = Group(context, RECORDED)
    group.start()
    leader = group.leader()
    leader.create_topic("T", 1)
    client = Client(leader).join()
    until("the history", client.batches)
    client.put("m")
    group.converge()
    follower = group.followers(leader)[0]
    assert until("the message", Client(follower).pull)
    until("the follower's report", lambda: client.events("m", "g") == ["delivered"])
    leader.kill()
    client = Client(group.leader())
    until("the new leader", lambda: client.call(290014, key="m").code == 0)
    assert client.events("m", "g") == ["delivered"]
    assert "leader change" in client.events("m")
    leader.start()
    until("the gap", lambda: "gap" in Client(group.leader()).events("m"))


@test("history.drops-rows-rather-than-delaying-deliveries")
def dropping(context):
    group = Group(context, RECORDED)
    group.start()
    leader = group.leader()
    leader.create_topic("T", 1)
    client = Client(leader).join()
    until("the history", client.batches)
    for number in range(64):
        client.put(f"m{number}", TAGS="AB"[number % 2])
    client.put("late")
    group.converge()
    survivor, other = group.followers(leader)
    leader.kill()
    other.kill()
    reader = Client(survivor)
    for number in range(3000):
        assert reader.ask(11, "T", "g", subscription="A").code == 0
        if number < 600:
            time.sleep(0.001)  # identical deliveries within one millisecond are one event
    assert survivor.metric("gantry_history_dropped_rows_total") > 0
    other.start()
    until("the gap", lambda: b"events were dropped" in Client(group.leader()).call(290014, key="late").body, 120)
    traces = Client(group.leader()).traces("m0")
    assert traces["incomplete"] and "Only the newest 500 events" in str(traces["notes"]), traces["notes"]


@test("history.is-read-from-tiered-storage")
def tiered(context):
    broker = Site(context).started(RECORDED)
    broker.create_topic("T", 1)
    client = Client(broker).join()
    until("the history", client.batches)
    before = client.batches()
    sent = client.put("old")
    client.must(36, group="g", offset=client.pull()[0]["physicalOffset"], delayLevel=-1)
    until("the row", lambda: client.batches() > before)
    end = log_of(broker)["end"]
    for _ in range(40):
        client.must(310, bytes(FILE_BYTES // 10), **send_ext("T", 0))
    uploads(broker)
    until("the trim", lambda: client.must(329) and log_of(broker)["begin"] >= end)
    for key in ("old", sent["msgId"]):
        until("a complete trace", lambda key=key: not client.traces(key)["incomplete"])
        assert client.events(key, "g") == ["delivered", "dead-lettered"]


@test("history.pages-and-bad-input")
def pages(context):
    names = NameServer(context)
    for name in ("one", "two"):
        broker = context.broker(f"namesrvAddr={names.address}", f"brokerName={name}")
        broker.store = context.work / name
        broker.start()
        client = Client(broker)
        for topic in ("T", "U"):
            client.create_topic(topic)
        with Session(broker.address) as producer:
            for number in range(23):
                half = client.put("same", "TU"[number % 2], UNIQ_KEY=f"{name}{number}", TRAN_MSG="true", PGROUP="it_producer")
                assert producer.try_end_transaction(half).code == Response.SUCCESS
    until(
        "both sets",
        lambda: all(name in gantry(names.address, "topic", "describe", "T", status=None).stdout for name in ("one", "two")),
    )
    ids, after = [], []
    while after is not None:
        page = json.loads(gantry(names.address, "message", "trace", "same", "--json", *after).stdout)
        ids += [message["id"] for message in page["messages"]]
        after = ["--after", page["next"]] if page["next"] else None
    assert sorted(ids) == sorted(f"{name}{number}" for name in ("one", "two") for number in range(23))
    assert "Continue with --after one:" in gantry(names.address, "message", "trace", "same").stderr
    assert (
        "Searched topic T on one, back to 20" in gantry(names.address, "message", "trace", "nothing", "-t", "T", status=3).stderr
    )
    gantry(names.address, "message", "trace", "same", "-t", "Missing", status=3)
    for words in (["x" * 1025], ["same", "--after", "one"], ["same", "--after", "three:5"]):
        gantry(names.address, "message", "trace", *words, status=2)
    assert client.call(290015, b"\1\1\0").code == client.call(290014, key="x" * 1025).code == 29


@test("history.search-says-what-it-could-not-read")
def omissions(context):
    tenants = Tenants(context)

    def notes(user, topic):
        variables = {"GANTRY_USER": user[0], "GANTRY_PASSWORD": user[1]}
        return gantry(tenants.names.address, "message", "search", topic, env=variables, status=None).stderr

    until("the note", lambda: "1 messages are forbidden or missing" in notes(login("wide"), "%DLQ%shared"))
    tenants.admin.must(17, topic="Shrunk", readQueueNums=4, writeQueueNums=4, perm=6, topicFilterType="SINGLE_TAG")
    tenants.admin.must(310, b"x", **send_ext("Shrunk", 3))
    assert "not searched" not in notes(ADMIN, "Shrunk")
    tenants.admin.create_topic("Shrunk")
    until("the note", lambda: "beyond the topic's queue count" in notes(ADMIN, "Shrunk"))
    assert "hunter2" not in gantry(tenants.names.address, "broker", "set", "initAuthenticationUser:hunter2", status=2).stderr

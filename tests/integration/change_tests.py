# SPDX-License-Identifier: Apache-2.0
"""A command changes what it names and nothing else, and tools report what is true."""

import json
import subprocess

from doctor_tests import started
from harness.broker import send_ext
from harness.console import ConsoleBrowser, serve
from harness.runner import Speed, test
from harness.tool import command, gantry
from harness.wait import until
from lag_tests import commit, produce, subscribe, succeed
from quota_tests import with_names
from tier_tests import topic_ext
from wire import remoting
from wire.framework import heartbeat_body


def tool(names):
    return lambda line, status=0: gantry(names.address, "--json", *line.split(), status=status, stdin=subprocess.DEVNULL)


def settings(broker, topic="T"):
    with broker.connect() as client:
        answer = client.call(351, {"topic": topic})
    return json.loads(answer.body) if answer.code == 0 else None


def second_set(context, names):
    broker = context.broker(f"namesrvAddr={names.address}", "brokerName=broker-b", store="b")
    broker.start()
    until("the second set", lambda: "broker-b" in tool(names)("cluster", None).stdout)
    return broker


@test("change.a-topic-keeps-the-settings-that-are-not-named")
def kept(context):
    names, a = with_names(context)
    b, run = second_set(context, names), tool(names)
    with a.connect() as client:
        succeed(client, 17, {**topic_ext("U", 16), "writeQueueNums": 12, "perm": 5, "order": "true", "topicSysFlag": 1,
                             "topicFilterType": "MULTI_TAG", "attributes": "+message.type=FIFO,+queue.type=SimpleCQ"})
    before = settings(a, "U")
    run("topic create U --broker broker-a --update --attribute dedup=true")
    assert settings(a, "U") == before | {"attributes": before["attributes"] | {"dedup": "true"}}
    run("topic update U --remove-attribute dedup --attribute queue.type=SimpleCQ")
    assert (settings(a, "U"), settings(b, "U")) == (before, None)
    run("topic update U --broker broker-b --queues 20", 3)
    run("topic update Unknown --queues 20", 3)
    run("topic create U --broker broker-b --queues 3")
    other = settings(b, "U")
    assert json.loads(run("topic update U --permission rw --order=false").stdout)["changedBrokers"] == ["broker-a"]
    assert (settings(a, "U"), settings(b, "U")) == (before | {"perm": 7, "order": False}, other)

    run("topic create V --broker broker-b --queues 3")
    run("topic create V --queues 4", 1)
    assert settings(a, "V") is None, "a refused command creates nothing"
    assert "also creates the topic on broker-a" in run("topic create V --update").stderr
    assert settings(a, "V") == settings(b, "V")


@test("change.hiding-unread-messages-needs-a-confirmation")
def hiding(context):
    names, broker = with_names(context, queues=4)
    run = tool(names)
    run("produce T x --repeat 40")
    before = settings(broker)
    for words, risk in (("--queues 2", "20 unread"), ("--permission w", "40 unread"), ("--write-queues 5", "new messages")):
        said = run(f"topic update T {words}", 2).stderr
        assert risk in said and "--yes" in said, said
        assert risk in json.loads(run(f"topic update T {words} --dry-run").stdout)["risks"][0]
    assert settings(broker) == before
    (warning,) = run("topic update T --attribute reserve.time=1").stderr.splitlines()
    assert "reserve.time=1 has no effect" in warning
    run("topic update T --remove-attribute reserve.time", 2)
    assert "10 unread" in run("topic create T --update --queues 3 --yes").stderr
    run("topic update T --queues 2 --yes")
    for group, place in (("fast", "latest"), ("slow", "offset:4")):
        run(f"group create {group}")
        run(f"group reset-offset {group} --topic T --to {place} --yes")
    assert "6 unread" in run("topic update T --queues 1", 2).stderr
    run("group delete slow --yes")
    assert run("topic update T --queues 1").stderr == "" and settings(broker)["readQueueNums"] == 1


@test("console.browser-saves-only-edited-fields", speed=Speed.LONG)
def forms(context):
    names, a = with_names(context, queues=2)
    b, run = second_set(context, names), tool(names)
    for line in ("produce T x --repeat 10", "topic create T --broker broker-b --queues 6 --permission r", "group create g",
                 "quota set --topic T --broker broker-a --send-rate 5"):
        run(line)
    browser = ConsoleBrowser(context, serve(context, command(names.address, "console", "--port", 0))[1]["console"])
    browser.go("topics/T")
    before = settings(b)
    browser.click("Edit topic")
    browser.submit("Save", "Updated topic T", attribute="dedup=true\nreserve.time=9")
    assert settings(b) == before | {"attributes": {"dedup": "true", "reserve.time": "9"}}
    browser.click("Edit topic")
    browser.submit("Save", "Updated topic T", broker="broker-b", permission="RW")
    assert (settings(b)["perm"], settings(b)["readQueueNums"]) == (6, 6)
    browser.click("Edit topic")
    browser.submit("Save", "On broker-a, 5 unread messages", read_queues=1, write_queues=1)
    assert settings(a)["readQueueNums"] == 2
    browser.submit("Change topic", "Updated topic T")

    browser.go("groups/g")
    browser.click("Edit group")
    browser.fill(delivery="fifo")
    run("group create g --update --retries 3")
    browser.submit("Save", r"Delivery: fifo\. Maximum redeliveries: 3")
    browser.go("quotas")
    browser.sees("Messages sent per second: 5")
    browser.click("Edit")
    browser.fill(send_rate=6)
    run("quota set --topic T --broker broker-a --receive-rate 7")
    browser.submit("Save", "sent per second: 6, Messages received per second: 7")
    browser.assert_no_errors()


@test("change.groups-and-rules-lose-nothing-silently")
def groups_and_rules(context):
    names, broker = with_names(context)
    run = tool(names)
    with broker.connect() as client:
        policy = {"type": "CUSTOMIZED", "customizedRetryPolicy": {"next": [5, 6]}}
        succeed(client, 200, {}, json.dumps({"groupName": "shop", "consumeEnable": False, "groupRetryPolicy": policy,
                                             "attributes": {"+priority.factor": "5"}}).encode())
        before = json.loads(succeed(client, 352, {"group": "shop"}).body)
        run("group create shop --update --retries 3")
        assert json.loads(succeed(client, 352, {"group": "shop"}).body) == before | {"retryMaxTimes": 3}
        commit(client, "shop", 0)
    for group, is_shared in (("shop_T", True), ("shop_U", False)):
        broker.create_topic(f"%RETRY%{group}", 1)
        run(f"group create {group}")
        run(f"group delete {group} --yes")
        assert bool(settings(broker, f"%RETRY%{group}")) == is_shared

    run("user create alice")
    for _ in range(2):
        assert run("acl allow alice pub Topic:T --from 10.0.0.0/8").stderr == ""
    assert "replaced 'Allow Pub from 10.0.0.0/8'" in run("acl allow alice sub Topic:T").stderr
    gantry(names.address, "acl", "remove", "alice", "", status=2)
    assert len(json.loads(run("acl list").stdout)["rules"]) == 1


@test("change.a-wipe-outlasts-new-topics-and-a-failover")
def wiped(context):
    names, group = started(context, 3)
    leader = group.leader()
    leader.create_topic("T", 1)
    with remoting.Connection(names.address) as client:
        def permissions(*topics):
            until("the routes", lambda: all(names.master(topic) for topic in topics))
            routes = [remoting.lenient_json(succeed(client, 105, {"topic": topic}).body) for topic in topics]
            return {route["queueDatas"][0]["perm"] for route in routes}

        succeed(client, 205, {"brokerName": "broker-a"})
        leader.create_topic("U", 1)
        assert permissions("T", "U") == {4}
        assert "the route to broker-a is not writable" in tool(names)("topic describe T").stderr
        leader.stop()
        group.leader().create_topic("V", 1)
        assert permissions("T", "U", "V") == {4}
        succeed(client, 327, {"brokerName": "broker-a"})
        group.leader().create_topic("W", 1)
        assert permissions("T", "U", "V", "W") == {6}

    other, run = second_set(context, names), tool(names)
    other.create_topic("T", 1)
    group.leader().kill()
    until("a warning", lambda: "broker-a has no leader" in run("timer list", None).stderr)
    run("topic update T --queues 2", 4)
    assert settings(other)["readQueueNums"] == 1


@test("change.a-reset-reaches-every-consumer-or-is-refused")
def resets(context):
    names, broker = with_names(context)
    reset = "group reset-offset caches --topic T --to earliest --yes"
    with broker.connect() as first, broker.connect() as second:
        produce(first, 3)
        for client in (first, second):
            subscribe(client, "caches", "*", model="BROADCASTING")
        tool(names)(reset)
        for client in (first, second):
            told = client.read_frame()
            assert told.code == 220 and list(remoting.lenient_json(told.body)["offsetTable"].values()) == [0], told
            succeed(client, 35, {"clientID": "c@1", "consumerGroup": "caches"})
        assert "BROADCASTING" in tool(names)(reset, 1).stderr

        succeed(first, 25, {}, b"useServerSideResetOffset=false")
        succeed(first, 34, {}, heartbeat_body("c@1", "pop", ["T"]).replace(b"CONSUME_PASSIVELY", b"CONSUME_POP"))
        commit(first, "pop", 3)
        tool(names)(reset.replace("caches", "pop"))
        assert succeed(first, 14, {"consumerGroup": "pop", "topic": "T", "queueId": 0}).ext["offset"] == "0"


@test("change.timer-list-includes-delay-levels")
def levels(context):
    names, broker = with_names(context, "messageDelayLevel=1s 3h 1h")

    def listed(words=""):
        return json.loads(tool(names)(f"timer list {words}").stdout)

    with broker.connect() as client:
        for topic, key, delay in (("T", "delivered", {"DELAY": "1"}), ("T", "3h", {"DELAY": "2"}), ("U", "3h", {"DELAY": "2"}),
                                  ("T", "1h", {"DELAY": "3"}), ("T", "2h", {"TIMER_DELAY_SEC": "7200"})):
            succeed(client, 310, send_ext(topic, 0, remoting.properties_text({"KEYS": key, **delay})), b"x")
        until("the first delivery", lambda: succeed(client, 30, {"topic": "T", "queueId": 0}).ext["offset"] == "1")
    shown = listed()
    assert [timer["keys"] for timer in shown["next"]] == ["1h", "2h", "3h", "3h"], shown
    assert (shown["waitingByTopic"], shown["complete"]) == ({"T": 3, "U": 1}, True), shown
    assert listed("--topic U")["waiting"] == 1
    shown = listed("--scan 1")
    assert (shown["waiting"], shown["complete"]) == (4, False), shown


@test("change.group-pop-keeps-the-share")
def share(context):
    names, broker = with_names(context)
    run = tool(names)
    run("topic create jobs")
    for flags, expected in (("", 0), ("--share 2", 2), ("--off", 2), ("", 2), ("--share 0", 0)):
        run(f"group pop workers --topic jobs {flags}")
        with broker.connect() as client:
            modes = json.loads(client.call(402, {}).body)["messageRequestModeMap"]
        assert modes["jobs"]["workers"]["popShareQueueNum"] == expected, flags

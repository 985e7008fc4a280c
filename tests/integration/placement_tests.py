# SPDX-License-Identifier: Apache-2.0
"""`gantry topic place` moves a topic between broker sets, and strands no message."""

import re
import time

from harness.codes import Request, Response
from harness.placement import READ, READ_WRITE, Sets
from harness.runner import Speed, test
from harness.session import Session
from harness.tenants import ADMIN, USERS
from harness.terminal import Terminal
from harness.transactions import COMMIT, NO_CHECKS, Producer
from harness.users import login, rules
from harness.wait import until
from page import example, missing_lines
from wire.framework import heartbeat_body


def orders_on_a(context, *settings, **options):
    """Two queues, and one message that `billing` has consumed."""
    sets = Sets(context, "ab", *settings, **options)
    create = ("topic", "create", "orders", "--queues", 2, "--broker", "a")
    until("the first user", lambda: sets.tool(*create, status=None).returncode == 0)
    a = sets["a"]
    a.create_group("billing")
    a.send("orders", "first")
    a.commit_offset("orders", "billing", 1)
    until("the offset to be in the log", lambda: "orders@billing" in a.logged_offsets())
    return sets, a


@test("placement.a-joining-set-gets-users-offsets-modes-and-bans")
def joining(context):
    sets, a = orders_on_a(context, *USERS, "authorizationEnabled=true", user=ADMIN)
    a.create_user("shop", rules("Allow", "All", "Topic:orders", "Group:*"))
    a.create_group("banned", retryMaxTimes=3)
    a.forbid_reading("orders", "banned")
    a.must(Request.SET_MESSAGE_REQUEST_MODE,
           {"topic": "orders", "consumerGroup": "billing", "mode": "POP", "popShareQueueNum": 0})
    a.set_quota("topic", "orders", sendRate=1000)
    assert sets.place("orders", "a,b", wait=0, status=1)["b"] == ("joining", "consumers to find its queues")
    assert sets.route("orders") == {"a": READ_WRITE, "b": READ}
    assert "joining" in sets.tool("topic", "describe", "orders").stdout
    assert sets.place("orders", "a, b") == {"a": ("open", ""), "b": ("open", "")}
    assert sets.route("orders") == {"a": READ_WRITE, "b": READ_WRITE}

    b = Session(sets.leaders()["b"], login("shop"))
    for _ in range(3):
        b.send("orders", "while billing is stopped")
    assert b.committed_offset("orders", "billing") == 0
    assert b.try_pull("orders", "banned").code == b.try_pop("orders", "banned").code == Response.NO_PERMISSION
    asked = {"topic": "orders", "consumerGroup": "billing", "clientId": "c", "messageModel": "BROADCASTING"}
    assert a.must(Request.QUERY_ASSIGNMENT, asked).body == b.must(Request.QUERY_ASSIGNMENT, asked).body
    assert b"POP" in b.must(Request.QUERY_ASSIGNMENT, asked).body
    assert sets["b"].must(Request.GANTRY_GET_QUOTAS).body == a.must(Request.GANTRY_GET_QUOTAS).body


@test("placement.a-leaving-set-waits-for-every-kind-of-message", speed=Speed.LONG)
def leaving(context):
    sets, a = orders_on_a(context, NO_CHECKS, "messageDelayLevel=1s")

    def waits_for(text):
        state, reasons = sets.place("orders", "b", wait=3, status=1)["a"]
        assert state == "leaving" and text in reasons, reasons
        assert sets.route("orders") == {"a": READ, "b": READ_WRITE}

    with Producer(sets.leaders()["a"]) as producer:
        half = producer.half("orders", 0, "half")
        until("a to leave", lambda: sets.place("orders", "b", wait=3, status=1)["a"][0] == "leaving")
        waits_for("1 transactions are open")
        assert producer.end(half, COMMIT).code == Response.SUCCESS
    waits_for("the group billing has not consumed 1 messages of orders")
    popped = a.try_pop("orders", "billing", maxMsgNums=1, invisibleTime=600_000).ext["popTime"]
    waits_for("the group billing has not consumed 1 messages")
    a.send("orders", "timer", TIMER_DELIVER_MS=str(int(time.time() + 8) * 1000))
    a.must(Request.ACK_MESSAGE, consumerGroup="billing", topic="orders", queueId=0, offset=1,
           extraInfo=f"1 {popped} 600000 0 0 a 0 1")
    waits_for("1 messages of orders wait for their delivery time")
    until("it to be due", lambda: a.max_offset("orders") == 3)
    a.commit_offset("orders", "billing", 3)
    retries = "%RETRY%billing_orders"
    a.create_topic(retries)
    a.send(retries, "again")
    waits_for(f"the group billing has not consumed 1 messages of {retries}")
    a.commit_offset(retries, "billing", 1)
    assert sets.place("orders", "b") == {"a": ("retired", ""), "b": ("open", "")}
    assert sets.route("orders") == {"a": 0, "b": READ_WRITE}

    a.send("orders", "with a delay level", DELAY="1")
    until("the broker to make it readable", lambda: sets.route("orders") == {"a": READ, "b": READ_WRITE})
    assert "billing has not consumed 1" in sets.tool("topic", "describe", "orders").stdout


@test("placement.a-leaving-set-waits-for-the-backlog-of-a-dropped-topic", speed=Speed.LONG)
def dropped(context):
    sets, a = orders_on_a(context, *USERS, "authorizationEnabled=true", user=ADMIN)
    a.create_user("shop", rules("Allow", "Sub", "Topic:orders", "Topic:other", "Group:billing"))
    a.create_topic("other")

    def deploy(topic):
        consumer = Session(sets.leaders()["a"], login("shop"))
        consumer.must(Request.HEART_BEAT, heartbeat_body("consumer", "billing", [topic]))
        return consumer

    deploy("orders").must(Request.UNREGISTER_CLIENT, clientID="consumer", consumerGroup="billing")
    a.send("orders", "unread")
    a.create_group("witness")
    a.commit_offset("orders", "witness", 2)
    online = deploy("other")
    until("a to leave", lambda: sets.place("orders", "b", wait=3, status=1)["a"][0] == "leaving")
    assert "the group billing has not consumed 1 messages" in sets.place("orders", "b", wait=3, status=1)["a"][1]
    sets.tool("group", "reset-offset", "billing", "--topic", "orders", "--to", "latest", "--yes")
    assert sets.place("orders", "b") == {"a": ("retired", ""), "b": ("open", "")}
    online.must(Request.UNREGISTER_CLIENT, clientID="consumer", consumerGroup="billing")


@test("placement.a-retired-set-stays-closed-and-can-join-again", speed=Speed.LONG)
def retired(context):
    sets, a = orders_on_a(context, *USERS, "authorizationEnabled=true", user=ADMIN)
    a.create_user("shop", rules("Allow", "All", "Topic:orders"))
    sets.place("orders", "b")
    a.create_topic("orders", queues=2)  # mqadmin updateTopic -c
    sets.tool("topic", "update", "orders", "--permission", "rw")
    assert sets.route("orders") == {"a": 0, "b": READ_WRITE}
    assert Session(sets.leaders()["a"], login("shop")).find_by_key("orders", "first", 9) == [b"first"]
    sets.tool("quota", "set", "--topic", "orders", "--send-rate", 100, "--total")
    assert sets["b"].fetch(Request.GANTRY_GET_QUOTAS)["quotas"][0]["limits"] == {"sendRate": 100}

    assert a.try_pop("orders", "billing", pollTime=0).code != Response.NO_PERMISSION, "a consumer with an old route gets no error"
    assert a.try_pull("orders", "stranger").code == Response.NO_PERMISSION
    assert re.search(r"orders +NORMAL +RW +2 +2 +a \(retired\), b", sets.tool("topic", "list").stdout)

    b = sets["b"]
    a.forbid_reading("orders", "billing")  # as if it had been lifted on b only
    b.create_group("later")
    b.commit_offset("orders", "later", 0)
    until("the offset to be in the log", lambda: "orders@later" in b.logged_offsets())
    sets.tool("topic", "update", "orders", "--broker", "b", "--type", "MIXED")
    assert sets.place("orders", "a,b") == {"a": ("open", ""), "b": ("open", "")}
    assert b"MIXED" in a.must(Request.GET_TOPIC_CONFIG, topic="orders").body
    a.send("orders", "second")
    assert a.committed_offset("orders", "later") == 1, "the group gets the new message, and none from before its time"
    assert a.try_pull("orders", "billing").code == Response.SUCCESS


@test("placement.fixed-topics-move-only-when-confirmed")
def fixed(context):
    sets, a = orders_on_a(context)
    shapes = {"fifo": ("--type", "FIFO"), "lite": ("--type", "LITE"), "marked": ("--order",), "single": ("--queues", 1),
              "dedup": ("--attribute", "dedup=true"), "locked": (), "grouped": ()}
    for topic, words in shapes.items():
        sets.tool("topic", "create", topic, "--broker", "a", *words)
    a.lock_queue("locked", "billing", broker="a", queue=3)
    a.create_group("in-order", consumeMessageOrderly=True)
    a.commit_offset("grouped", "in-order", 0)
    for topic in shapes:
        assert "--accept-reordering" in sets.tool("topic", "place", topic, "--brokers", "a,b", status=1).stderr, topic
        assert sets.route(topic) == {"a": READ_WRITE}
    assert "Choose among a, b" in sets.tool("topic", "place", "orders", "--brokers", "a,c", status=3).stderr
    sets.tool("topic", "place", "orders", "--brokers", " , ", status=2)
    sets.tool("topic", "place", "unknown", "--brokers", "a", status=3)
    a.create_topic("%RETRY%billing")
    assert "cannot be placed" in sets.tool("topic", "place", "%RETRY%billing", "--brokers", "b", status=1).stderr
    assert sets.route("orders") == {"a": READ_WRITE}
    assert sets.place("fifo", "b", "--accept-reordering") == {"a": ("retired", ""), "b": ("open", "")}


@test("placement.creating-a-topic-on-another-set-keeps-a-stopped-group")
def created(context):
    sets, _ = orders_on_a(context)
    sets.tool("topic", "create", "orders", "--queues", 2)
    b = sets["b"]
    b.send("orders", "while billing is stopped")
    assert b.committed_offset("orders", "billing") == 0


@test("placement.the-manual-s-example")
def manual(context):
    sets = Sets(context, ("broker-a", "broker-b", "broker-c"))
    for name in ("broker-a", "broker-b"):
        sets.tool("topic", "create", "orders", "--broker", name)
    b = sets["broker-b"]
    b.create_group("billing")
    b.commit_offset("orders", "billing", 0)
    b.send("orders", "unconsumed")
    command = example("docs/operations/placement.md", "gantry topic place orders").strip()
    terminal = Terminal(context, NAMESRV_ADDR=sets.names.address)
    terminal.start(f"{command} --settle 1", "broker-b is leaving")
    shown = example("docs/operations/placement.md", "WAITS FOR")
    assert not missing_lines(shown, sets.tool("topic", "describe", "orders").stdout)


@test("placement.a-reset-replays-the-messages-of-a-retired-set", speed=Speed.LONG)
def replayed(context):
    sets, a = orders_on_a(context)
    sets.place("orders", "b")
    sets.tool("group", "reset-offset", "billing", "--topic", "orders", "--to", "earliest", "--yes")
    until("the broker to make it readable", lambda: sets.route("orders") == {"a": READ, "b": READ_WRITE})
    assert a.committed_offset("orders", "billing") == 0


@test("placement.a-set-that-would-expose-or-refuse-messages-does-not-join")
def unfit(context):
    secured = (*USERS, "authorizationEnabled=true")
    sets, a = orders_on_a(context, *secured, user=ADMIN)

    def refusal(name):
        said = sets.tool("topic", "place", "orders", "--brokers", name, status=1).stderr
        assert sets.route("orders") == {"a": READ_WRITE}
        return said

    b = sets["b"]
    b.create_user("eve", rules("Allow", "All", "Topic:*"))
    assert "the user eve exists only here" in refusal("b")
    a.create_user("eve", rules("Allow", "All", "Topic:*") + rules("Deny", "All", "Topic:orders"))
    assert "the user eve has other rules" in refusal("b")
    sets.settings = ()
    sets.add("open")
    assert "set authenticationEnabled=true, authorizationEnabled=true" in refusal("open")
    sets.settings = (*secured, "brokerPermission=4", "maxMessageSize=4096")
    sets.add("small")
    until("its first user", lambda: sets["small"].call(Request.AUTH_LIST_USER).code == Response.SUCCESS)
    assert "set brokerPermission=6, maxMessageSize=4194304" in refusal("small")


@test("placement.a-user-is-changed-although-a-new-set-lacks-it")
def user_on_some_sets(context):
    sets = Sets(context, "ac", *USERS, "authorizationEnabled=true", user=ADMIN)
    sets.tool("user", "create", "eve")
    sets.tool("acl", "allow", "eve", "pub", "Topic:*")
    sets.tool("topic", "create", "orders")
    sets.add("b")
    until("its first user", lambda: sets["b"].call(Request.AUTH_LIST_USER).code == Response.SUCCESS)
    assert "does not exist on b" in sets.tool("acl", "deny", "eve", "sub", "Topic:secret").stderr
    password = sets.tool("user", "password", "eve").stdout.strip()
    for name in "ac":
        assert b"Topic:secret" in sets[name].must(Request.AUTH_LIST_ACL).body
        Session(sets.groups[name].leader().address, ("eve", password)).send("orders", "with the new password")
    assert "there is no user" in sets.tool("user", "disable", "nobody", status=1).stderr

    sets["a"].must(Request.AUTH_CREATE_USER, {"password": "ops-password", "userType": "Super"}, username="ops")
    sets["c"].must(Request.AUTH_CREATE_USER, {"password": "ops-password", "userType": "Super"}, username="ops")
    sets.user = ("ops", "ops-password")
    partly = sets.tool("user", "password", "eve", status=1)
    assert "made on a, c, but not on b" in partly.stderr
    Session(sets.groups["c"].leader().address, ("eve", partly.stdout.strip())).send("orders", "with the password shown")
    sets.user = ADMIN
    sets.tool("user", "delete", "eve", "--yes")
    assert "eve" not in sets.tool("user", "list").stdout


@test("placement.the-last-writable-set-stays-open", speed=Speed.LONG)
def last_writable(context):
    sets = Sets(context, "abc")
    sets.tool("topic", "create", "orders", "--broker", "a", "--permission", "r")
    sets.tool("topic", "create", "orders", "--broker", "b")
    assert "the same permission" in sets.place("orders", "a", wait=0, status=1)["b"][1]
    sets.place("orders", "c")
    assert sets.route("orders") == {"a": 0, "b": 0, "c": READ_WRITE}


@test("placement.a-topic-whose-sets-the-name-server-dictates-is-refused")
def dictated(context):
    sets = Sets(context, "ab", namesrv=("orderMessageEnable=true",))
    sets.tool("topic", "create", "orders", "--broker", "a")
    with Session(sets.names.address) as names:
        names.must(Request.PUT_KV_CONFIG, namespace="ORDER_TOPIC_CONFIG", key="orders", value="a:8")
    said = sets.tool("topic", "place", "orders", "--brokers", "b", status=1).stderr
    sets.tool(*re.search("gantry (kv delete .*)", said)[1].split())
    assert sets.place("orders", "b", wait=0, status=1)["b"][0] == "joining"

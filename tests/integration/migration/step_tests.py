# SPDX-License-Identifier: Apache-2.0
"""What `gantry migrate` reports, copies and refuses, and the takeover of a 4.9 store."""

import os
import subprocess
import time

from driver.target import ADMIN, SECURED, USERS
from harness.broker import create_topic, read_queue, send_ext
from harness.codes import Request
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.tool import command, gantry
from harness.transactions import COMMIT, Producer
from harness.wait import until
from migration.cluster import BILLING, OldCluster, commit, permissions, send
from wire import remoting

NO_CHECKS = "transactionTimeOut=3600000"
ONE_OF_EACH = {"lag": 3, "retries": 1, "dead-letters": 1, "delayed": 1, "transactions": 1}


def wait_for_holdings(old, wanted):
    deadline = time.monotonic() + 60
    while (found := {one["kind"]: one["count"] for one in old.status("--ignore=writable")["brokers"]["old-a"]}) != wanted:
        assert time.monotonic() < deadline, found


def signed_by(user, password):
    return {"env": {**os.environ, "GANTRY_USER": user, "GANTRY_PASSWORD": password}}


@test("migrate.says-what-an-old-broker-holds", speed=Speed.HEAVY)
def holdings(context):
    old = OldCluster(context, "apache", NO_CHECKS, "enablePropertyFilter=true")
    old.store_one_of_each()
    with old.connect() as client:
        for topic in ("popped", "unread"):
            create_topic(client, topic, 1)
            send(client, topic)
        send(client, "later", "TIMER_DELAY_SEC\x013600\2")
        pop = BILLING | {"topic": "popped", "maxMsgNums": "1", "invisibleTime": "3600000", "pollTime": "9000", "initMode": "0"}
        assert client.call(Request.POP_MESSAGE, pop | {"bornTime": str(int(1000 * time.time()))}).code == 0
        banned = {"group": "billing", "topic": "unread"}
        assert client.call(Request.UPDATE_AND_GET_GROUP_FORBIDDEN, banned | {"readable": "false"}).code == 0
    held = ONE_OF_EACH | {"unread": 1, "timers": 1, "unacknowledged": 1, "pop-records": 1}
    wait_for_holdings(old, held)
    advised = {one["kind"] for one in old.status()["brokers"]["old-a"] if one["remedy"]}
    assert advised == {"writable", "lag", "retries", "dead-letters", "unread"}, advised

    assert "no Gantry broker" in old.tool("migrate", "switch", status=1).stderr
    new = old.add_gantry("new-a")
    assert "enablePropertyFilter=true" in old.tool("migrate", "switch", status=1).stderr
    old.tool("migrate", "switch", "--ignore=enablePropertyFilter", "--settle=1")
    with new.connect() as client:
        assert client.call(Request.QUERY_CONSUMER_OFFSET, BILLING | {"setZeroIfNotFound": "false"}).ext["offset"] == "0"
        assert b'"readable":false' in client.call(Request.UPDATE_AND_GET_GROUP_FORBIDDEN, banned).body
    for kind in held:
        others = (f"--ignore=kind:{other}" for other in held if other != kind)
        assert f"not drained: {kind}" in old.tool("migrate", "finish", *others, status=1).stderr
    old.tool("migrate", "finish", "--settle=1", *(f"--ignore=kind:{kind}" for kind in held))

    old.tool("topic", "create", "newer", "--broker", "new-a")
    old.tool("migrate", "back", "--settle=1")
    for topic in ("orders", "newer"):
        until("the way back", lambda topic=topic: "old-a" in old.tool("--json", "produce", topic, "back", status=None).stdout)
    assert "order 4" in old.tool("consume", "orders", "--from=earliest").stdout


@test("migrate.changes-between-the-steps", speed=Speed.HEAVY)
def changes(context):
    old = OldCluster(context, "apache")
    new = old.add_gantry("new-a")
    with old.connect() as client, new.connect() as of_new:
        create_topic(client, "orders", 1)
        send(client, "orders")
        old.tool("migrate", "copy")
        create_topic(client, "orders", 8)
        assert old.status()["next"] == "gantry migrate switch"
        # A producer with an old route keeps sending, so the ordered topic stays paused.
        switch = command(old.namesrv, "migrate", "switch", "--keep-order", "--ordered=orders", "--ignore=unread")
        with subprocess.Popen([*switch, "--settle=8s", "--wait=0"], stderr=subprocess.PIPE, text=True) as running:
            while running.poll() is None:
                send(client, "orders")
            assert "a producer still sends to the old queues of orders" in running.stderr.read()
        assert old.status()["next"] == "gantry migrate switch --keep-order"
        assert b'"writeQueueNums":8' in of_new.call(Request.GET_TOPIC_CONFIG, {"topic": "orders"}).body
    new.stop()
    old.add_gantry("new-b")
    assert "writable nowhere" in old.tool("migrate", "switch").stderr
    assert "writable-nowhere" in old.tool("migrate", "finish", "--ignore=unread", status=1).stderr
    old.stop("old-a")
    until("the refusal", lambda: "no broker to drain" in old.tool("migrate", "finish", status=None).stderr)
    assert old.status()["next"].startswith("start broker old-a")
    for step in ("copy", "switch"):
        assert "no broker to drain" in old.tool("migrate", step, status=1).stderr
    # The ordered topic still waits on new-a for the messages of the old broker, which is down.
    new.start()
    until("the paused topic", lambda: permissions(old, "orders").get("new-a") == 1)
    assert "with --allow-reordering" in old.tool("migrate", "switch", "--keep-order", "--settle=1", status=1).stderr
    assert permissions(old, "orders")["new-a"] == 1
    old.tool("migrate", "switch", "--allow-reordering")
    until("the released topic", lambda: permissions(old, "orders")["new-a"] == 6)


@test("migrate.a-broker-that-is-down-is-not-drained", speed=Speed.HEAVY)
def broker_down(context):
    old = OldCluster(context, "apache", brokers=("old-a", "old-b"))
    new = [old.add_gantry(name) for name in ("new-a", "new-b")]
    for name, consumed in (("old-a", 1), ("old-b", 0)):
        with old.connect(name) as client:
            create_topic(client, "orders", 1)
            send(client, "orders")
            commit(client, "billing", "orders", consumed)
    keep_order = ("--keep-order", "--ordered=orders", "--settle=1")
    old.tool("migrate", "copy")
    old.stop("old-b")
    until("the advice", lambda: old.status()["next"].startswith("start broker old-b"))
    assert "start broker old-b" in old.tool("migrate", "switch", *keep_order, status=1).stderr
    assert permissions(old, "orders") == {"old-a": 6, "new-a": 0, "new-b": 0}
    assert "start broker old-b" in old.tool("migrate", "switch", "--allow-reordering", "--settle=1").stderr
    assert not old.status()["drained"]
    assert "start broker old-b" in old.tool("migrate", "finish", "--settle=1", status=1).stderr

    old.tool("kv", "delete", "GANTRY_MIGRATION", "old-b")
    old.tool("migrate", "finish", "--settle=1")
    new[1].stop()
    until("the advice", lambda: old.status("--back")["next"].startswith("start broker new-b"))
    assert "start broker new-b" in old.tool("migrate", "back", *keep_order, status=1).stderr
    old.tool("kv", "get", "GANTRY_MIGRATION", "old-a", status=3)  # retired, so it may be stopped
    old.tool("migrate", "back", "--allow-reordering", "--settle=1")
    old.stop("old-a")
    until("the advice", lambda: old.status()["next"].startswith("start broker old-a"))


@test("migrate.a-lost-record-is-not-an-empty-one", speed=Speed.HEAVY)
def lost_record(context):
    old = OldCluster(context, "apache", "registerNameServerPeriod=10000", brokers=("old-a", "old-b"))
    old.add_gantry("new-a")
    for name, consumed in (("old-a", 1), ("old-b", 0)):
        with old.connect(name) as client:
            create_topic(client, "orders", 1)
            send(client, "orders")
            commit(client, "billing", "orders", consumed)
    assert old.status()["next"] == "gantry migrate copy"
    old.tool("migrate", "copy")
    old.stop("old-b")
    until("the advice", lambda: old.status()["next"].startswith("start broker old-b"))
    added = NameServer(context)
    gantry(f"{old.namesrv};{added.address}", "migrate", "copy")
    assert gantry(added.address, "kv", "get", "GANTRY_MIGRATION", "old-b").stdout == "RocketMQ in DefaultCluster\n"

    # The only NameServer is replaced by one with an empty table.
    old.stop("namesrv")
    NameServer(context, settings=[f"listenPort={old.port}"])
    for name in ("old-a", "new-a"):
        old.wait_for_registration(name)
    lost = "have no record of this migration's brokers"
    assert lost in old.status()["next"]
    assert lost in old.tool("migrate", "switch", "--keep-order", "--ordered=orders", "--settle=1", status=1).stderr
    assert permissions(old, "orders") == {"old-a": 6, "new-a": 0}
    assert lost in old.tool("migrate", "switch", "--allow-reordering", "--settle=1").stderr
    assert not old.status()["drained"]
    assert lost in old.tool("migrate", "finish", "--settle=1", status=1).stderr
    old.tool("migrate", "copy")
    old.tool("migrate", "finish", "--settle=1")


def check_rights_of_billing(broker):
    with remoting.Connection(broker.address, 20, ("billing", "billing-password")) as client:
        send(client, "orders")
        assert client.call(Request.SEND_MESSAGE_V2, send_ext("secrets", 0), b"x").code != 0


@test("migrate.users-of-5.5", speed=Speed.HEAVY)
def users(context):
    old, admin = OldCluster(context, "apache", *USERS, *SECURED, user=ADMIN), signed_by(*ADMIN)
    for topic in ("orders", "secrets"):
        old.tool("topic", "create", topic, **admin)
    with old.connect(user=ADMIN) as client:
        user = b'{"username":"billing","password":"billing-password","userType":"Normal"}'
        assert client.call(Request.AUTH_CREATE_USER, {"username": "billing"}, user).code == 0
    old.tool("acl", "allow", "billing", "pub,sub", "Topic:orders*", **admin)
    new = old.add_gantry("new-a")
    assert "authorizationEnabled=true" in old.tool("migrate", "copy", status=1, **admin).stderr
    new.stop()
    new.settings += SECURED
    new.start()
    old.wait_for_registration("new-a")
    old.tool("migrate", "copy", **admin)
    old.tool("migrate", "switch", "--settle=1", **admin)
    check_rights_of_billing(new)
    old.tool("migrate", "back", "--settle=1", **admin)
    with old.connect(user=ADMIN) as client:
        disabled = b'{"username":"billing","userStatus":"disable"}'
        assert client.call(Request.AUTH_UPDATE_USER, {"username": "billing"}, disabled).code == 0
        assert "billing has another" in old.tool("migrate", "switch", status=1, **admin).stderr
        assert client.call(Request.AUTH_DELETE_USER, {"username": "billing"}).code == 0
    assert "billing exists only there" in old.tool("migrate", "switch", status=1, **admin).stderr
    assert "billing is missing" in old.tool("migrate", "back", status=1, **admin).stderr
    assert "copied user billing" in old.tool("migrate", "back", "--copy-users", **admin).stderr


@test("migrate.users-of-4.9", speed=Speed.HEAVY)
def plain_acl(context):
    file = context.work / "old-a/conf/plain_acl.yml"
    file.parent.mkdir(parents=True)
    file.write_text(
        f"accounts:\n- {{accessKey: {ADMIN[0]}, secretKey: {ADMIN[1]}, admin: true}}\n"
        "- {accessKey: billing, secretKey: billing-password, topicPerms: [orders=PUB]}\n"
    )
    old, admin = OldCluster(context, "apache-4.9", "aclEnable=true", user=ADMIN), signed_by(*ADMIN)
    with old.connect(user=ADMIN) as client:
        for topic in ("orders", "secrets"):
            create_topic(client, topic)
    new = old.add_gantry("new-a", *SECURED)
    assert "--acl-file" in old.tool("migrate", "copy", status=1, **admin).stderr
    old.tool("migrate", "switch", "--settle=1", "--acl-file", file, **admin)
    check_rights_of_billing(new)


@test("migrate.the-store-of-a-4.9-master-opens", speed=Speed.HEAVY)
def store_of_release_4(context):
    old = OldCluster(context, "apache-4.9", NO_CHECKS)
    old.store_one_of_each()
    wait_for_holdings(old, ONE_OF_EACH)
    old.stop("old-a")
    old.tool("store", "check", context.work / "old-a/store")
    sooner = ("messageDelayLevel=1s 1s 1s 1s 1s", "transactionTimeOut=1", "transactionCheckInterval=1000")
    broker = context.broker("mappedFileSizeCommitLog=16777216", *sooner, store="old-a/store")
    broker.start()
    with Producer(broker.address) as producer:
        assert producer.end(producer.asked()[0], COMMIT, from_check=True).code == 0
    assert read_queue(broker, "orders", 0) == {number: b"order %d" % number for number in range(5)}
    for topic, body in {
        "%RETRY%billing": b"order 0",
        "%DLQ%billing": b"order 0",
        "later": b"message",
        "payments": b"open",
    }.items():
        until(topic, lambda topic=topic, body=body: read_queue(broker, topic, 0) == {0: body})
    with broker.connect() as client:
        assert client.call(Request.QUERY_CONSUMER_OFFSET, BILLING).ext["offset"] == "2"
        query = {"topic": "orders", "key": "key3", "maxNum": "1", "beginTimestamp": "0", "endTimestamp": str(2**62)}
        assert b"order 3" in client.call(Request.QUERY_MESSAGE, query).body

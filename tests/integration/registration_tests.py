# SPDX-License-Identifier: Apache-2.0
"""Routes follow what a broker has, even if it has more topics than fit into one frame."""
import contextlib
import http.client
import json
import signal
import socket
import struct
import subprocess
import time

from driver import install
from driver import target as interop_target
from harness.broker import create_topic, free_port
from harness.group import Group
from harness.limited import Innocent, ask_for_route, assert_within_memory, little, produce_and_consume
from harness.namesrv import NameServer
from harness.runner import test
from harness.wait import until
from table_limit_tests import answers_to, encoded
from wire import remoting

TOPICS = 48_000  # 19 MB as JSON
FIRST, LAST = 0, TOPICS - 1


def name(number):
    return f"T{number:0120}"


def create_all(connection):
    for first in range(0, TOPICS, 500):
        topics = [{"topicName": name(i), "readQueueNums": 1, "writeQueueNums": 1} for i in range(first, first + 500)]
        [answer] = answers_to(connection, [encoded(18, body={"topicConfigList": topics})])
        assert answer.code == 0, answer


def queues_in_route(namesrv, topic):
    """(number of queues, permission), or None if there is no route."""
    with remoting.Connection(namesrv, 60) as c:
        answer = c.call(105, {"topic": topic})
    if answer.code != 0:
        return None
    [queues] = remoting.lenient_json(answer.body)["queueDatas"]
    return queues["writeQueueNums"], queues["perm"]


def routes_follow(broker, namesrv):
    def await_route(number, expected):
        until(f"{expected} in the route of topic {number}", lambda: queues_in_route(namesrv, name(number)) == expected)

    with broker.connect(60) as c:
        for number in (FIRST, LAST):
            await_route(number, (1, 6))
        for number in (TOPICS // 2, TOPICS):
            create_topic(c, name(number), 2)
            await_route(number, (2, 6))
        for permission in (4, 6):
            assert c.call(25, {}, f"brokerPermission={permission}\n".encode()).code == 0
            for number in (FIRST, LAST):
                await_route(number, (1, permission))


@test("limits.many-topics-keep-their-routes")
def own_nameserver(context):
    """The NameServer deletes what a registration does not name, so a part must not count as a whole."""
    names = NameServer(context, inside=little(context), settings=["deleteTopicWithBrokerRegistration=true"])
    broker = context.broker(f"namesrvAddr={names.address}", inside=little(context))
    broker.start()
    messages = produce_and_consume(broker)
    until("the first route", lambda: names.master("Innocent"))
    with Innocent(messages), Innocent(ask_for_route(names, "Innocent")), broker.connect(60) as c:
        create_all(c)
        routes_follow(broker, names.address)
        assert c.call(215, {"topic": name(7)}).code == 0
        until("the route of a deleted topic to go", lambda: not names.master(name(7)))
        assert all(names.master(name(number)) for number in range(8, TOPICS, 499))
        whole = c.call(21)
        assert whole.code == 1 and "request pages" in whole.remark, whole
    assert_within_memory(names)
    names.kill()
    names.start()
    until("a new NameServer to know the last topic", lambda: names.master(name(LAST)))
    assert_within_memory(broker)


@test("topics.many-at-a-nameserver-of-apache")
def apache_nameserver(context):
    """It does not know Gantry's code for parts. Its mqadmin lists the topics page by page."""
    broker = context.broker()
    broker.start()
    port = free_port()
    address = f"127.0.0.1:{port}"
    command = interop_target.java_command(install.jars("apache"), context.work, interop_target.NAMESRV_MAIN,
                                          [f"listenPort={port}"], *interop_target.Apache.namesrv_jvm)
    apache = interop_target.Process(command, context.work / "namesrv.out", cwd=context.work)
    try:
        with broker.connect(60) as c:
            create_all(c)
            assert c.call(25, {}, f"namesrvAddr={address}\n".encode()).code == 0
        until("the registration", lambda: "registered at" in broker.log_text())
        routes_follow(broker, address)
        done = subprocess.run([command[0], "-cp", install.jars("java5"), f"-Drocketmq.home.dir={context.work}", f"-Duser.home={context.work}",
                               "org.apache.rocketmq.tools.command.MQAdminStartup", "exportMetadata", "-n", address,
                               "-b", broker.address, "-t", "-f", context.work / "export"], capture_output=True, text=True, timeout=300)
    finally:
        apache.stop(signal.SIGKILL)
    assert (context.work / "export" / "topic.json").exists(), done
    listed = json.loads((context.work / "export" / "topic.json").read_text())["topicConfigTable"]
    assert not {name(number) for number in range(TOPICS + 1)} - set(listed)


@test("topics.the-permission-of-a-broker-reaches-the-routes")
def permission(context):
    names = NameServer(context)
    group = Group(context, f"namesrvAddr={names.address}")
    group.start()
    leader = group.leader()
    leader.create_topic("T", 1)

    def await_permission(expected):
        until(f"permission {expected} in the route", lambda: queues_in_route(names.address, "T") == (1, expected))

    await_permission(6)
    successor, other = group.followers(leader)
    for member in (successor, other, leader):
        assert member.request("PUT", "/v1/maintenance")[0] == 200
    await_permission(4)
    assert successor.request("DELETE", "/v1/maintenance")[0] == 200
    await_permission(6)
    with group.leader().connect() as c:
        assert c.call(25, {}, b"brokerPermission=4\n").code == 0
    await_permission(4)


@test("bad-client.a-nameserver-whose-remark-is-not-utf-8")
def bad_remark(context):
    with socket.create_server(("127.0.0.1", 0)) as server:
        broker = context.broker(f"namesrvAddr=127.0.0.1:{server.getsockname()[1]}")
        broker.start()
        server.settimeout(30)
        with server.accept()[0] as connection, connection.makefile("rb") as stream:
            size, header_size = struct.unpack(">ii", stream.read(8))
            opaque = json.loads(stream.read(size - 4)[:header_size])["opaque"]
            remark = b"not today \xff"
            header = struct.pack(">hbhiii", 1, 0, 493, opaque, 1, len(remark)) + remark + bytes(4)
            connection.sendall(struct.pack(">ii", 4 + len(header), 1 << 24 | len(header)) + header)
            until("the remark to be shown", lambda: "not today" in str(broker.request("GET", "/v1/node")[1]))


@test("registration.a-new-nameserver-is-ready-once-it-has-routes")
def first_broker(context):
    names = NameServer(context, settings=("waitForFirstBrokerMillis=1h",))

    def is_ready():
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", names.http_port, timeout=20)) as connection:
            connection.request("GET", "/readyz")
            return connection.getresponse().status == 200

    assert not is_ready()
    broker = context.broker(f"namesrvAddr={names.address}")
    broker.start()
    until("readiness", is_ready)
    broker.stop()
    until("the route to go", lambda: not names.master("TBW102"))
    assert is_ready()


@test("registration.a-created-topic-has-its-route-at-once")
def route_at_once(context):
    """Unless the NameServer takes more than a second."""
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}")
    broker.start()
    with broker.connect() as client:
        others = [{"topicName": f"other{number}", "readQueueNums": 1, "writeQueueNums": 1, "perm": 6} for number in range(900)]
        assert client.call(18, {}, json.dumps({"topicConfigList": others}).encode()).code == 0
        until("the first routes", lambda: names.master("other899"))
        for number in range(50):
            began = time.monotonic()
            create_topic(client, f"new{number}")
            assert time.monotonic() - began >= 1 or names.master(f"new{number}"), number

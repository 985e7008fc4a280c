# SPDX-License-Identifier: Apache-2.0
"""An acknowledgement means that the message is on disk and will reach the consumers that it names."""

import json
import os
import struct
import subprocess

from doctor_tests import started
from harness.broker import BINARIES, send_ext
from harness.runner import test
from harness.session import Session
from harness.shim import shimmed
from harness.tool import gantry
from harness.transactions import NO_CHECKS
from harness.wait import until
from wire import remoting


def check_configuration(context, text, *arguments, **variables):
    path = context.work / "broker.conf"
    path.write_text(text)
    command = [BINARIES / "gantry-broker", "-c", path, "-p", *arguments]
    return subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, timeout=60, check=False)


def batch_of(body):
    return struct.pack(">5i", 22 + len(body), 0, 0, 0, len(body)) + body + bytes(2)


@test("acknowledged.by-default-only-after-the-sync")
def hanging_sync(context):
    hang = context.work / "hang"
    broker = context.broker("syncFlushTimeout=300", NO_CHECKS, inside=shimmed(context, SHIM_HANG_SYNC=hang))
    command = broker.command()
    at = command.index("flushDiskType=ASYNC_FLUSH")
    broker.command = lambda: command[: at - 1] + command[at + 1 :]
    broker.start()
    broker.create_topic("T")
    half = send_ext("T", 0, remoting.properties_text({"TRAN_MSG": "true", "PGROUP": "it_producer"})) | {"f": "4"}
    reply = remoting.properties_text({"MSG_TYPE": "reply", "PUSH_REPLY_TIME": "1"})
    with broker.connect() as connection:
        until("the feature level", lambda: connection.call(310, half, b"x").code == 0)
        hang.touch()
        for kind, code, fields, body in (
            ("single", 310, send_ext("T", 0), b"x"),
            ("batch", 320, send_ext("T", 0) | {"m": "true"}, batch_of(b"x")),
            ("delayed", 310, send_ext("T", 0, "DELAY\x011\x02"), b"x"),
            ("half", 310, half, b"x"),
            ("reply", 325, send_ext("T", 0, reply), b"x"),
        ):
            response = connection.call(code, fields, body)
            assert response.code == 14 and "GTY-210" in response.remark, (kind, response)
        hang.unlink()
        until("the disk to work again", lambda: connection.call(310, send_ext("T", 0), b"x").code == 0)


@test("acknowledged.not-if-the-named-queues-would-miss-it")
def further_queues(context):
    broker = context.broker("enableLmq=true")
    broker.start()
    session = Session(broker.address, None)
    session.create_topic("plain")
    session.create_topic("chats", "+message.type=LITE")
    for topic, properties, cause in (
        ("plain", {"INNER_MULTI_DISPATCH": "%LMQ%door"}, "enableMultiDispatch=true"),
        ("plain", {"INNER_MULTI_DISPATCH": "%LMQ%door", "DELAY": "1"}, "enableMultiDispatch=true"),
        ("plain", {"__LITE_TOPIC": "chat"}, "type LITE"),
        ("absent", {"__LITE_TOPIC": "chat"}, "type LITE"),
        ("chats", {"__LITE_TOPIC": "chat", "INNER_MULTI_DISPATCH": "%LMQ%door"}, "both"),
    ):
        response = session.call(310, b"x", **send_ext(topic, 0, remoting.properties_text(properties)))
        assert response.code in (13, 16) and cause in response.remark, (properties, response)
    assert session.bodies("plain") + session.bodies("chats") == []
    assert b"absent" not in session.must(21).body

    session.send("chats", "hello", __LITE_TOPIC="chat")
    consumed = remoting.properties_text(session.read("chats")[0]["properties"])
    session.must(310, b"sent on", **send_ext("plain", 0, consumed))


@test("configuration.durability-is-followed-or-stops-the-start")
def configuration(context):
    assert "flushDiskType=SYNC_FLUSH" in check_configuration(context, "").stdout.splitlines()
    assert "fileReservedTime=720" in check_configuration(context, "fileReservedTime=720 # 30 days\n").stdout.splitlines()
    for text, arguments, variables, named in (
        ("fileReserveTime=720", (), {}, "fileReservedTime"),
        ("minInSyncReplicas=2", (), {}, "raftInitialMembers"),
        ("", ("fileReservedTime=720",), {}, "--set"),
        ("", (), {"JAVA_OPT_EXT": "-Xmx1g -DfileReservedTime=720"}, "JAVA_OPT_EXT"),
        ("flushDiskType=ASYNC_FLUSH", (), {"FLUSH_DISK_TYPE": "SYNC_FLUSH"}, "FLUSH_DISK_TYPE"),
    ):
        done = check_configuration(context, text, *arguments, **variables)
        assert done.returncode != 0 and named in done.stderr, done

    broker = context.broker()
    broker.start()
    with broker.connect() as connection:
        for change in (b"fileReserveTime=720", b"inSyncReplicas=2", b"flushDiskType=SYNC"):
            assert connection.call(25, {}, change).code != 0, change


@test("configuration.a-proxy-file-with-its-cache-settings")
def proxy_caches(context):
    proxy = context.work / "rmq-proxy.json"
    proxy.write_text(json.dumps({"aclCacheExpiredSeconds": 300, "aclCacheRefreshSeconds": 20, "aclCacheMaxNum": 20000}))
    done = check_configuration(context, "", "-pc", proxy)
    assert done.returncode == 0 and "aclCacheMaxNum" in done.stderr, done


@test("bench.names-the-flush-mode")
def bench(context):
    names, _ = started(context, 1, "flushDiskType=SYNC_FLUSH")
    gantry(names.address, "topic", "create", "T")
    assert "SYNC_FLUSH" in gantry(names.address, "bench", "produce", "T", "--count", 10).stdout
    report = json.loads(gantry(names.address, "--json", "bench", "pop", "T", "--count", 1).stdout)
    assert report["flushDiskType"] == "SYNC_FLUSH", report

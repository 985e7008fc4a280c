# SPDX-License-Identifier: Apache-2.0
"""What a broker refuses to start with, and what it says."""
import contextlib
import socket
import subprocess

from access_tests import ADMIN, FIRST_USER, call
from harness.broker import BINARIES, StartError, send_ext
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import test
from wire import remoting


def refused(broker, *words):
    try:
        broker.start()
    except StartError as error:
        for word in words:
            assert word in error.output, f"'{word}' is missing in: {error.output[-600:]}"
        return
    raise AssertionError("the broker started")


@test("refuse.second-process-on-the-store")
def second(context):
    context.broker().start()
    refused(context.broker(), "in use by another process", "storePathRootDir")


@test("refuse.port-in-use")
def port(context):
    broker = context.broker()
    with socket.socket() as s:
        s.bind(("127.0.0.1", broker.port))
        s.listen()
        refused(broker, str(broker.port))


@test("refuse.a-set-that-cannot-be-formed")
def no_set(context):
    members = [context.broker(store=f"store{n}") for n in range(3)]
    addresses = [m.raft_address for m in members]
    members[0].settings.append("raftInitialMembers=" + ";".join(addresses[:2]))
    refused(members[0], "raftInitialMembers: 2 addresses", "give 1 or 3")
    members[1].settings.append("raftInitialMembers=" + ";".join(addresses))
    with socket.socket() as s:
        s.bind(("127.0.0.1", members[1].raft_port))
        s.listen()
        refused(members[1], str(members[1].raft_port), "in use")


@test("refuse.bad-configuration")
def configuration(context):
    refused(context.broker("flushDiskTyp=SYNC_FLUSH"), "flushDiskTyp", "flushDiskType")
    refused(context.broker("flushDiskType=SOMETIMES"), "flushDiskType", "SYNC_FLUSH")
    refused(context.broker("listenPort=123456"), "listenPort")
    path = context.work / "broker.yaml"
    path.write_text("brokerName: a\nbrokerClusterNam: c\n")
    done = subprocess.run([str(BINARIES / "gantry-broker"), "-c", str(path)], capture_output=True, text=True, timeout=30)
    assert done.returncode != 0 and "broker.yaml:2" in done.stderr and "brokerClusterName" in done.stderr, done.stderr


NOT_ON_THIS_MACHINE = ("httpAddress=nowhere.invalid", "bindAddress=192.0.2.1", "tlsServerCertPath=/nowhere")


@test("refuse.changes-that-the-next-start-would-not-survive")
def changes(context):
    broker, path = context.broker_with_file("fileReservedTime=48\n")
    path.chmod(0o600)
    broker.start()
    broker.create_topic("Kept")
    with broker.connect() as c:
        for bad in (f"storePathRootDir={context.work}/elsewhere", "mappedFileSizeCommitLog=8388608", "bindAddress=nowhere",
                    *NOT_ON_THIS_MACHINE, "httpTokenFile=/nowhere", "raftSecretFile=/nowhere"):
            answer = c.call(25, body=f"fileReservedTime=24\n{bad}\n".encode())
            assert answer.code == 1 and bad.split("=")[0] in answer.remark, (bad, answer)
        assert path.read_text() == "fileReservedTime=48\n"
        assert c.call(25, body=b"fileReservedTime=24\n").code == 0
    assert path.stat().st_mode & 0o777 == 0o600, "the file may hold passwords"
    broker.stop()
    broker.start()
    with broker.connect() as c:
        assert b"fileReservedTime=24\n" in c.call(26).body
        assert b"Kept" in c.call(21).body


@test("refuse.changes-that-a-nameserver-would-not-survive")
def namesrv_changes(context):
    with contextlib.closing(remoting.Connection(NameServer(context).address, 20)) as c:
        for bad in NOT_ON_THIS_MACHINE:
            answer = c.call(318, body=f"{bad}\n".encode())
            assert answer.code == 1 and bad.split("=")[0] in answer.remark, (bad, answer)


@test("refuse.a-port-that-is-taken")
def taken_port(context):
    broker, path = context.broker_with_file("")
    broker.start()
    with broker.connect() as c, contextlib.closing(remoting.Connection(NameServer(context).address, 20)) as names:
        for server, code, key in ((c, 25, "grpcAdminServerEnable=true\ngrpcAdminServerPort"), (names, 318, "externalListenPort")):
            with socket.create_server(("0.0.0.0", 0)) as other:
                port = other.getsockname()[1]
                change = f"{key}={port}\n".encode()
                answer = server.call(code, body=change)
                assert answer.code == 1 and f"{key.split()[-1]}: cannot listen on" in answer.remark, answer
            assert str(port) not in path.read_text()
            assert server.call(code, body=change).code == 0, "now it is free"


@test("refuse.to-rewrite-a-file-with-the-passwords-of-a-nameserver")
def passwords_stay(context):
    path = context.work / "namesrv.conf"
    for more in ("", f"configStorePath={path}\n"):
        text = f"authenticationEnabled=true\n{FIRST_USER}\n{more}"
        path.write_text(text)
        names = NameServer(context, arguments=["-c", str(path)])
        assert call(names.address, ADMIN, 318, {}, b"logLevel=debug\n").code == 0
        assert path.read_text() == text
        names.kill()


@test("refuse.a-lock-without-an-owner")
def lock_without_owner(context):
    broker = context.broker()
    broker.start()
    with broker.connect() as client:
        answer = client.call(41, {}, b'{"consumerGroup":"g","clientId":"","mqSet":[{"topic":"t","brokerName":"b","queueId":0}]}')
        assert answer.code == 1 and "clientId is empty" in answer.remark, answer
    broker.stop()
    broker.start()


@test("refuse.foreign-store")
def foreign(context):
    broker = context.broker()
    (broker.store / "commitlog").mkdir(parents=True)
    (broker.store / "commitlog" / "photo.jpg").write_bytes(b"x")
    refused(broker, "photo.jpg")
    other = context.broker(store="dledger")
    (other.store / "dledger-n0").mkdir(parents=True)
    refused(other, "DLedger")
    for number, name in enumerate(("consumequeue", "consumequeue_rocksdb", "config/metadata")):  # the others: apache_engine_tests.py
        rocks = context.broker(store=f"rocks{number}")
        (rocks.store / name).mkdir(parents=True)
        (rocks.store / name / "CURRENT").touch()
        refused(rocks, name, "RocksDB")
    refused(context.broker(f"storePathCommitLog={context.work}/one,{context.work}/two", store="several"),
            "storePathCommitLog", "expected one directory")
    sized = context.broker(store="sized")
    sized.start()
    sized.stop()
    sized.settings.append("mappedFileSizeCommitLog=8388608")
    refused(sized, "mappedFileSizeCommitLog")


@test("refuse.a-set-whose-log-rocketmq-has-continued")
def continued(context):
    """A broker alone takes over what RocketMQ has written behind its end; a member of a set would differ from the others."""
    group = Group(context)
    group.start()
    leader = group.leader()
    leader.create_topic("T")
    victim = group.followers(leader)[0]
    group.converge()
    victim.stop()
    end = int(leader.metric("gantry_log_commit_position"))
    log = victim.store / "commitlog" / f"{0:020d}"
    with open(log, "r+b") as f:
        data = f.read()
        own_end = len(data.rstrip(b"\0"))
        assert 0 < own_end <= end + 8, (own_end, end)
        f.seek(end)
        f.write(b"\0\0\1\0\xda\xa3\x20\xa7")  # size and magic of a record
    refused(victim, "continued by RocketMQ", "join again")


@test("refuse.oversized-and-illegal-messages")
def messages(context):
    broker = context.broker("maxMessageSize=65536")
    broker.start()
    broker.create_topic("Size")
    with broker.connect() as c:
        assert c.call(310, send_ext("Size", 0), b"x" * 65536).code == 0
        assert c.call(310, send_ext("Size", 0), b"x" * 65537).code == 13
        assert c.call(310, send_ext("Size", 0, "K\x01" + "v" * 40000 + "\x02"), b"x").code == 13
        assert c.call(310, send_ext("T" * 128, 0), b"x").code == 29
        assert c.call(310, send_ext("bad topic!", 0), b"x").code == 29
        assert c.call(310, send_ext("rmq_sys_GANTRY_LOG", 0), b"x").code == 16
        assert c.call(310, send_ext("Size", 9), b"x").code == 29
        assert c.call(310, send_ext("Size", 1), b"still here").code == 0

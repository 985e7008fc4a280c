# SPDX-License-Identifier: Apache-2.0
"""`gantry backup` and `gantry restore`."""
import json
import time

import quiet_queue_tests
import seaweedfs
from harness.broker import Load, check_acked, free_port, read_queue, send_ext
from harness.group import Group, Recorder
from harness.namesrv import NameServer
from harness.runner import Skip, test
from harness.tool import gantry
from harness.wait import until
from snapshot_tests import delete_old_files
from wire import remoting

NOBODY = "127.0.0.1:1"  # for commands that need no NameServer
READER = {"consumerGroup": "it_reader", "topic": "T", "queueId": "0"}


def back_up(broker, place, *words, **options):
    return gantry(NOBODY, "backup", place, "--broker", "broker-a", "--from", broker.address, "--json", *words, **options)


def restore(place, store, **options):
    return gantry(NOBODY, "restore", place, "--broker", "broker-a", "--to", store, **options)


def restored(context, place, *settings, **options):
    """A running set of one."""
    group = Group.of_one(context, *settings)
    group.members[0].store = context.work / "restored"
    restore(place, group.members[0].store, **options)
    group.start()
    return group


def filled(broker, count=2000, tag="m"):
    load = Load(broker, "T", size=5000, tag=tag)
    load.run(count)
    load.drain()
    return load.acked


@test("backup.a-new-set-has-everything")
def everything(context):
    names, place = NameServer(context), context.work / "backup"
    old = Group(context, f"namesrvAddr={names.address}", "flushConsumerOffsetInterval=1")
    old.start()
    leader = old.leader()
    with leader.connect() as client:
        assert client.call(310, send_ext("keyed", 0, "KEYS\1order-1\2"), b"keyed").code == 0
        first = filled(leader)
        read_queue(leader, "T", 0)  # creates the group
        assert client.call(15, {**READER, "commitOffset": "7"}).code == 0
        half = client.call(310, send_ext("half", 0, "TRAN_MSG\1true\2PGROUP\1it_producer\2"), b"half")
        due = time.time() + 10
        assert client.call(310, send_ext("later", 0, f"TIMER_DELIVER_MS\1{int(due * 1000)}\2"), b"later").code == 0
    until("all members in the route", lambda: len(names.members("T")) == 3)
    with Recorder(old, "busy"):
        whole = json.loads(gantry(names.address, "backup", place, "--json").stdout)
        second = filled(leader, 100, "n")
        more = json.loads(gantry(names.address, "backup", place, "--json").stdout)
    assert leader.address not in (whole["from"], more["from"]) and more["copiedBytes"] == more["bytes"] - whole["bytes"], (whole, more)

    new = restored(context, place)
    for number in range(2):
        member = new.add_empty()
        member.store = context.work / f"joined-{number}"
        member.start()
        new.join(member)
    new.converge()
    assert not {new.uuid(member) for member in new.members} & {old.uuid(member) for member in old.members}
    for member in new.members:
        check_acked(member, "T", first)
        check_acked(member, "T", second)
        assert read_queue(member, "busy", 0).items() <= read_queue(leader, "busy", 0).items()
    with new.leader().connect() as client:
        assert client.call(14, READER).ext["offset"] == "7"
        query = {"topic": "keyed", "key": "order-1", "maxNum": "5", "beginTimestamp": "0", "endTimestamp": str(2 ** 62)}
        assert [r["body"] for r in until("the key", lambda: remoting.decode_records(client.call(12, query).body))] == [b"keyed"]
        end = {"producerGroup": "it_producer", "tranStateTableOffset": half.ext["queueOffset"], "commitOrRollback": "8",
               "commitLogOffset": str(int(half.ext["msgId"][-16:], 16)), "msgId": "any"}
        assert client.call(37, end).code == 0
    assert read_queue(new.leader(), "half", 0) == {0: b"half"}
    assert until("the timer", lambda: read_queue(new.leader(), "later", 0)) == {0: b"later"} and time.time() >= due - 0.001

    # The two sets meet, and both go on.
    status, answer = new.ask_leader("PUT", "/v1/members", {"address": leader.raft_address})
    assert status == 409 and "which knows nothing of it" in answer["error"], (status, answer)
    new.leader().kill()
    for group in (old, new):
        check_acked(group.leader(), "T", filled(group.leader(), 10, "last"))


@test("backup.follows-retention")
def retention(context):
    group, broker = quiet_queue_tests.consumed_and_deleted(context)
    place = context.work / "backup"
    back_up(broker, place)
    before = {path.name for path in (place / "broker-a").glob("0*")}
    filled(broker)
    delete_old_files(group, broker)
    until("the files of the backup to go", lambda: group.node(broker)["log"]["begin"] > int(max(before)[:20]))
    foreign = Group.of_one(context, *quiet_queue_tests.SETTINGS)  # whose log begins behind the backup, too
    foreign.members[0].store = context.work / "foreign"
    foreign.start()
    filled(foreign.leader(), 5000)
    delete_old_files(foreign, foreign.leader())
    assert "does not continue" in back_up(foreign.leader(), place, status=1).stderr
    back_up(broker, place)
    assert not before & {path.name for path in (place / "broker-a").iterdir()}
    new = restored(context, place, *quiet_queue_tests.SETTINGS)
    assert read_queue(new.leader(), "T", 0) == read_queue(broker, "T", 0) != {}
    member = new.add_empty()  # it needs the snapshot
    member.start()
    new.join(member)
    quiet_queue_tests.check_readers(new.leader())
    new.converge()


def flip(path, at, to=b"?"):
    with open(path, "r+b") as file:
        file.seek(at)
        file.write(to)


@test("backup.mistakes-and-damage-destroy-nothing")
def mistakes(context):
    broker, other, place = context.broker(), context.broker(store="other"), context.work / "backup"
    broker.start()
    other.start()
    acked = filled(broker, 100)
    back_up(broker, place)
    for _ in range(2):  # while its log is shorter, and when it is longer
        assert "does not continue" in back_up(other, place, status=1).stderr
        filled(other, 300)
    assert "is not empty" in restore(place, other.store, status=1).stderr
    restore(context.work / "nothing", context.work / "new", status=3)

    assert "is a member of broker-a" in gantry(NOBODY, "backup", place, "--broker", "b", "--from", broker.address, status=None).stderr
    min((place / "broker-a").iterdir()).unlink()
    assert "is copied again" in back_up(broker, place).stderr

    with broker.connect() as client:
        assert client.call(310, send_ext("T", 0, "KEYS\1rotten\2"), b"the body stays intact").code == 0
    log = min((broker.store / "commitlog").iterdir())
    flip(log, log.read_bytes().index(b"rotten"))
    assert "the log is corrupt at" in back_up(broker, place, status=1).stderr
    check_acked(restored(context, place).leader(), "T", acked)
    assert "the log is corrupt at" in back_up(broker, place, "--accept-damage").stderr
    assert "corrupt records" in restore(place, context.work / "damaged").stderr
    flip(log, log.read_bytes().index(b"?otten"), b"r")
    assert back_up(broker, place).stderr == restore(place, context.work / "healed").stderr == ""

    piece = min((place / "broker-a").iterdir())
    flip(piece, piece.read_bytes().index(b"xxx"))
    assert f"{piece.name} of the backup is corrupt" in restore(place, context.work / "new", status=1).stderr
    assert not (context.work / "new").exists()


def bucket(context):
    """The variables that lead to a server with S3's API, which checks signatures."""
    if not seaweedfs.program():
        raise Skip("SeaweedFS (weed) is not installed, nor micromamba, which could install it")
    return seaweedfs.start(context.work, context.processes, free_port)


@test("backup.in-a-bucket")
def in_a_bucket(context):
    variables, place = bucket(context), "s3://backups/message queue+1"
    broker = context.broker()
    broker.start()
    assert "SignatureDoesNotMatch" in back_up(broker, place, env={**variables, "AWS_SECRET_ACCESS_KEY": "wrong"}, status=1).stderr
    assert "NoSuchBucket" in back_up(broker, "s3://other", env=variables, status=1).stderr
    loads = []
    for tag in "ab":
        loads.append(filled(broker, tag=tag))
        assert back_up(broker, place, env=variables).stderr == ""
    new = restored(context, place, env=variables).leader()
    for acked in loads:
        check_acked(new, "T", acked)

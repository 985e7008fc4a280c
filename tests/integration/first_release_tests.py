# SPDX-License-Identifier: Apache-2.0
"""Stores that the programs of e48fb80 write, which GANTRY_EARLIER_BIN_DIR names.

Their log does not record the end of a queue whose messages retention has deleted.
"""
import shutil

from harness.broker import BINARIES, read_queue
from harness.group import Group
from harness.rolling import earlier_binaries
from harness.runner import Speed, test
from harness.session import Session
from harness.stores import delete_old_files

SMALL_FILES = ("mappedFileSizeCommitLog=65536", "maxMessageSize=16384")
COUNT = 20


def next_offset(broker, queue):
    """The offset that a new message gets in this queue of `idle`."""
    with Session(broker.address) as client:
        return int(client.send_bytes("idle", b"new", queue=queue)["queueOffset"])


def empty_the_queues(group, offsets):
    """Sends COUNT messages to each of three queues, commits `offsets`, and lets retention delete the messages."""
    broker = group.leader()
    broker.create_topic("idle", 3)
    broker.create_topic("filler", 1)
    with Session(broker.address) as client:
        for number in range(3 * COUNT):
            client.send_bytes("idle", b"old", queue=number % 3)
        for (name, queue), offset in offsets.items():
            client.create_group(name)
            client.commit_offset("idle", name, offset, queue)
        for _ in range(20):
            client.send_bytes("filler", bytes(8000))
        client.configure("fileReservedTime=0")
        delete_old_files(group, broker)
        client.configure("fileReservedTime=72")


def of_the_first_release(context):
    group = Group.of_one(context, *SMALL_FILES)
    group.members[0].binaries = earlier_binaries()
    group.start()
    return group


def add_members(group):
    for _ in range(2):
        late = group.add_empty()
        late.binaries = earlier_binaries()
        late.start()
        group.join(late)


@test("first-release.a-member-that-joined-later-continues-after-the-consumers", speed=Speed.LONG)
def joined_later(context):
    group = of_the_first_release(context)
    empty_the_queues(group, {("slow", 0): 5, ("offline", 0): COUNT, ("offline", 1): COUNT})
    add_members(group)
    group.converge()
    for member in group.members:
        member.stop()  # after a kill, the election would wait for all three
        member.binaries = BINARIES
    first, *late = group.members
    for member in late:  # neither has ever had a message of those queues
        member.start()
    leader = group.leader()
    assert next_offset(leader, 0) == COUNT
    first.start()
    (other,) = (member for member in late if member is not leader)
    group.lead(other)
    assert next_offset(other, 1) == COUNT
    group.converge()
    for member in group.members:
        assert [read_queue(member, "idle", queue) for queue in (0, 1)] == [{COUNT: b"new"}] * 2, member.address


@test("first-release.rebuilt-queues-continue-after-the-consumers", speed=Speed.LONG)
def rebuilt(context):
    group = of_the_first_release(context)
    [broker] = group.members
    impossible = 2**62
    empty_the_queues(group, {("offline", 0): COUNT, ("wrong", 0): impossible, ("slow", 1): 5})
    broker.stop()
    shutil.rmtree(broker.store / "consumequeue")
    (broker.store / "raft/checkpoint").unlink()
    broker.binaries = BINARIES
    broker.start()
    assert [next_offset(broker, queue) for queue in range(3)] == [COUNT, 5, 0]


@test("first-release.a-rolling-upgrade-is-refused-and-its-remedy-works", speed=Speed.LONG)
def refused(context):
    group = of_the_first_release(context)
    add_members(group)
    leader = group.leader()
    leader.create_topic("kept", 1)
    upgraded = group.followers(leader)[0]
    upgraded.kill()
    upgraded.binaries = BINARIES
    upgraded.start()
    remedy = "stop all members of the broker set, and start them with this release"
    group.until("the remedy in both logs", lambda: remedy in upgraded.log_text() and remedy in leader.log_text())
    assert group.readiness(upgraded)[0] == 503
    with Session(leader.address) as client:
        client.send_bytes("kept", b"meanwhile")
    for member in group.members:
        member.kill()
        member.binaries = BINARIES
    group.start()
    with Session(group.leader().address) as client:
        client.send_bytes("kept", b"afterwards")
    group.converge()
    for member in group.members:
        assert read_queue(member, "kept", 0) == {0: b"meanwhile", 1: b"afterwards"}, member.address

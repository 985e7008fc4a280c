# SPDX-License-Identifier: Apache-2.0
"""Stores that the programs of e48fb80 write, which GANTRY_EARLIER_BIN_DIR names.

Their log does not record the end of a queue whose messages retention has deleted.
"""
import json
import shutil

import request_codes
from harness.broker import BINARIES, read_queue, send_ext
from harness.group import Group
from harness.rolling import earlier_binaries
from harness.runner import Speed, test

SMALL_FILES = ("mappedFileSizeCommitLog=65536", "maxMessageSize=16384")
COUNT = 20


def send(broker, topic, queue, body):
    with broker.connect() as client:
        answer = client.call(310, send_ext(topic, queue), body)
    assert answer.code == 0, answer
    return int(answer.ext["queueOffset"])


def empty_the_queues(group, offsets):
    """Sends COUNT messages to each of three queues, commits `offsets`, and lets retention delete the messages."""
    broker = group.leader()
    broker.create_topic("idle", 3)
    broker.create_topic("filler", 1)
    for number in range(3 * COUNT):
        send(broker, "idle", number % 3, b"old")
    with broker.connect() as client:
        for (name, queue), offset in offsets.items():
            config = json.dumps({"groupName": name}).encode()
            assert client.call(request_codes.UPDATE_AND_CREATE_SUBSCRIPTION_GROUP, body=config).code == 0
            fields = {"consumerGroup": name, "topic": "idle", "queueId": str(queue)}
            assert client.call(request_codes.UPDATE_CONSUMER_OFFSET, fields | {"commitOffset": str(offset)}).code == 0
        for _ in range(20):
            send(broker, "filler", 0, bytes(8000))
        assert client.call(request_codes.UPDATE_BROKER_CONFIG, body=b"fileReservedTime=0").code == 0

        def is_trimmed():
            assert client.call(request_codes.DELETE_EXPIRED_COMMITLOG).code == 0
            return group.node(broker)["log"]["begin"] > 0
        group.until("retention", is_trimmed)
        assert client.call(request_codes.UPDATE_BROKER_CONFIG, body=b"fileReservedTime=72").code == 0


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
        member.kill()
        member.binaries = BINARIES
    first, *late = group.members
    for member in late:  # neither has ever had a message of those queues
        member.start()
    leader = group.leader()
    assert send(leader, "idle", 0, b"new") == COUNT
    first.start()
    (other,) = (member for member in late if member is not leader)
    group.lead(other)
    assert send(other, "idle", 1, b"new") == COUNT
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
    assert [send(broker, "idle", queue, b"new") for queue in range(3)] == [COUNT, 5, 0]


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
    send(leader, "kept", 0, b"meanwhile")
    for member in group.members:
        member.kill()
        member.binaries = BINARIES
    group.start()
    send(group.leader(), "kept", 0, b"afterwards")
    group.converge()
    for member in group.members:
        assert read_queue(member, "kept", 0) == {0: b"meanwhile", 1: b"afterwards"}, member.address

# SPDX-License-Identifier: Apache-2.0
"""Below feature level 9, the log does not record the end of a queue whose messages retention has deleted."""
import json
import shutil

import request_codes
from harness.broker import BINARIES, read_queue, send_ext
from harness.group import Group
from harness.rolling import earlier_binaries
from harness.runner import test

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


def upgrade(group, member):
    member.stop()
    member.binaries = BINARIES
    member.start()
    group.until("the member to be ready", lambda: group.readiness(member)[0] == 200)


def late_joiner_leads(context, binaries, *settings):
    group = Group.of_one(context, *SMALL_FILES, *settings)
    [first] = group.members
    first.binaries = binaries
    first.start()
    empty_the_queues(group, {("slow", 0): 5, ("offline", 0): COUNT, ("offline", 1): COUNT})
    for _ in range(2):
        late = group.add_empty()
        late.binaries = binaries
        late.start()
        group.join(late)
    for member in reversed(group.members[1:]):
        upgrade(group, member)
    group.lead(late)
    assert send(late, "idle", 0, b"new") == COUNT

    # Queue 1 gets no message before the level has risen, so a later leader needs its recorded end.
    for member in (late, group.members[1], first):
        member.settings = [setting for setting in member.settings if not setting.startswith("maxFeatureLevel")]
        upgrade(group, member)
    group.until("the level to rise", lambda: group.leader().metric("gantry_state_feature_level") >= 9)
    group.lead(group.members[1])
    assert send(group.members[1], "idle", 1, b"new") == COUNT
    group.converge()
    for member in group.members:
        assert [read_queue(member, "idle", queue) for queue in (0, 1)] == [{COUNT: b"new"}] * 2, member.address


@test("emptied.a-member-that-joined-later-continues-after-the-consumers")
def joined_later(context):
    late_joiner_leads(context, BINARIES, "maxFeatureLevel=4")


@test("upgrade.a-member-that-joined-after-a-queue-was-emptied")
def joined_before_the_upgrade(context):
    late_joiner_leads(context, earlier_binaries())


@test("emptied.rebuilt-queues-continue-after-the-consumers")
def rebuilt(context):
    group = Group.of_one(context, *SMALL_FILES, "maxFeatureLevel=4")
    [broker] = group.members
    broker.start()
    impossible = 2**62
    empty_the_queues(group, {("offline", 0): COUNT, ("wrong", 0): impossible, ("slow", 1): 5})
    broker.stop()
    shutil.rmtree(broker.store / "consumequeue")
    (broker.store / "raft/checkpoint").unlink()
    broker.start()
    assert [send(broker, "idle", queue, b"new") for queue in range(3)] == [COUNT, 5, 0]

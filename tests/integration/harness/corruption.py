# SPDX-License-Identifier: Apache-2.0
"""Corrupts the files of a store, and checks what consumers get afterwards."""
import random

from harness.broker import Load, offsets_and_bodies
from harness.codes import Response
from harness.session import READER, Session
from harness.tiered_sets import FAILURES, FILE_BYTES, SETTINGS
from harness.wait import until

PAGE, ENTRY, COUNT = 4096, 20, 500
ZEROS, GARBAGE = bytes(PAGE), random.Random(1).randbytes(PAGE)
ERRORS = (*FAILURES, "reading a consume queue failed", "reading the log failed", "the log that a lagging member needs")
GOES_ON = (Response.SUCCESS, Response.PULL_RETRY_IMMEDIATELY, Response.PULL_OFFSET_MOVED)


def tiered_settings(context):
    return (*SETTINGS, f"tierPlace={context.work}/bucket", "tierRecoveryInterval=0")


def log_file(member, number=0):
    return member.store / "commitlog" / f"{number * FILE_BYTES:020}"


def queue_file(member, topic):
    return member.store / "consumequeue" / topic / "0" / f"{0:020}"


def overwrite(path, at, data):
    with open(path, "r+b") as file:
        file.seek(at)
        file.write(data)


def fill_queue(leader, topic, count=COUNT, size=20):
    """Returns when the queue's file has the entries."""
    leader.create_topic(topic, 1)
    load = Load(leader, topic, queues=1, size=size)
    load.run(count)
    load.drain()
    path, last = queue_file(leader, topic), max(offset for _, offset in load.acked)
    until("the queue's file", lambda: path.exists() and any(path.read_bytes()[last * ENTRY :][:ENTRY]))
    return load.acked


def check_consumer(member, topic, acked):
    """A consumer may have to wait, but is never sent past a message."""
    found, offset = {}, 0

    def has_ended():
        nonlocal offset
        while (answer := client.try_pull(topic, READER, offset=offset)).code in GOES_ON:
            found.update({(0, at): body for at, body in offsets_and_bodies(answer.body)})
            offset = int(answer.ext["nextBeginOffset"])
        return answer.code == Response.PULL_NOT_FOUND and offset >= int(answer.ext["maxOffset"])

    with Session(member.address) as client:
        until(f"the end of {topic}", has_ended)
    assert found == dict(acked.items()), f"{topic}: {len(found)} of {len(acked)} messages"

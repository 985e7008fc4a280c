# SPDX-License-Identifier: Apache-2.0
"""A leader that gives up its role unasked logs why."""
from harness.broker import send_ext
from harness.group import Group
from harness.runner import Speed, test
from harness.shim import shimmed
from harness.wait import until


def await_reason(member, words):
    """The warning with these words."""
    return until(words, lambda: [line for line in member.log_text().splitlines() if words in line and " warn" in line])[0]


@test("step-down.without-a-quorum", speed=Speed.LONG)
def no_quorum(context):
    group = Group(context)
    group.start()
    leader = group.leader()
    followers = {group.uuid(member): member for member in group.followers(leader)}
    for member in followers.values():
        member.kill()
    reason = await_reason(leader, "stepping down, because no quorum has responded")
    assert all(uuid in reason for uuid in followers), reason


@test("step-down.for-a-newer-term", speed=Speed.LONG)
def newer_term(context):
    group = Group(context)
    group.start()
    leader = group.leader()
    leader.pause()
    until("a successor", lambda: any(m.request("GET", "/v1/leadership")[1]["leading"] for m in group.followers(leader)))
    leader.resume()
    assert "stepping down, because member" in await_reason(leader, "has a newer term")


@test("step-down.with-a-hanging-disk", speed=Speed.LONG)
def hanging_disk(context):
    trigger = context.work / "hang"
    group = Group(context, "flushDiskType=SYNC_FLUSH")
    for member in group.members:
        member.inside = shimmed(context, SHIM_HANG_SYNC=f"{trigger}{member.port}")
    group.start()
    leader = group.leader()
    leader.create_topic("T", 1)
    group.converge()
    trigger = trigger.with_name(f"hang{leader.port}")
    trigger.touch()
    with leader.connect() as connection:
        connection.request(310, send_ext("T", 0), b"never synced here")
        await_reason(leader, "transferring leadership, because this member's disk hangs")
    trigger.unlink()
    until("the transfer", lambda: "stepping down to complete the leadership transfer" in leader.log_text())

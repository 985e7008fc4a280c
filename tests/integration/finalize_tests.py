# SPDX-License-Identifier: Apache-2.0
"""maxFeatureLevel and `gantry cluster finalize`, with the programs of this build alone."""

import json
import subprocess

from harness.broker import check_acked
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import test
from harness.stores import back_up, filled, restored
from harness.tool import gantry
from harness.wait import until

HELD = 19  # the level of the previous release


def level_of(member):
    return member.request("GET", "/v1/raft")[1]["featureLevel"]


def newest_level(member):
    return member.request("GET", "/v1/raft")[1]["supportedFeatureLevel"]


def await_level(group, level):
    until(f"feature level {level}", lambda: {level_of(member) for member in group.alive()} == {level})


def registered_sets(names):
    listed = json.loads(gantry(names.address, "cluster", "--json", status=None).stdout)
    return {each["broker"] for each in listed["brokers"]}


@test("finalize.all-sets-or-none")
def all_or_none(context):
    names = NameServer(context)
    three = Group(context, f"namesrvAddr={names.address}", "brokerName=broker-b")
    one = Group.of_one(context, f"namesrvAddr={names.address}", f"maxFeatureLevel={HELD}")
    one.members[0].store = context.work / "alone"
    three.members[2].settings.append(f"maxFeatureLevel={HELD}")  # one member with the key holds its set
    for group in (one, three):
        group.start()
        await_level(group, HELD)
    for member in three.members[:2]:
        path = f"/v1/raft/transfer?target={three.uuid(member)}"
        three.until("the transfer", lambda path=path: three.ask_leader("POST", path)[0] == 200)
        assert level_of(member) == HELD

    away = three.members[0]
    away.kill()
    until("both sets", lambda: registered_sets(names) == {"broker-a", "broker-b"})
    until("the refusal", lambda: three.ask_leader("POST", "/v1/raft/finalize/check")[0] == 409)
    said = gantry(names.address, "cluster", "finalize", status=1).stderr
    assert f"broker-b cannot be finalized: member {away.raft_address} is not connected" in said, said
    assert "broker-c" in gantry(names.address, "cluster", "finalize", "--broker", "broker-c", status=3).stderr
    assert [level_of(group.leader()) for group in (one, three)] == [HELD, HELD]

    away.start()
    until("the member", lambda: three.ask_leader("POST", "/v1/raft/finalize/check")[0] == 200)
    newest = newest_level(away)
    assert "--yes" in gantry(names.address, "cluster", "finalize", "--broker", "broker-b", input="", status=2).stderr
    said = gantry(names.address, "cluster", "finalize", "--broker", "broker-b", "--yes").stdout
    assert said == f"broker-b is finalized: its feature level rose from {HELD} to {newest}\n", said
    assert level_of(one.leader()) == HELD
    assert json.loads(gantry(names.address, "cluster", "finalize", "--yes", "--json").stdout)["brokers"] == [
        {"broker": "broker-a", "previousFeatureLevel": HELD, "featureLevel": newest},
        {"broker": "broker-b", "previousFeatureLevel": newest, "featureLevel": newest},
    ]
    one.members[0].kill()
    one.start()  # the key lowers nothing
    for group in (one, three):
        await_level(group, newest)


@test("finalize.a-restored-set-keeps-its-level")
def restore(context):
    """A restore records a fork, which needs no higher level."""
    group, place = Group.of_one(context, f"maxFeatureLevel={HELD}"), context.work / "backup"
    group.start()
    acked = filled(group.leader(), 10)
    back_up(group.leader(), place)
    copy = restored(context, place, f"maxFeatureLevel={HELD}").leader()
    acked.update(filled(copy, 10, "later"))
    check_acked(copy, "T", acked)
    assert level_of(copy) == HELD and "the fork is not recorded" not in copy.log_text()


@test("finalize.by-the-file-that-the-chart-mounts")
def by_file(context):
    path = context.work / "level"
    group = Group.of_one(context, inside=lambda: ["env", f"GANTRY_MAX_FEATURE_LEVEL_FILE={path}"])
    path.write_text(f"{HELD}\n")
    group.start()
    await_level(group, HELD)
    path.unlink()
    group.members[0].kill()
    group.start()
    filled(group.leader(), 10)
    assert level_of(group.leader()) == HELD
    path.write_text("0")
    await_level(group, newest_level(group.leader()))


@test("finalize.a-level-that-cannot-be-held-stops-the-start")
def too_low(context):
    done = subprocess.run(context.broker(f"maxFeatureLevel={HELD - 1}").command(), capture_output=True, text=True, timeout=60)
    assert done.returncode != 0 and f"raises every broker set to {HELD}" in done.stdout + done.stderr, done

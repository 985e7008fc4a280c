# SPDX-License-Identifier: Apache-2.0
"""A standby site: following, switches, promotion and rejoining."""

import contextlib
import json
import shutil
import time

from access_tests import REFUSED, call
from backup_tests import READER
from harness.broker import StartError, check_acked, pull, pull_ext, read_queue, send_ext
from harness.group import Recorder
from harness.runner import Speed, test
from harness.sites import start_error, surplus_of, two_sites, wipe
from harness.stores import back_up, filled, restored
from harness.tiered_sets import HALF, end_transaction, send
from harness.users import ADMIN, ALICE, FIRST_USER, MEMBERS
from harness.wait import until
from snapshot_tests import delete_old_files

NOT_AVAILABLE, OFFSET_MOVED = 14, 21


def await_equal(east, west):
    members = east.group.alive() + west.group.alive()

    def equal():
        nodes = [east.group.node(member) for member in members]
        return len({(node["log"]["committed"], node["stateDigest"]) for node in nodes}) == 1 and nodes[0]["stateDigest"]

    until("equal states", equal)


@test("standby.a-switch-keeps-everything")
def everything(context):
    east, west = two_sites(context)
    old = east.front()
    acked = filled(old, 1000)
    with old.connect() as client:
        read_queue(old, "T", 0)  # creates the group
        assert client.call(15, {**READER, "commitOffset": "7"}).code == 0
        half = send(client, "half", b"half", HALF)
        send(client, "large", bytes(3 << 20))
        send(client, "later", b"later", f"TIMER_DELIVER_MS\1{int(time.time() + 4) * 1000}\2")
        until("the primary's route at the standby", lambda: west.names.master("T") == old.address)
        west.take_over_from(east)
        new = west.front()
        send(client, "forwarded", b"forwarded")
    check_acked(new, "T", acked)
    with new.connect() as client:
        assert client.call(14, READER).ext["offset"] == "7"
        assert end_transaction(client, half) == 0
    for topic in ("half", "later", "forwarded"):
        assert until(topic, lambda topic=topic: read_queue(new, topic, 0)) == {0: topic.encode()}
    assert read_queue(new, "large", 0) == {0: bytes(3 << 20)}
    until("the new routes", lambda: east.names.members("T") == west.names.members("T") == {"0": new.address})
    # The configuration still names the first roles.
    for broker in (old, new):
        broker.kill()
        broker.start()
    west.await_state("primary")
    east.await_copy_of(west)
    assert (old.metric("gantry_site_is_standby"), new.metric("gantry_site_is_standby")) == (1, 0)
    east.take_over_from(west)
    check_acked(old, "T", acked)
    await_equal(east, west)


@test("standby.survives-failovers-and-empty-disks-at-both-sites", speed=Speed.LONG)
def failovers(context):
    east, west = two_sites(context, members=3, linked=True)
    before = east.link.carried
    acked = filled(east.group.leader())
    west.await_copy_of(east)
    assert east.link.carried - before < 1.5 * 5000 * len(acked), "the log crossed the link more than once"
    for primary, standby in ((east, west), (west, east)):
        with Recorder(primary.group, f"from-{primary.name}", pause=0.01) as recorder:
            leader = primary.group.leader()
            lost = primary.group.uuid(leader)
            wipe(leader)
            wipe(standby.front())
            primary.group.remove(lost)
            primary.group.join(leader)
            standby.await_copy_of(primary)
            recorder.more(20)
            standby.take_over_from(primary)
        await_equal(east, west)
        for member in east.group.members + west.group.members:
            check_acked(member, recorder.topic, recorder.acked)
        route = {"0": standby.status()["externalAddress"]}
        until("a route without former followers", lambda site=primary, route=route: site.names.members("T") == route)


@test("standby.promotion-fences-the-primary-which-then-rejoins")
def promotion(context):
    east, west = two_sites(context, linked=True)
    old, new = east.front(), west.front()
    acked = filled(old, 4000)
    shared = len(read_queue(old, "T", 0))
    with old.connect() as client:
        assert client.call(15, {**READER, "commitOffset": str(shared)}).code == 0
        until("the offset at the standby", lambda: b'"T@it_reader"' in call(new.address, None, 43, {}).body)
        assert "still the primary" in west.ask("promote", acceptLoss="true").remark
        east.link.cut()
        west.await_state("disconnected")
        assert "--accept-loss" in west.ask("promote").remark
        send(client, "T", b"before the promotion")
        west.promote()
        send(client, "T", b"after the promotion")
    with west.group.leader().connect() as client:
        for number in range(5):
            send(client, "T", b"new %d" % number)
        ahead = pull(client, "T", 0, shared + 2)
        assert (ahead.code, int(ahead.ext["nextBeginOffset"])) == (OFFSET_MOVED, shared), ahead
    east.link.heal()
    east.await_state("fenced")
    assert "stepping down, because the primary is now at another site" in old.log_text()
    east.link.cut()
    old.kill()
    old.start()
    with old.connect() as client:
        for response in (client.call(310, send_ext("T", 0), b"refused"), pull(client, "T", 0, 0)):
            assert response.code == NOT_AVAILABLE and "GTY-416" in response.remark, response
    east.link.heal()
    before = east.link.carried
    east.change("rejoin", "following")
    assert east.link.carried - before < 5000 * len(acked) / 10, "the rejoin copied the shared log"
    assert surplus_of(east) == [b"before the promotion", b"after the promotion"]
    await_equal(east, west)
    east.take_over_from(west)
    check_acked(old, "T", acked)
    assert list(read_queue(old, "T", 0).values())[shared:] == [b"new %d" % number for number in range(5)]


@test("standby.a-member-that-missed-the-promotion-joins-later", speed=Speed.LONG)
def missing_member(context):
    east, west = two_sites(context, members=3)
    acked = filled(east.group.leader(), 100)
    west.await_copy_of(east)
    absent = west.front()
    absent.kill()
    east.kill()
    west.await_state("disconnected")
    west.wait("the refusal", lambda: "only 2 of the 3" in west.ask("promote", onlyCheck="true").header.get("remark", ""))
    west.promote(giveUpMissing="true")
    absent.start()
    west.group.join(absent)
    west.await_state("primary")
    west.group.leader().kill()
    check_acked(west.group.leader(), "T", acked)
    # The promoted site is lost too, before the first one has rejoined.
    east.start()
    east.await_state("fenced")
    west.kill()
    east.wait("the promotion", lambda: east.ask("promote", acceptLoss="true", giveUpMissing="true").code == 0)
    leader = east.group.leader()
    assert east.ask("rejoin").code == 0
    for member in east.group.followers(leader):
        east.group.join(member)
        check_acked(member, "T", acked)
    west.start()
    west.await_state("fenced")


@test("standby.restarts-from-a-snapshot-and-can-be-backed-up", speed=Speed.LONG)
def snapshot(context):
    east, west = two_sites(context, "fileReservedTime=0")
    west.kill()
    filled(east.front(), 3000)
    delete_old_files(east.group, east.front())
    west.start()
    acked = filled(east.front(), 10, "late")
    west.await_copy_of(east)
    assert "installing the primary's snapshot" in west.front().log_text()
    await_equal(east, west)
    back_up(west.front(), context.work / "backup")
    check_acked(restored(context, context.work / "backup").leader(), "T", acked)


@test("standby.empty-sets-take-the-stored-roles", speed=Speed.LONG)
def stored_roles(context):
    east, west = two_sites(context)
    acked = filled(east.front(), 100)
    west.take_over_from(east)
    wipe(east.front())
    east.await_copy_of(west)
    east.add_set(west, "primary", name="broker-b").start()
    west.add_set(east, "standby", name="broker-b").start()
    west.await_state("primary")
    east.await_copy_of(west)
    # A set that is drained at the primary is read-only in the standby's routes too.
    west.front("broker-b").create_topic("B")
    assert call(west.front("broker-b").address, None, 25, {}, b"brokerPermission=4").code == 0
    until("the read-only route", lambda: b'"perm":4' in call(east.names.address, None, 105, {"topic": "B"}).body)
    # A primary that has lost its disks waits, and does not replace the standby's data.
    wipe(west.front())
    west.await_problem("promote the one that has the data")
    east.wait("the promotion", lambda: east.ask("promote", acceptLoss="true").code == 0)
    check_acked(east.group.leader(), "T", acked)
    west.wait("the copy", lambda: west.status().get("state") == "following")


@test("standby.users-keep-their-rights-at-both-sites", speed=Speed.LONG)
def users(context):
    east, west = two_sites(context, "authenticationEnabled=true", "authorizationEnabled=true", FIRST_USER, MEMBERS, user=ADMIN)
    old, new = east.front().address, west.front().address
    assert call(old, ADMIN, 3001, {"username": "alice"}, b'{"password":"alice-password"}').code == 0
    rule = {"resource": "Topic:Orders", "actions": ["Pub"], "decision": "Allow"}
    rules = json.dumps({"policies": [{"policyType": "Custom", "entries": [rule]}]}).encode()
    assert call(old, ADMIN, 3006, {"subject": "User:alice"}, rules).code == 0
    assert call(old, ADMIN, 310, send_ext("Orders", 0), b"first").code == 0
    west.take_over_from(east)
    for address in (old, new):
        assert call(address, ALICE, 310, send_ext("Orders", 0), b"allowed").code == 0
        assert call(address, ALICE, 310, send_ext("Secret", 0), b"denied").code == REFUSED
        assert call(address, None, 310, send_ext("Orders", 0), b"denied").code == REFUSED
        assert call(address, ALICE, 290026, {"action": "switch", "to": "east"}).code == REFUSED
        for user in (None, ADMIN, ("member", "member-password")):
            assert call(address, user, 290024, {"begin": "0", "end": "0"}).code == REFUSED
    east.kill()
    east.group.members[0].settings.append("authorizationEnabled=false")
    assert "weaker access control" in start_error(east.group.members[0])


@test("standby.notices-a-primary-that-starts-from-an-older-copy-of-its-store", speed=Speed.LONG)
def rolled_back(context):
    east, west = two_sites(context)
    primary, copy = east.front(), context.work / "copy"
    primary.create_topic("T")
    primary.stop()
    shutil.copytree(primary.store, copy)

    def run_term(body):
        primary.start()
        with primary.connect() as client:
            send(client, "T", body)

    run_term(b"old 1")
    primary.stop()
    run_term(b"old 2")
    west.await_copy_of(east)
    primary.stop()
    primary.store = copy
    primary.settings.append("siteName=west")
    assert "that of the primary site east" in start_error(primary)
    primary.settings.pop()
    run_term(b"new 1")  # the same term and positions as "old 1"
    west.await_state("fenced")
    west.change("rejoin", "following")
    assert surplus_of(west) == [b"old 1", b"old 2"]
    west.take_over_from(east)
    assert read_queue(west.front(), "T", 0) == {0: b"new 1"}


@test("standby.serves-nothing-with-outdated-or-weaker-access-control", speed=Speed.LONG)
def closed(context):
    east, west = two_sites(context, "authenticationEnabled=true", "anonymousAllowed=true", FIRST_USER, user=ADMIN)
    primary, standby = east.front().address, west.front().address
    filled(east.front(), 10)
    west.await_copy_of(east)
    reads = ((11, pull_ext("T", 0, 0)), (3004, {"username": "admin"}), (290003, {"position": "0", "bytes": "8"}))
    assert call(primary, ADMIN, 25, {}, b"anonymousAllowed=false").code == 0
    west.await_problem("weaker access control")
    assert call(standby, None, *reads[0]).code == NOT_AVAILABLE
    assert {call(standby, ADMIN, *read).code for read in reads} == {NOT_AVAILABLE}
    assert call(standby, ADMIN, 25, {}, b"anonymousAllowed=false").code == 0
    west.await_state("following")
    assert {call(standby, ADMIN, *read).code for read in reads} == {0}
    east.kill()
    west.wait("the standby to reject pulls", lambda: call(standby, ADMIN, *reads[0]).code == NOT_AVAILABLE)
    west.promote()
    assert call(standby, ADMIN, *reads[0]).code == 0


@test("standby.a-crash-after-a-rejoin-brings-back-no-old-queue-ends", speed=Speed.LONG)
def crash_after_rejoin(context):
    east, west = two_sites(context)
    old = east.front()
    with old.connect() as client:
        send(client, "T", b"shared")
    west.await_copy_of(east)
    west.kill()
    with old.connect() as client:
        send(client, "T", b"surplus")
    old.stop()
    west.start()
    west.promote()
    with west.group.leader().connect() as client:
        send(client, "other", bytes(100_000))  # the new log is longer than the old one
    west.front().stop()  # and so is the snapshot that it now writes
    west.start()
    with west.group.leader().connect() as client:
        old.start()
        east.await_state("fenced")
        east.change("rejoin", "following")
        east.await_copy_of(west)
        old.kill()
        old.start()
        send(client, "T", b"new")
    east.take_over_from(west)
    assert read_queue(old, "T", 0) == {0: b"shared", 1: b"new"}


@test("standby.an-interrupted-installation-starts-again", speed=Speed.LONG)
def interrupted(context):
    east, west = two_sites(context, "fileReservedTime=0")
    standby = west.front()
    standby.expect_errors = ["installing a snapshot of the primary failed"]
    standby.stop()
    filled(east.front(), 3000)
    delete_old_files(east.group, east.front())
    obstacle = standby.store / "consumequeue.bounds"
    obstacle.unlink(missing_ok=True)
    (obstacle / "not-a-file").mkdir(parents=True)
    with contextlib.suppress(StartError):
        standby.start()
    assert standby.process.wait(60) == 70
    shutil.rmtree(obstacle)
    standby.start()
    acked = filled(east.front(), 10, "late")
    west.take_over_from(east)
    check_acked(standby, "T", acked)

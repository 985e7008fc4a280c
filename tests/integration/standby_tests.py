# SPDX-License-Identifier: Apache-2.0
"""A standby site: following, switches, promotion and rejoining."""

import contextlib
import shutil
import time

from harness.broker import StartError, check_acked, pull_ext, read_queue
from harness.codes import Request, Response
from harness.group import Recorder
from harness.runner import Speed, test
from harness.session import HALF, READER, Session, call_once
from harness.sites import start_error, surplus_of, two_sites, wipe
from harness.stores import back_up, delete_old_files, filled, restored
from harness.users import ADMIN, ALICE, FIRST_USER, SECURED, rules
from harness.wait import until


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
    with Session(old.address) as client:
        read_queue(old, "T", 0)  # creates the group
        client.commit_offset("T", READER, 7)
        half = client.send_bytes("half", b"half", **HALF)
        client.send_bytes("large", bytes(3 << 20))
        client.send_bytes("later", b"later", TIMER_DELIVER_MS=int(time.time() + 4) * 1000)
        until("the primary's route at the standby", lambda: west.names.master("T") == old.address)
        west.take_over_from(east)
        new = west.front()
        client.send_bytes("forwarded", b"forwarded")
    check_acked(new, "T", acked)
    with Session(new.address) as client:
        assert client.committed_offset("T", READER) == 7
        assert client.try_end_transaction(half).code == Response.SUCCESS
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
    with Session(old.address) as client:
        client.commit_offset("T", READER, shared)
        until("the offset at the standby",
              lambda: f'"T@{READER}"'.encode() in call_once(new.address, None, Request.GET_ALL_CONSUMER_OFFSET).body)
        assert "still the primary" in west.ask("promote", acceptLoss="true").remark
        east.link.cut()
        west.await_state("disconnected")
        assert "--accept-loss" in west.ask("promote").remark
        client.send_bytes("T", b"before the promotion")
        west.promote()
        client.send_bytes("T", b"after the promotion")
    with Session(west.group.leader().address) as client:
        for number in range(5):
            client.send_bytes("T", b"new %d" % number)
        ahead = client.try_pull("T", READER, offset=shared + 2)
        assert (ahead.code, int(ahead.ext["nextBeginOffset"])) == (Response.PULL_OFFSET_MOVED, shared), ahead
    east.link.heal()
    east.await_state("fenced")
    assert "stepping down, because the primary is now at another site" in old.log_text()
    east.link.cut()
    old.kill()
    old.start()
    with Session(old.address) as client:
        for response in (client.try_send("T", b"refused"), client.try_pull("T", READER)):
            assert response.code == Response.SERVICE_NOT_AVAILABLE and "GTY-416" in response.remark, response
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
    east.wait("the promotion", lambda: east.accepts("promote", acceptLoss="true", giveUpMissing="true"))
    leader = east.group.leader()
    assert east.accepts("rejoin")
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
    with west.session("broker-b") as client:
        client.configure("brokerPermission=4")
    until("the read-only route",
          lambda: b'"perm":4' in call_once(east.names.address, None, Request.GET_ROUTEINFO_BY_TOPIC, topic="B").body)
    # A primary that has lost its disks waits, and does not replace the standby's data.
    wipe(west.front())
    west.await_problem("promote the one that has the data")
    east.wait("the promotion", lambda: east.accepts("promote", acceptLoss="true"))
    check_acked(east.group.leader(), "T", acked)
    west.wait("the copy", lambda: west.status().get("state") == "following")


@test("standby.users-keep-their-rights-at-both-sites", speed=Speed.LONG)
def users(context):
    east, west = two_sites(context, *SECURED, user=ADMIN)
    old, new = east.front().address, west.front().address
    with east.session() as admin:
        admin.must(Request.AUTH_CREATE_USER, {"password": ALICE[1]}, username=ALICE[0])
        policy = {"policyType": "Custom", "entries": rules("Allow", "Pub", "Topic:Orders")}
        admin.must(Request.AUTH_CREATE_ACL, {"policies": [policy]}, subject="User:alice")
        admin.send_bytes("Orders", b"first")
    west.take_over_from(east)
    for address in (old, new):
        with Session(address, ALICE) as alice, Session(address) as anonymous:
            alice.send_bytes("Orders", b"allowed")
            assert alice.try_send("Secret", b"denied").code == Response.NO_PERMISSION
            assert anonymous.try_send("Orders", b"denied").code == Response.NO_PERMISSION
            assert alice.call(Request.GANTRY_CHANGE_SITE, action="switch", to="east").code == Response.NO_PERMISSION
        for user in (None, ADMIN, ("member", "member-password")):
            assert call_once(address, user, Request.GANTRY_OPEN_FEED, begin=0, end=0).code == Response.NO_PERMISSION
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
        with Session(primary.address) as client:
            client.send_bytes("T", body)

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
    reads = {
        Request.PULL_MESSAGE: pull_ext("T", 0, 0),
        Request.AUTH_GET_USER: {"username": "admin"},
        Request.GANTRY_READ_LOG: {"position": 0, "bytes": 8},
    }

    def read_at_the_standby(user, code=Request.PULL_MESSAGE):
        return call_once(standby, user, code, **reads[code]).code

    with Session(primary, ADMIN) as admin:
        admin.configure("anonymousAllowed=false")
    west.await_problem("weaker access control")
    assert read_at_the_standby(None) == Response.SERVICE_NOT_AVAILABLE
    assert {read_at_the_standby(ADMIN, code) for code in reads} == {Response.SERVICE_NOT_AVAILABLE}
    with Session(standby, ADMIN) as admin:
        admin.configure("anonymousAllowed=false")
    west.await_state("following")
    assert {read_at_the_standby(ADMIN, code) for code in reads} == {Response.SUCCESS}
    east.kill()
    west.wait("the standby to reject pulls", lambda: read_at_the_standby(ADMIN) == Response.SERVICE_NOT_AVAILABLE)
    west.promote()
    assert read_at_the_standby(ADMIN) == Response.SUCCESS


@test("standby.a-crash-after-a-rejoin-brings-back-no-old-queue-ends", speed=Speed.LONG)
def crash_after_rejoin(context):
    east, west = two_sites(context)
    old = east.front()
    with Session(old.address) as client:
        client.send_bytes("T", b"shared")
    west.await_copy_of(east)
    west.kill()
    with Session(old.address) as client:
        client.send_bytes("T", b"surplus")
    old.stop()
    west.start()
    west.promote()
    with Session(west.group.leader().address) as client:
        client.send_bytes("other", bytes(100_000))  # the new log is longer than the old one
    west.front().stop()  # and so is the snapshot that it now writes
    west.start()
    with Session(west.group.leader().address) as client:
        old.start()
        east.await_state("fenced")
        east.change("rejoin", "following")
        east.await_copy_of(west)
        old.kill()
        old.start()
        client.send_bytes("T", b"new")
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

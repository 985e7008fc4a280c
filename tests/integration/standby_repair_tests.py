# SPDX-License-Identifier: Apache-2.0
"""Corrupt and expired records at two sites."""

import contextlib
import re
import time

from harness.broker import Load, StartError, read_queue
from harness.codes import Request, Response
from harness.corruption import ERRORS, GARBAGE, PAGE, check_consumer, log_file, overwrite, fill_queue, tiered_settings
from harness.runner import Speed, test
from harness.session import HALF, READER, Session, bodies_of
from harness.sites import at, result, surplus_of, two_sites
from harness.stores import back_up, delete_old_files, restored
from harness.tiered_sets import offload
from harness.users import ADMIN, SECURED, secret_setting
from harness.wait import until

SMALL_FILES = "mappedFileSizeCommitLog=1048576"


def corrupt(member, *pages):
    """The restart empties the member's cache."""
    member.expect_errors = ERRORS
    member.stop()
    for page in pages:
        overwrite(log_file(member), page * PAGE, GARBAGE)
    member.start()


def filled_sites(context):
    east, west = two_sites(context, SMALL_FILES, linked=True)
    acked = fill_queue(east.front(), "T", size=10_000)
    check_consumer(east.front(), "T", acked)  # creates the group
    west.await_copy_of(east)
    return east, west, acked


def next_offset(member, offset):
    with Session(member.address) as client:
        return int(client.try_pull("T", READER, offset=offset).ext.get("nextBeginOffset", offset))


def popped(client, topic):
    response = client.try_pop(topic, "G", queueId=-1, invisibleTime=3600_000)
    return response if response.code == Response.SUCCESS else None


def page_of(member, body):
    return log_file(member).read_bytes().index(body) // PAGE + 1


@test("standby.sites-repair-corrupt-records-from-each-other", speed=Speed.LONG)
def repairs(context):
    east, west, acked = filled_sites(context)
    old, new = east.front(), west.front()
    intact = log_file(old).read_bytes()
    corrupt(old, 20)
    corrupt(new, 40)
    west.await_copy_of(east)
    for member in new, old:
        check_consumer(member, "T", acked)
        assert log_file(member).read_bytes() == intact
    corrupt(new, 60)  # nothing reads it before the switch
    west.take_over_from(east)
    check_consumer(new, "T", acked)
    back_up(new, context.work / "backup")
    check_consumer(restored(context, context.work / "backup", SMALL_FILES).leader(), "T", acked)


@test("standby.a-secured-set-of-three-repairs-popped-and-half-messages-from-the-other-site", speed=Speed.LONG)
def whole_set(context):
    east, west = two_sites(context, SMALL_FILES, *SECURED, secret_setting(context), members=3, user=ADMIN)
    plain, pending = b"plain" * 2000, b"half" * 2500
    with Session(east.group.leader().address, ADMIN) as client:
        client.send_bytes("plain", plain)
        half = client.send_bytes("half", pending, **HALF)
        client.send_bytes("last", b"last")
    west.await_copy_of(east)
    for member in east.group.members:
        corrupt(member, page_of(member, plain), page_of(member, pending))
    west.await_copy_of(east)
    with Session(east.group.leader().address, ADMIN) as client:
        east.wait("the commit", lambda: client.try_end_transaction(half).code == Response.SUCCESS)
        for topic, body in ("plain", plain), ("half", pending):
            assert bodies_of(east.wait(topic, lambda topic=topic: popped(client, topic))) == [body]
    assert "source=the other site" in east.group.leader().log_text()


@test("standby.an-upload-takes-a-corrupt-record-from-the-standby", speed=Speed.LONG)
def upload(context):
    east, west = two_sites(context, *tiered_settings(context), linked=True)
    primary = east.front()
    acked = fill_queue(primary, "T", 20, size=10_000)  # with those in flight less than a file, so nothing is uploaded yet
    west.await_copy_of(east)
    corrupt(primary, page_of(primary, acked[0, 5]))
    west.await_copy_of(east)
    offload(primary)
    assert "source=the other site" in primary.log_text()
    check_consumer(primary, "T", acked)


def accept_loss(site):
    with site.session() as client:
        until("the consent", lambda: client.call(Request.GANTRY_SKIP_CORRUPT).code == Response.SUCCESS)


@test("standby.only-the-primary-gives-up-a-corrupt-record", speed=Speed.LONG)
def losses(context):
    east, west, acked = filled_sites(context)
    primary, standby = east.front(), west.front()
    page = page_of(primary, acked[0, 5])
    for member in primary, standby:
        corrupt(member, page)
    west.await_copy_of(east)
    assert next_offset(primary, 5) == 5
    accept_loss(east)
    until("the primary to skip the record", lambda: next_offset(primary, 5) > 5)
    west.await_problem("the other site has no copy")
    assert next_offset(standby, 5) == 5


@test("standby.corrupt-messages-and-timers-wait-for-an-absent-standby", speed=Speed.LONG)
def absent_standby(context):
    east, west = two_sites(context, SMALL_FILES, "messageDelayLevel=30s", linked=True)
    primary = east.front()
    acked = fill_queue(primary, "T", 20, size=10_000)
    kinds = {"timer": {"TIMER_DELAY_SEC": 30}, "delayed": {"DELAY": 1}}
    with Session(primary.address) as client:
        for topic, properties in kinds.items():
            client.send_bytes(topic, topic.encode() * 2000, **properties)
    west.await_copy_of(east)
    east.link.cut()
    began = time.monotonic()
    corrupt(primary, *(page_of(primary, body) for body in (acked[0, 5], b"timer" * 2000, b"delayed" * 2000)))
    east.wait("the report", lambda: next_offset(primary, 5) and "no member has a copy" in primary.log_text())
    assert time.monotonic() - began > 60
    assert next_offset(primary, 5) == 5
    east.link.heal()
    check_consumer(primary, "T", acked)
    for topic in kinds:
        until(topic, lambda topic=topic: list(read_queue(primary, topic, 0).values()) == [topic.encode() * 2000])


@test("standby.a-rejoin-repairs-the-kept-log-and-saves-the-intact-surplus", speed=Speed.LONG)
def corrupt_rejoin(context):
    east, west, acked = filled_sites(context)
    old, new = east.front(), west.front()
    east.link.cut()
    west.await_state("disconnected")
    extra = [b"extra %d" % number for number in range(5)]
    with Session(old.address) as client:
        for body in extra:
            client.send_bytes("T", body)
    [last] = [path for path in log_file(old).parent.glob("0*") if extra[2] in path.read_bytes()]
    overwrite(last, last.read_bytes().index(extra.pop(2)), b"?")
    corrupt(old, 20)
    corrupt(new, 40)
    west.promote()
    east.link.heal()
    east.await_state("fenced")
    assert "--accept-loss" in at(east, "standby", "rejoin", status=1).stderr
    east.change("rejoin", "following", acceptLoss="true")
    assert sorted(surplus_of(east)) == extra
    [saved] = result(east, "standby", "surplus", context.work / "surplus")["sets"]
    assert saved["messages"] == len(extra) and 0 < saved["missingBytes"] < 300, saved
    for member in new, old:
        check_consumer(member, "T", acked)


def crash_with_corruption(context, victim):
    """The corrupt record is newer than the last checkpoint."""
    east, west = sites = two_sites(context, SMALL_FILES, linked=True)
    member, acked = sites[victim].front(), {}
    for attempt in range(5):
        load = Load(east.group.leader(), "T", queues=1, size=10_000, tag=f"m{attempt}")
        load.run(10)
        load.drain()
        acked.update(load.acked.items())
        west.await_copy_of(east)
        member.kill()
        position = page_of(member, acked[0, len(acked) - 5]) * PAGE
        saved = (member.store / "raft/checkpoint").read_bytes()
        if all(int(end) < position for end in re.findall(rb"queuesApplied\W+(\d+)", saved)):
            east.link.cut()
            member.expect_errors = (*ERRORS, "tierAcceptLossBefore")
            overwrite(log_file(member), position, GARBAGE)
            return east, west, member, acked
        member.start()
    raise AssertionError("each crash came after a checkpoint")


@test("standby.a-crashed-primary-does-not-start-without-a-corrupt-record", speed=Speed.LONG)
def crashed_primary(context):
    east, west, primary, acked = crash_with_corruption(context, 0)
    with contextlib.suppress(StartError):
        primary.start()
        raise AssertionError("the primary has started")
    consent = re.search(r"promote a standby.*(tierAcceptLossBefore=\d+)", primary.log_text())[1]
    west.await_state("disconnected")
    west.promote()
    east.link.heal()
    primary.settings.append(consent)
    primary.start()
    east.await_state("fenced")
    east.change("rejoin", "following")
    east.take_over_from(west)
    check_consumer(primary, "T", acked)


@test("standby.a-crashed-standby-keeps-the-records-after-a-corrupt-one", speed=Speed.LONG)
def crashed_standby(context):
    _, west, standby, acked = crash_with_corruption(context, 1)
    standby.start()
    west.await_problem("commitlog/truncated")
    until("the registration", west.listed)
    assert "commitlog/truncated" in at(west, "standby", "promote", status=2).stdout
    [loss] = result(west, "standby", "promote", "--accept-loss")["loss"]
    assert "commitlog/truncated" in loss["problem"]
    standby.stop()
    standby.start()
    [kept] = standby.store.glob("commitlog/truncated-*/0*")
    assert acked[max(acked)] in kept.read_bytes()


@test("standby.a-corrupt-record-that-was-not-copied-prevents-a-switch", speed=Speed.LONG)
def not_copied(context):
    east, west = two_sites(context, SMALL_FILES, linked=True)
    primary = east.front()
    east.link.cut()
    acked = fill_queue(primary, "T", 20, size=10_000)
    page = page_of(primary, acked[0, 5])
    intact = log_file(primary).read_bytes()[page * PAGE :][:PAGE]
    corrupt(primary, page)
    east.link.heal()
    for site in east, west:
        site.await_problem("cannot copy past corrupt records at site east")
    accept_loss(east)
    assert "cannot copy past corrupt records" in east.ask("switch", to="west").remark
    overwrite(log_file(primary), page * PAGE, intact)
    west.await_copy_of(east)
    until("the end of the problem", lambda: not east.status()["problem"] and not west.status()["problem"])
    west.take_over_from(east)
    check_consumer(west.front(), "T", acked)


@test("standby-commands.an-expired-surplus-needs-consent-and-each-fork-has-its-file", speed=Speed.LONG)
def expired_surplus(context):
    east, west = two_sites(context, SMALL_FILES, "fileReservedTime=0", linked=True)

    def lose_and_promote(body, filler):
        east.link.cut()
        west.await_state("disconnected")
        if filler:
            fill_queue(east.front(), "filler", filler, size=10_000)
            delete_old_files(east.group, east.front())
        with east.session() as client:
            client.send_bytes("T", body)
        west.promote()
        east.link.heal()
        east.await_state("fenced")

    lose_and_promote(b"first incident", 0)
    [first] = result(east, "standby", "rejoin", "--save", context.work / "first")["surplus"]["sets"]
    east.take_over_from(west)
    west.await_copy_of(east)
    lose_and_promote(b"second incident", 300)
    file = context.work / "second"
    assert "--accept-loss" in at(east, "standby", "rejoin", "--save", file, status=1).stderr
    assert east.status()["state"] == "fenced" and not file.exists()
    [second] = result(east, "standby", "rejoin", "--accept-loss", "--save", file)["surplus"]["sets"]
    assert second["missingBytes"] > 0 and second["otherForks"] == [first["fork"]], second
    assert "second incident" in file.read_text() and "first incident" not in file.read_text()

    again = ("standby", "surplus", context.work / "again", "--broker", "broker-a", "--fork")
    assert "no surplus of a fork at 1" in at(east, *again, 1, status=3).stderr
    at(east, *again, first["fork"])
    assert (context.work / "again").read_text() == (context.work / "first").read_text()

# SPDX-License-Identifier: Apache-2.0
"""Corrupt and expired records at two sites."""

import time

from backup_tests import back_up, restored
from harness.broker import pull
from harness.runner import test
from harness.sites import two_sites
from harness.tiered_sets import send as send_one
from harness.wait import until
from repair_tests import ERRORS, GARBAGE, PAGE, check_consumer, log_file, overwrite, send, tiered_settings
from snapshot_tests import delete_old_files
from standby_command_tests import at, result
from tier_tests import offload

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
    acked = send(east.front(), "T", size=10_000)
    check_consumer(east.front(), "T", acked)  # creates the group
    west.await_copy_of(east)
    return east, west, acked


def next_offset(member, offset):
    with member.connect() as client:
        return int(pull(client, "T", 0, offset).ext.get("nextBeginOffset", offset))


def page_of(member, body):
    return log_file(member).read_bytes().index(body) // PAGE + 1


@test("standby.sites-repair-corrupt-records-from-each-other")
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


@test("standby.an-upload-takes-a-corrupt-record-from-the-standby")
def upload(context):
    east, west = two_sites(context, *tiered_settings(context), linked=True)
    primary = east.front()
    acked = send(primary, "T", 50, size=10_000)  # less than a file, so nothing is uploaded yet
    west.await_copy_of(east)
    corrupt(primary, page_of(primary, acked[0, 5]))
    west.await_copy_of(east)
    offload(primary)
    assert "source=the other site" in primary.log_text()
    check_consumer(primary, "T", acked)


@test("standby.only-the-primary-gives-up-a-corrupt-record")
def losses(context):
    east, west, acked = filled_sites(context)
    primary, standby = east.front(), west.front()
    page = page_of(primary, acked[0, 5])
    for member in primary, standby:
        corrupt(member, page)
    west.await_copy_of(east)
    until("the primary to skip the record", lambda: next_offset(primary, 5) > 5)
    west.await_problem("waiting for a copy from the other site")
    assert next_offset(standby, 5) == 5

    # The standby has this record, but stays away.
    east.link.cut()
    began = time.monotonic()
    corrupt(primary, page_of(primary, acked[0, 50]))
    east.wait("the primary to skip the record", lambda: next_offset(primary, 50) > 50)
    assert time.monotonic() - began > 60


@test("standby-commands.an-expired-surplus-needs-consent-and-each-fork-has-its-file")
def expired_surplus(context):
    east, west = two_sites(context, SMALL_FILES, "fileReservedTime=0", linked=True)

    def lose_and_promote(body, filler):
        east.link.cut()
        west.await_state("disconnected")
        if filler:
            send(east.front(), "filler", filler, size=10_000)
            delete_old_files(east.group, east.front())
        with east.front().connect() as client:
            send_one(client, "T", body)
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

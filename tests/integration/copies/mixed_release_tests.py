# SPDX-License-Identifier: Apache-2.0
"""Sites and backups across an upgrade from the release in GANTRY_EARLIER_BIN_DIR."""


from acknowledged import Acknowledged
from harness.broker import BINARIES, check_acked
from harness.rolling import earlier_binaries
from harness.runner import Speed, test
from harness.sites import Site
from harness.stores import back_up, filled


@test("upgrade.two-sites-and-their-backup", speed=Speed.LONG)
def two_sites(context):
    earlier, place = earlier_binaries(), context.work / "backup"
    east, west = (Site(context, name) for name in ("east", "west"))
    [first] = east.add_set(west, "primary", "forwardAfterStopMillis=0").members
    [second] = west.add_set(east, "standby", "forwardAfterStopMillis=0").members
    acked = Acknowledged()

    def restart(member, binaries, primary, standby):
        member.kill()
        member.binaries = binaries
        member.start()
        primary.await_state("primary")
        acked.update(filled(primary.group.leader(), 20, f"m{len(acked)}-"))
        standby.await_copy_of(primary)
        back_up(primary.front(), place)

    second.binaries = earlier
    second.start()
    restart(first, earlier, east, west)
    restart(second, BINARIES, east, west)
    restart(first, earlier, east, west)  # a term that the two releases must compare
    restart(second, earlier, east, west)  # the rollback of a standby
    restart(second, BINARIES, east, west)
    west.change("switch", "primary", to="west")
    east.await_state("outdated")
    second.kill()
    second.start()  # the earlier release goes on storing, also after a term of this one
    west.await_state("primary")
    acked.update(filled(west.group.leader(), 20, "outdated"))
    east.wait("the stored copy", lambda: east.status()["end"] >= west.status()["end"] and east.status()["state"] == "outdated")
    restart(first, BINARIES, west, east)
    east.take_over_from(west)
    check_acked(east.front(), "T", acked)

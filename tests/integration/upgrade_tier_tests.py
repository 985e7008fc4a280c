# SPDX-License-Identifier: Apache-2.0
"""Rolling upgrades of a broker set with tiered storage."""

from harness.broker import check_acked
from harness.rolling import RollingSet
from harness.runner import Speed, test
from harness.tiered_sets import PLACE, SETTINGS, Site, fill_files, log_of, recovery_point, uploads
from harness.tool import gantry
from harness.transactions import NO_CHECKS


def offload_step(rolling, step, level=None):
    """Runs a step, and waits until the earlier steps' messages are only in the bucket.

    The step's own open transactions may keep the rest of the local log."""
    group = rolling.group
    end = log_of(group.leader())["end"]
    fill_files(group.leader(), 2)
    rolling.live(step, level)
    fill_files(group.leader(), 3)
    uploads(group.leader())
    group.until("the local logs to be trimmed", lambda: all(log_of(m)["begin"] >= end for m in group.members))
    for member in group.members:
        for topic, acked in rolling.kept.items():
            check_acked(member, topic, acked)


@test("upgrade.with-tiered-storage", speed=Speed.LONG)
def with_tiered_storage(context):
    """Each release reads the other's segments, also after a rollback. A restore from the bucket has every message."""
    site = Site(context)
    rolling = RollingSet(context, *SETTINGS, f"tierPlace={PLACE}", NO_CHECKS, inside=site.inside)
    group = rolling.group
    with rolling:
        rolling.live("before")
        offload_step(rolling, "earlier-uploads")
        member = rolling.waiting()[0]
        rolling.upgrade(member)
        rolling.lead(member)
        offload_step(rolling, "this-uploads")
        fill_files(member, 2)  # the kill may interrupt an upload
        rolling.restart(member, rolling.earlier, kill=True)
        rolling.lead(member)
        offload_step(rolling, "rolled-back")
        while waiting := rolling.waiting():
            rolling.upgrade(waiting[0])
        offload_step(rolling, "after", rolling.risen())
    rolling.check()
    gantry(rolling.namesrv.address, "tier", "check", "--read", env=site.s3.variables)

    fill_files(group.leader(), 2)
    recovery_point(group.leader())
    for member in group.members:
        member.stop()
    rolling.check_member(site.restored(NO_CHECKS).leader())

# SPDX-License-Identifier: Apache-2.0
"""A standby site and a drill, with the primary's bucket."""

import time

from harness import tiered_sets
from harness.broker import check_acked
from harness.runner import Speed, test
from harness.sites import Site, surplus_of, two_sites
from harness.stores import filled
from harness.tiered_sets import FAILURES, PLACE, SETTINGS, log_of, purge, recovery_point, uploads
from harness.wait import until

TIERED = (*SETTINGS, f"tierPlace={PLACE}", "tierDeleteAfter=1", "tierRecoveryInterval=1")


def with_bucket(context):
    bucket = tiered_sets.Site(context)
    east, west = two_sites(context, *TIERED, linked=True, inside=bucket.inside)
    for broker in context.brokers:
        broker.expect_errors = FAILURES
    acked = filled(east.front(), 1500)
    uploads(east.front())
    until("the standby to trim its log", lambda: log_of(west.front())["begin"] > 0, 60)
    west.await_copy_of(east)
    return bucket, east, west, acked


@test("standby.neither-site-deletes-segments-that-the-other-needs", speed=Speed.LONG)
def deletions(context):
    bucket, east, west, acked = with_bucket(context)
    first_owner = bucket.owner()
    west.take_over_from(east)
    check_acked(west.front(), "T", acked)
    assert bucket.owner() == first_owner
    needed = bucket.objects("/segments/").keys()
    east.link.cut()
    unshared = filled(west.front(), 1000, "unshared")
    uploads(west.front())
    purge(west.front(), "T")
    for number in range(8):  # several times tierDeleteAfter, and enough for older recovery points to go
        west.front().create_topic(f"tick{number}")
        recovery_point(west.front())
    assert needed <= bucket.objects("/segments/").keys()
    east.promote()
    check_acked(east.group.leader(), "T", acked)
    east.link.heal()
    west.await_state("fenced")
    west.change("rejoin", "following")
    assert sorted(surplus_of(west)) == sorted(unshared.values())
    until("the takeover of the prefix", lambda: bucket.owner() != first_owner, 90)
    check_acked(west.front(), "T", acked)
    purge(east.front(), "T")
    until("the deletion", lambda: not needed & bucket.objects("/segments/").keys(), 90)


@test("standby.a-drill-leaves-no-trace", speed=Speed.LONG)
def drill(context):
    bucket, east, west, acked = with_bucket(context)
    assert "further standby" in west.ask("drill").remark
    test_site = Site(context, "drill")
    test_site.add_set(east, "standby", *TIERED, "tierTakeOver=true", inside=bucket.inside).start()
    test_site.await_copy_of(east)
    west.take_over_from(east)
    test_site.await_problem("let sitePeer name site west")
    assert "is a standby too" in test_site.ask("promote", acceptLoss="true").remark
    east.take_over_from(west)
    test_site.await_copy_of(east)
    owner, folders = bucket.owner(), {key.split("/")[2] for key in bucket.objects("")}
    test_site.change("drill", "drill")
    copy = test_site.group.leader()
    check_acked(copy, "T", acked)
    filled(copy, 1000, "drill")
    purge(copy, "T")
    time.sleep(5)  # several heartbeats and deletion delays
    assert (bucket.owner(), {key.split("/")[2] for key in bucket.objects("")}) == (owner, folders)
    assert [(one["site"], one["state"], one["era"]) for one in east.listed()] == [("east", "primary", 3)]
    assert east.names.master("T") == east.front().address and test_site.names.master("T") == copy.address
    assert "cannot become the primary" in test_site.ask("promote", acceptLoss="true").remark
    west.take_over_from(east)
    check_acked(west.front(), "T", acked)

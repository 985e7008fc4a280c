# SPDX-License-Identifier: Apache-2.0
"""A backup or recovery point goes only if another copy continues it."""

import json
import shutil

from harness import tiered_sets
from harness.broker import check_acked
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.sites import two_sites
from harness.stores import NOBODY, back_up, filled, restored
from harness.tiered_sets import FAILURES, PLACE, SETTINGS, log_of, recovery_point, status, trim_beyond, uploads
from harness.tool import gantry
from harness.wait import until

TIERED = (*SETTINGS, f"tierPlace={PLACE}", "tierDeleteAfter=1")
EXPIRING = ("mappedFileSizeCommitLog=1048576", "maxMessageSize=400000", "fileReservedTime=0")


def names_in(place):
    return [json.loads(line)["name"] for line in gantry(NOBODY, "backup", place, "--list", "--json").stdout.splitlines()]


def restore_named(place, name, store, broker="broker-a", **options):
    return gantry(NOBODY, "restore", place, "--name", name, "--broker", broker, "--to", store, **options)


@test("lineage.keep-spares-the-backups-of-a-lost-set")
def lost_set(context):
    names, place = NameServer(context), context.work / "backups"
    kept, lost = (context.broker(f"brokerName=broker-{name}", f"namesrvAddr={names.address}", store=name) for name in "ab")

    def run(name):
        return gantry(names.address, "backup", place, "--keep", "1", "--name", name).stderr

    for broker in kept, lost:
        broker.start()
    acked = filled(lost, 10)
    until("both sets", lambda: "broker-b" in gantry(names.address, "cluster").stdout)
    run("monday")
    lost.stop()
    shutil.rmtree(lost.store)
    assert "monday is kept for broker-b" in run("tuesday")
    restore_named(place, "latest", context.work / "b", "broker-b")
    lost.start()
    filled(lost, 50, "longer")
    assert "another broker set" in run("wednesday")
    assert names_in(place) == ["monday", "wednesday"]
    restore_named(place, "latest", context.work / "restored-a")
    assert "monday, wednesday" in restore_named(place, "latest", context.work / "no", "broker-b", status=1).stderr
    lost.stop()
    shutil.rmtree(lost.store)
    restore_named(place, "monday", lost.store, "broker-b")
    lost.start()
    check_acked(lost, "T", acked)


@test("lineage.an-interrupted-backup-stays-while-it-is-a-sets-last")
def interrupted(context):
    place = context.work / "backups"
    lost, fresh = (context.broker(store=name) for name in "ab")
    lost.start()
    back_up(lost, place, "--name", "partial")
    entry = place / "catalog/partial.json"
    entry.write_text(json.dumps({**json.loads(entry.read_text()), "startedMs": 1, "completedMs": 0}))
    fresh.start()
    back_up(fresh, place, "--name", "foreign", "--keep", "1")
    assert "incomplete" in restore_named(place, "partial", context.work / "restored").stderr
    back_up(lost, place, "--name", "whole", "--keep", "1")
    assert names_in(place) == ["foreign", "whole"]


@test("lineage.a-damaged-entry-affects-only-itself")
def damaged(context):
    broker, place = context.broker(), context.work / "backups"
    broker.start()
    for name in "abcd":
        back_up(broker, place, "--name", name)
    (place / "catalog/a.json").write_text("")
    (place / "catalog/notes (copy).json").write_text("{}")
    (place / "b/broker-a/manifest.json").write_text("{")
    assert "a.json is damaged" in gantry(NOBODY, "backup", place, "--list").stderr
    assert "a.json is damaged" in gantry(NOBODY, "backup", place, "--verify", status=1).stderr
    for name in ("a", "c", "latest"):
        restore_named(place, name, context.work / f"from-{name}")
    back_up(broker, place, "--name", "e", "--keep", "1")
    assert names_in(place) == ["a", "b", "e"]


@test("lineage.a-restored-copy-does-not-replace-its-originals-backup")
def drill(context):
    broker, place = context.broker(), context.work / "backup"
    broker.start()
    filled(broker, 10)
    back_up(broker, place)
    assert "restored copy" in back_up(restored(context, place).leader(), place, status=1).stderr
    filled(broker, 10, "later")
    back_up(broker, place)


@test("lineage.a-start-from-an-older-copy-leaves-the-later-backups")
def older_copy(context):
    broker, series, incremental = context.broker(*EXPIRING), context.work / "series", context.work / "incremental"
    broker.start()
    back_up(broker, series, "--name", "shared")
    broker.stop()
    shutil.copytree(broker.store, context.work / "copy")
    broker.start()
    filled(broker, 10)
    back_up(broker, series, "--name", "lost")
    back_up(broker, incremental)
    end = log_of(broker)["end"]
    broker.stop()
    broker.store = context.work / "copy"
    broker.start()  # with the same term, at the same position
    filled(broker, 700, "filler")
    trim_beyond(broker, end)
    assert "branched off" in back_up(broker, incremental, status=1).stderr
    back_up(broker, series, "--name", "current", "--keep", "1")
    assert names_in(series) == ["lost", "current"]


@test("lineage.backups-go-on-after-a-switch-and-stop-short-of-a-promotions-loss", speed=Speed.LONG)
def sites(context):
    east, west = two_sites(context, *EXPIRING)
    series, incremental = context.work / "series", context.work / "incremental"
    back_up(east.front(), series, "--name", "east")
    back_up(east.front(), incremental)
    west.take_over_from(east)
    end = log_of(west.front())["end"]
    filled(west.front(), 700)
    trim_beyond(west.front(), end)
    back_up(west.front(), incremental)
    back_up(west.front(), series, "--name", "west", "--keep", "1")
    east.await_copy_of(west)
    east.kill()
    filled(west.front(), 10, "unshared")
    back_up(west.front(), series, "--name", "unshared")
    west.kill()
    east.start()
    east.promote()
    back_up(east.group.leader(), incremental)
    back_up(east.front(), series, "--name", "promoted", "--keep", "1")
    assert names_in(series) == ["unshared", "promoted"]
    restore_named(series, "latest", context.work / "latest")


@test("lineage.a-backup-that-copies-less-replaces-no-whole-one", speed=Speed.LONG)
def local_only(context):
    site, place = tiered_sets.Site(context), context.work / "backups"
    broker = site.started()
    filled(broker, 500)
    uploads(broker)
    back_up(broker, place, "--name", "whole")
    assert "would displace" in back_up(broker, place, "--name", "whole", "--local-only", status=1).stderr
    assert "lacks segments" in back_up(broker, place, "--name", "local", "--keep", "1", "--local-only").stderr
    restore_named(place, "whole", context.work / "restored")
    site.tool("backup", place, "--verify", "--name", "whole")


@test("lineage.a-backup-that-refers-to-segments-replaces-none-with-their-messages", speed=Speed.LONG)
def offloaded_since(context):
    series, whole, local = (context.work / name for name in ("series", "whole", "local"))
    broker = tiered_sets.Site(context).started()
    filled(broker, 10)
    for place, *options in (series, "--name", "whole"), (whole,), (local, "--local-only"):
        back_up(broker, place, *options)
    filled(broker, 700, "filler")
    trim_beyond(broker, 0)
    assert "would displace" in back_up(broker, whole, "--local-only", status=1).stderr
    assert "lacks segments" in back_up(broker, series, "--name", "local", "--keep", "1", "--local-only").stderr
    back_up(broker, local, "--local-only")


@test("lineage.a-backup-that-shares-a-corrupt-segment-replaces-no-intact-one", speed=Speed.LONG)
def corrupt_pool(context):
    broker, place = tiered_sets.Site(context).started(), context.work / "backups"
    filled(broker, 10)
    back_up(broker, place, "--name", "local")
    back_up(broker, place)
    filled(broker, 700, "filler")
    trim_beyond(broker, 0)
    back_up(broker, place, "--name", "offloaded")
    for part in place.glob("tier-segments/**/part-0"):
        part.write_bytes(bytes(byte ^ 1 for byte in part.read_bytes()))
    assert "local is kept" in back_up(broker, place, "--name", "newest", "--keep", "2").stderr
    back_up(broker, place)  # copies the segment again that replaces its log
    back_up(broker, place, "--name", "repaired", "--keep", "1")
    assert names_in(place) == ["repaired"]


@test("lineage.the-newest-backup-is-not-a-later-copy-of-an-older-state", speed=Speed.LONG)
def lagging_copy(context):
    east, west = two_sites(context)
    place = context.work / "backups"
    west.kill()
    acked = filled(east.front(), 10)
    back_up(east.front(), place, "--name", "primary")
    east.kill()
    west.start()
    west.await_state("disconnected")
    back_up(west.front(), place, "--name", "standby")
    broker = context.broker(store="restored")
    restore_named(place, "latest", broker.store)
    broker.start()
    check_acked(broker, "T", acked)


@test("lineage.the-newest-recovery-point-is-not-the-longest", speed=Speed.LONG)
def points(context):
    site = tiered_sets.Site(context)
    broker = site.started("tierDeleteAfter=1")
    recovery_point(broker)
    broker.stop()
    shutil.copytree(broker.store, context.work / "copy")
    broker.start()
    lost = filled(broker, 100, "lost")
    recovery_point(broker)
    broker.stop()
    broker.store = context.work / "copy"
    broker.start()
    current = filled(broker, 1, "current")
    until("the older points to go", lambda: recovery_point(broker) or len(status(broker)["strandedPoints"]) == 1)
    [stranded] = status(broker)["strandedPoints"]
    broker.stop()
    check_acked(site.restored().leader(), "T", current)
    check_acked(site.restored(source=(PLACE, "--tier", "--at", str(stranded["madeMs"]))).leader(), "T", lost)


def behind_the_bucket(context, is_tiered_at_first):
    bucket = tiered_sets.Site(context)
    east, west = two_sites(context, *(TIERED if is_tiered_at_first else SETTINGS), inside=bucket.inside)
    primary = east.front()
    west.kill()
    for broker in context.brokers:
        broker.expect_errors = FAILURES
        broker.settings += TIERED
    primary.stop()
    primary.start()
    acked = filled(primary, 100)
    recovery_point(primary)
    owner = bucket.owner()
    east.kill()
    west.start()
    west.await_state("disconnected")
    assert f"--lineage {owner}" in gantry(west.names.address, "standby", "promote", status=2).stdout
    west.promote()
    until("the takeover", lambda: bucket.owner() != owner, 90)
    until("the former owner's last point", lambda: status(west.front())["strandedPoints"], 60)
    assert f"--lineage {owner}" in gantry(west.names.address, "tier", "status").stdout
    assert len(bucket.objects(f"{owner}/recovery/points/")) == 1
    check_acked(bucket.restored(source=(PLACE, "--tier", "--lineage", owner)).leader(), "T", acked)


@test("standby.a-promotion-names-and-keeps-a-later-recovery-point", speed=Speed.LONG)
def later_point(context):
    behind_the_bucket(context, True)


@test("standby.takes-the-prefix-over-without-having-seen-tiering-begin", speed=Speed.LONG)
def before_tiering(context):
    behind_the_bucket(context, False)

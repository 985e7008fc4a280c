# SPDX-License-Identifier: Apache-2.0
"""Named backups and their retention."""

import json

from backup_tests import bucket
from harness.broker import check_acked
from harness.group import Group
from harness.runner import Speed, test
from harness.stores import NOBODY, back_up, filled, restore
from harness.tool import gantry


def listed(place, **options):
    return [
        json.loads(line)["name"] for line in gantry(NOBODY, "backup", place, "--list", "--json", **options).stdout.splitlines()
    ]


def restore_named(place, store, *words, **options):
    return gantry(NOBODY, "restore", place, "--broker", "broker-a", "--to", store, *words, **options)


def retention(context, place, **options):
    broker = context.broker()
    broker.start()
    loads = []
    for name in ("first", "second", "third"):
        loads.append(filled(broker, count=20, tag=name))
        back_up(broker, place, "--name", name, "--keep", "2", **options)
    assert listed(place, **options) == ["second", "third"]
    restore(f"{place}/first", context.work / "gone", status=3, **options)
    assert "it has third, second" in restore_named(place, context.work / "gone", "--name", "first", status=3, **options).stderr

    group = Group.of_one(context)
    group.members[0].store = context.work / "restored"
    restore_named(place, group.members[0].store, "--name", "latest", "--sets", "broker-a", **options)
    group.start()
    for acked in loads:
        check_acked(group.leader(), "T", acked)
    for name in ("new-1", "new-2"):
        back_up(group.leader(), place, "--name", name, "--keep", "1", **options)
    assert listed(place, **options) == ["second", "third", "new-2"], "another cluster's backups must stay"
    refusal = restore_named(place, context.work / "gone", "--name", "latest", status=None, **options)
    assert refusal.returncode != 0 and "backups of 2 clusters" in refusal.stderr and "third, new-2" in refusal.stderr, refusal


@test("backup.retention-in-a-directory")
def in_a_directory(context):
    retention(context, context.work / "backups")
    assert sorted(path.name for path in (context.work / "backups").iterdir()) == ["catalog", "new-2", "second", "third"]


@test("backup.retention-in-a-bucket", speed=Speed.LONG)
def in_a_bucket(context):
    retention(context, "s3://backups/message queue+1", env=bucket(context))


@test("backup.an-incomplete-one-is-neither-restored-nor-counted")
def incomplete(context):
    place, store = context.work / "backups", context.work / "restored"
    broker = context.broker()
    broker.start()
    filled(broker, count=20)
    back_up(broker, place, "--name", "good", "--keep", "1")
    assert (
        "broker-b is not registered" in back_up(broker, place, "--keep", "1", "--sets", "broker-a", "broker-b", status=3).stderr
    )
    for name in ("../up", "catalog", "latest"):
        assert "cannot name a backup" in back_up(broker, place, "--name", name, status=1).stderr
    assert "--list makes no backup" in gantry(NOBODY, "backup", place, "--list", "--keep", "1", status=2).stderr
    (place / "broken").write_text("a file in the way")
    back_up(broker, place, "--name", "broken", "--keep", "1", status=1)
    assert listed(place) == ["broken", "good"]

    assert (
        "but the new cluster has"
        in restore_named(place, store, "--name", "latest", "--sets", "broker-a", "broker-b", status=1).stderr
    )
    assert "add --name latest" in restore_named(place, store, status=None).stderr
    assert "does not exist" in gantry(NOBODY, "backup", f"{place}-typo", "--list").stderr
    restore_named(place, store, "--name", "latest")
    assert "nothing is restored" in restore_named(place, store, "--name", "absent", "--keep-existing").stderr

    (place / "broken").unlink()
    entry = place / "catalog" / "broken.json"
    entry.write_text(json.dumps({**json.loads(entry.read_text()), "startedMs": 1}))
    back_up(broker, place, "--name", "next", "--keep", "2")
    assert listed(place) == ["good", "next"]

# SPDX-License-Identifier: Apache-2.0
"""A backup of a set with tiered storage is complete by itself."""

import json
import os

from harness.broker import read_queue
from harness.codes import Request, Response
from harness.runner import test
from harness.session import Session
from harness.tiered_sets import PLACE, Site, offload, purge, recovery_point, status, uploads
from harness.tool import gantry
from harness.wait import until


def filled(site):
    broker, sent = site.started("tierDeleteAfter=0"), {"orders": [], "clicks": []}
    with Session(broker.address) as client:
        for _ in range(20):
            for topic, size in (("orders", 100), ("clicks", 100_000)):
                sent[topic].append(os.urandom(size))
                client.send_bytes(topic, sent[topic][-1])
    offload(broker)
    uploads(broker)
    return broker, sent


def back_up(broker, place, *options, **more):
    """Without the credentials of the tierPlace."""
    done = gantry("127.0.0.1:1", "backup", place, "--json", "--broker", "broker-a", "--from", broker.address, *options, **more)
    return json.loads(done.stdout.splitlines()[0]) if done.returncode == 0 else done.stderr


def messages(broker):
    return {topic: list(read_queue(broker, topic, 0).values()) for topic in ("orders", "clicks")}


@test("tier-backup.outlives-rewrites-and-the-bucket")
def complete(context):
    site, place = Site(context), context.work / "backups"
    broker, sent = filled(site)
    assert back_up(broker, place, "--name", "a")["copiedSegmentBytes"] == status(broker)["storedBytes"]
    assert back_up(broker, place, "--name", "b")["copiedSegmentBytes"] == back_up(broker, place)["copiedSegmentBytes"] == 0
    purge(broker, "clicks")
    until("the rewrites", lambda: site.size("/segments/") < 100_000)
    back_up(broker, place)
    back_up(broker, place, "--name", "c", "--keep", "2")
    assert site.tool("backup", place, "--verify").stdout.count(", complete.") == 3

    empty, source = Site(context, "empty"), (place, "--name", "b")
    empty.s3.fault = lambda request: request.refuse(403, "AccessDenied")
    staged = empty.restored(source=source).leader()
    assert messages(staged) == sent and status(staged)["stagedCount"] > 0
    empty.s3.fault = lambda _: False
    recovery_point(staged)
    assert not (staged.store / "restored-segments").exists()
    assert messages(empty.restored().leader()) == sent

    direct = site.restored("tierDeleteAfter=0", source=(*source, "--tier-place", PLACE))
    assert direct.report["stagedBytes"] == 0 and messages(direct.leader()) == sent
    assert site.owner() == status(broker)["lineage"]

    back_up(broker, place, "--name", "d", "--keep", "1")
    pooled = sum(path.stat().st_size for path in (place / "tier-segments").rglob("*") if path.is_file())
    assert pooled == status(broker)["storedBytes"]


@test("tier-backup.names-what-is-damaged-or-missing")
def damaged(context):
    site, whole, local = Site(context), context.work / "whole", context.work / "local"
    broker, sent = filled(site)
    back_up(broker, whole)
    assert back_up(broker, local, "--local-only")["segmentBytes"] == 0
    assert "would displace" in back_up(broker, whole, "--local-only", status=None)
    site.tool("backup", local, "--verify")
    assert messages(site.restored(source=(local,)).leader()) == sent

    upload = status(broker, segmentsFrom="0")["segments"][0]["upload"]
    part = whole / "tier-segments/broker-a" / upload / "part-0"
    part.write_bytes(part.read_bytes()[::-1])
    assert upload in site.tool("backup", whole, "--verify", status=1).stdout
    assert upload in site.tool("restore", whole, "--broker", "broker-a", "--to", context.work / "no", status=1).stderr
    assert site.restored(source=(whole, "--accept-damage")).report["missingSegments"] == [upload]
    part.unlink()
    back_up(broker, whole)
    site.tool("backup", whole, "--verify")

    key = f"tier/broker-a/{upload}/part-0"
    site.s3.objects[key] = site.s3.objects[key][::-1]
    assert "--accept-damage" in back_up(broker, context.work / "new", status=1)
    del site.s3.objects[key]
    back_up(broker, whole)  # keeps the good copy
    site.tool("backup", whole, "--verify")
    assert upload in site.tool("backup", local, "--verify", status=1).stdout
    assert site.restored(source=(local,)).report["missingSegments"] == [upload]
    with Session(broker.address) as client:
        for name in ("owner", f"{upload}/../../../owner", f"{upload}/..", upload):
            assert "no such segment" in client.call(Request.GANTRY_READ_SEGMENT, object=name, at=0, bytes=1).remark


@test("tier-backup.the-destination-and-the-tier-have-their-own-servers")
def two_servers(context):
    site, backups, new = Site(context), Site(context, "backups"), Site(context, "new")
    broker, sent = filled(site)
    back_up(broker, "s3://mq", env=backups.s3.variables)
    backups.tool("backup", "s3://mq", "--verify")
    variables = backups.s3.variables | {f"TIER_{name}": value for name, value in new.s3.variables.items()}
    (copy,) = new.group().members
    gantry("127.0.0.1:1", "restore", "s3://mq", "--tier-place", PLACE, "--broker", "broker-a", "--to", copy.store, env=variables)
    right, copy.inside = copy.inside, broker.inside
    copy.start()
    until("the refusal of the original's bucket", lambda: "lacks this one's segment" in status(copy)["error"])
    copy.stop()
    copy.inside = right
    copy.start()
    assert messages(copy) == sent


@test("tier-backup.messages-past-their-retention-do-not-expire-at-once")
def past_retention(context):
    site, place = Site(context), context.work / "backup"
    broker, sent = filled(site)
    back_up(broker, place)
    copy = site.restored("tieredStoreFileReservedTime=0", "fileReservedTime=0", source=(place,)).leader()
    purge(copy, "clicks")  # its rewrite follows a round of expiry
    until("the rewrite", lambda: status(copy)["storedBytes"] < 100_000)
    assert messages(copy)["orders"] == sent["orders"]
    with Session(copy.address) as client:
        client.configure("tierDeleteAfter=0")
        until("the expiry",
              lambda: client.call(Request.DELETE_EXPIRED_COMMITLOG).code == Response.SUCCESS and not messages(copy)["orders"])


@test("tier-backup.a-run-never-deletes-a-later-one")
def overlapping(context):
    place, broker = context.work / "backups", Site(context).started()
    back_up(broker, place, "--name", "later")
    entry = json.loads((place / "catalog/later.json").read_text())
    (place / "catalog/later.json").write_text(json.dumps({**entry, "completedMs": entry["completedMs"] + 600_000}))
    back_up(broker, place, "--name", "earlier", "--keep", "1")
    assert sorted(path.stem for path in (place / "catalog").iterdir()) == ["earlier", "later"]

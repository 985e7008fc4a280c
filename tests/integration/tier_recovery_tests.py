# SPDX-License-Identifier: Apache-2.0
"""Recovery points hold only what the segments lack, and a restored copy cannot harm its original."""

import os
import shutil
import time

from doctor_tests import findings
from harness.broker import check_acked, read_queue
from harness.codes import Response
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.session import HALF, Session
from harness.tiered_sets import FILE_BYTES, PLACE, Site, fill_files, log_of, offload, purge, recovery_point, status, uploads
from harness.tool import gantry
from harness.transactions import COMMIT, ROLLBACK
from harness.wait import until
from tier_tests import loaded, open_deleted_files

TAKES_OVER = ("tierTakeOver=true", "tierDeleteAfter=2")


def uploaded(broker):
    uploads(broker)
    recovery_point(broker)


@test("recovery-points.pending-records-survive-two-restores")
def pending(context):
    site, settings = Site(context), ("tierLocalTime=1h", "dedupWindow=1h", "recallMessageEnable=true")
    broker = site.started(*settings)
    with Session(broker.address) as client:
        client.create_topic("once", "+dedup=true")
        first = client.send_bytes("once", b"first", IDEMPOTENCY_KEY="k")
        halves = [client.send_bytes("half", b"half %d" % n, **HALF) for n in range(3)]
        assert client.try_end_transaction(halves[0]).code == Response.SUCCESS
        client.send_bytes("timer", b"past", TIMER_DELAY_MS="1")
        until("a timer", lambda: read_queue(broker, "timer", 0))
        recalled = client.send_bytes("timer", b"recalled", TIMER_DELAY_SEC="15", UNIQ_KEY="AB")
        client.recall("timer", recalled)
        client.send_bytes("timer", b"timer", TIMER_DELAY_SEC="16")
        delayed = [b"%d" % n + bytes(300_000) for n in range(16)]  # more than one piece
        for body in delayed:
            client.send_bytes("delayed", body, DELAY="18")
        fill_files(broker, 3)
        client.send_bytes("delayed", b"last", DELAY="18")
    for _ in range(2):
        uploaded(broker)
        broker.stop()
        broker.start()  # the next term continues the point
        uploaded(broker)
        broker.kill()
        group = site.restored(*settings, source=(PLACE, "--tier", "--lineage", newest_lineage(site)))
        assert group.report["bytes"] <= FILE_BYTES
        broker = group.leader()
        fill_files(broker, 2)
    joined = group.add_empty()
    joined.settings.append("messageDelayLevel=1s")
    joined.start()
    group.join(joined)
    group.converge()
    assert group.ask_leader("POST", f"/v1/raft/transfer?target={group.uuid(joined)}")[0] == 200
    until("the new member to lead", lambda: group.leader() is joined)
    with Session(joined.address) as client:
        assert client.send_bytes("once", b"again", IDEMPOTENCY_KEY="k")["msgId"] == first["msgId"]
        assert client.send_bytes("once", b"second")["queueOffset"] == "1"
        outcomes = ((halves[0], COMMIT), (halves[1], ROLLBACK), (halves[1], COMMIT), (halves[2], COMMIT), (halves[2], COMMIT))
        codes = [client.try_end_transaction(*outcome).code for outcome in outcomes]
        assert codes == [Response.SUCCESS, Response.SUCCESS, Response.SYSTEM_ERROR, Response.SUCCESS, Response.SUCCESS]
    for topic, wanted in (("half", [b"half 0", b"half 2"]), ("delayed", [*delayed, b"last"]), ("timer", [b"past", b"timer"])):
        until(topic, lambda topic=topic, wanted=wanted: list(read_queue(joined, topic, 0).values()) == wanted)


def newest_lineage(site):
    return next(key for key in reversed(site.s3.puts) if "/points/" in key).split("/")[2]


@test("recovery-points.stay-small-and-replace-lost-objects", speed=Speed.LONG)
def small(context):
    site, names = Site(context), NameServer(context)
    broker = site.started("tierDeleteAfter=0", f"namesrvAddr={names.address}")
    with Session(broker.address) as client:
        for n in range(16):
            client.send_bytes("T", b"%2000d" % n)
            recovery_point(broker)
    assert max(body.count(b"crc") for body in site.objects("/points/").values()) <= 6
    until("old pieces to go", lambda: len(site.objects("/recovery/")) <= 7)
    site.s3.objects.update({key: body[::-1] for key, body in site.objects(f"/recovery/{0:020}").items()})
    assert "point is corrupt" in gantry(names.address, "tier", "check", "--read", env=site.s3.variables, status=1).stdout
    for key in site.objects(f"/recovery/{0:020}"):
        del site.s3.objects[key]
    until("the first piece", lambda: site.objects(f"/recovery/{0:020}"))
    recovery_point(broker)
    assert len(read_queue(site.restored().leader(), "T", 0)) == 16


@test("recovery-points.a-stalled-one-holds-few-files-and-is-reported", speed=Speed.LONG)
def stalled(context):
    site, names = Site(context), NameServer(context)
    site.s3.fault = lambda request: request.command == "PUT" and "/recovery/" in request.key and request.refuse(503, "SlowDown")
    broker = site.started(f"namesrvAddr={names.address}")
    fill_files(broker, 20)
    until("the trim", lambda: log_of(broker)["begin"] > 17 * FILE_BYTES)
    until("deleted files to be closed", lambda: len(open_deleted_files(broker)) <= 3)
    until("the alert", lambda: broker.metric("gantry_tier_recovery_point_overdue") == 1, 60)
    assert ("tier-recovery-point", f"broker {broker.address}") in findings(names.address)
    assert "there is no recovery point" in gantry(names.address, "tier", "status").stdout
    site.s3.fault = lambda _: False
    recovery_point(broker)
    assert not status(broker)["recoveryOverdue"] and site.size("/recovery/") < 6 * FILE_BYTES


@test("takeover.waits-for-every-other-set-and-then-erases", speed=Speed.LONG)
def takeover(context):
    site = Site(context)
    original = site.started()
    acked = loaded(original)
    offload(original)
    uploaded(original)
    first, segments = site.owner(), site.objects("/segments/")
    successor = site.restored().leader()  # nobody has set the key
    drill = site.restored(*TAKES_OVER).leader()
    purge(drill, "T")
    other = status(successor)["lineage"]
    until("the drill to see both", lambda: all(lineage in status(drill)["ownership"] for lineage in (first, other)))
    original.kill()
    until("the lease to end", lambda: first not in status(drill)["ownership"], 90)
    assert site.owner() == first and segments.keys() <= site.objects("/segments/").keys()
    check_acked(successor, "T", acked)
    successor.kill()
    until("the takeover", lambda: site.owner() == status(drill)["lineage"], 90)
    until("the inherited objects to go", lambda: not site.objects(f"{first}/recovery/") and status(drill)["garbageCount"] == 0)
    assert not segments.keys() <= site.objects("/segments/").keys()


@test("takeover.earlier-points-stay-and-a-returning-owner-keeps-its-objects", speed=Speed.LONG)
def returning(context):
    site = Site(context)
    original = site.started()
    acked = loaded(original)
    offload(original)
    uploaded(original)
    original.kill()
    first, good_s = site.owner(), int(time.time()) + 1
    until("the next second", lambda: time.time() > good_s)
    second = site.restored("tierTakeOver=true").leader()
    purge(second, "T")
    until("the takeover", lambda: site.owner() != first, 90)
    at = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(good_s))
    third = site.restored("tierTakeOver=true", source=(PLACE, "--tier", "--at", at)).leader()
    check_acked(third, "T", acked)
    until("the third to wait for the second", lambda: f"heartbeat of {site.owner()}" in status(third)["ownership"])
    third.kill()

    original.start()
    until("the refusal", lambda: "has taken it over" in status(original)["error"])
    until("the second to notice", lambda: "is running again" in status(second)["ownership"])
    with Session(second.address) as client:
        client.configure("tierDeleteAfter=0")
    for _ in range(3):
        fill_files(second, 1)
        uploaded(second)
    check_acked(original, "T", acked)
    site.s3.objects["tier/broker-a/owner"] = f"\ufeff{first} \r\n".encode()
    offload(original)


@test("takeover.a-copied-store-deletes-nothing", speed=Speed.LONG)
def copied_store(context):
    site = Site(context)
    original = site.started()
    with Session(original.address) as client:
        client.send_bytes("T", os.urandom(300_000))
    offload(original)
    original.stop()
    (twin,) = site.group("tierDeleteAfter=0").members
    shutil.copytree(original.store, twin.store)
    original.start()
    twin.start()
    until("the report", lambda: "a copy of this store" in status(twin)["error"])
    purge(twin, "T")
    offload(twin)
    assert len(read_queue(original, "T", 0)) == 1

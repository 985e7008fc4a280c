# SPDX-License-Identifier: Apache-2.0
"""Full disks, full buckets, size limits and members with different settings lose nothing."""

import os

from doctor_tests import findings
from harness.broker import check_acked, read_queue
from harness.codes import Request, Response
from harness.disk import SmallDisk
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.session import HALF, READER, Session, bodies_of
from harness.tiered_sets import FILE_BYTES, Site, fill_files, log_of, offload, purge, recovery_point, status, uploads
from harness.wait import until
from tier_tests import loaded


@test("tier-space.an-outage-that-fills-the-disk-discards-nothing", speed=Speed.LONG)
def full_disk(context):
    site, disk = Site(context), SmallDisk(context.work, 96)
    try:
        group = site.group("tierLocalTime=1h", "messageDelayLevel=60s", "cleanFileForciblyEnable=true",
                           "diskSpaceCleanForciblyRatio=60", "diskSpaceWarningLevelRatio=65", "diskMaxUsedSpaceRatio=50")
        (broker,) = group.members
        broker.store = disk.path / "store"
        site.s3.fault = lambda request: request.refuse(403, "AccessDenied")
        group.start()
        until("tiering", lambda: status(broker)["enabled"])
        kinds = {"timer": {"TIMER_DELAY_SEC": 60}, "delayed": {"DELAY": 1}, "plain": {}}
        sent = {topic: [] for topic in kinds}
        with Session(broker.address) as client:
            half = client.send_bytes("half", b"half", **HALF)
            while client.call(Request.DELETE_EXPIRED_COMMITLOG).code == Response.SUCCESS and not log_of(broker)["diskFull"]:
                for topic, properties in kinds.items():
                    body = os.urandom(20_000 if properties else 300_000)
                    if client.try_send(topic, body, **properties).code == Response.SUCCESS:
                        sent[topic].append(body)
            assert log_of(broker)["begin"] == 0
            site.s3.fault = lambda _: False
            until("room for sends", lambda: log_of(broker)["begin"] > FILE_BYTES and not log_of(broker)["diskFull"], 90)
            until("the commit", lambda: client.try_end_transaction(half).code == Response.SUCCESS)
        for topic, wanted in {**sent, "half": [b"half"]}.items():
            until(topic, lambda t=topic, w=wanted: sorted(read_queue(broker, t, 0).values()) == sorted(w), 120)
    finally:
        disk.close()


@test("tier-space.a-full-bucket-recovers-and-stays-restorable", speed=Speed.LONG)
def full_bucket(context):
    site, orders = Site(context), []
    broker = site.started("tierDeleteAfter=2")
    with Session(broker.address) as client:
        for _ in range(45):
            client.send_bytes("clicks", os.urandom(250_000))
            orders.append(os.urandom(50_000))
            client.send_bytes("orders", orders[-1])
    offload(broker)
    uploads(broker)
    until("the reserve", lambda: site.objects("/reserve/"))
    recovery_point(broker)
    until("old points to go", lambda: len(site.objects("/points/")) == 1 and site.size("/recovery/") < 1.1 * FILE_BYTES)
    quota, held = site.size(), status(broker)["lineage"] + "/recovery/0"  # the point stays the newest

    def over_quota(request):
        is_over = site.size() + int(request.headers.get("Content-Length", 0)) > quota
        return request.command == "PUT" and (is_over or held in request.key) and request.refuse(403, "QuotaExceeded")

    site.s3.fault = over_quota
    with Session(broker.address) as client:
        later = [os.urandom(300_000) for _ in range(12)]
        for body in later:
            client.send_bytes("orders", body)
    purge(broker, "clicks")  # every segment also has other messages
    uploads(broker, 180)
    copy = site.restored()
    assert copy.report["missingSegments"] == [] and "was erased later" in copy.report["warnings"]
    assert list(read_queue(copy.leader(), "orders", 0).values()) == orders
    assert list(read_queue(broker, "orders", 0).values()) == orders + later


@test("tier-space.pending-records-do-not-defeat-the-local-limit")
def local_bytes(context):
    group = Site(context).group("tierLocalTime=6h", f"tierLocalBytes={4 * FILE_BYTES}", members=3)
    group.start()
    broker = group.leader()
    with Session(broker.address) as client:
        half = client.send_bytes("half", b"half", **HALF)
        client.send_bytes("timer", b"tomorrow", TIMER_DELAY_SEC="86400")
        client.send_bytes("delayed", b"later", DELAY="18")
    for _ in range(3):
        fill_files(broker, 7)
        until("the limit", lambda: status(broker)["localBytes"] <= 4 * FILE_BYTES)
    broker.stop()
    with Session(group.leader().address) as client:
        assert client.try_end_transaction({**half, "queueOffset": "77"}).code == Response.SYSTEM_ERROR
        assert [client.try_end_transaction(half).code for _ in range(2)] == [Response.SUCCESS] * 2
    assert read_queue(group.leader(), "half", 0) == {0: b"half"}
    assert sorted(read_queue(group.leader(), "rmq_sys_wheel_timer", 0).values()) == [b"later", b"tomorrow"]


@test("tier-space.light-queues-go-with-their-last-message")
def light_queues(context):
    broker = Site(context).started("enableLmq=true", "enableMultiDispatch=true")
    with Session(broker.address) as client:
        client.send_bytes("archive", b"kept", INNER_MULTI_DISPATCH="%LMQ%both")
        client.send_bytes("home", b"purged", INNER_MULTI_DISPATCH="%LMQ%both,%LMQ%door")
        client.send_bytes("shed", b"deleted", INNER_MULTI_DISPATCH="%LMQ%gate")
    broker.stop()
    broker.start()
    with Session(broker.address) as client:
        for code, topic, left in ((Request.GANTRY_PURGE_TOPIC, "home", 2), (Request.DELETE_TOPIC_IN_BROKER, "shed", 1),
                                  (Request.GANTRY_PURGE_TOPIC, "archive", 0)):
            assert bodies_of(client.try_pull("%LMQ%both", READER))[0] == b"kept"
            client.must(code, topic=topic)
            assert client.fetch(Request.GET_BROKER_LITE_INFO)["currentLmqNum"] == left
        client.send_bytes("home", b"new", INNER_MULTI_DISPATCH="%LMQ%door")
        assert client.max_offset("%LMQ%door") == 3, "no offset is given out twice"


def read_light_queue(client, queue):
    found, offset = [], 0
    while ((answer := client.try_pull(queue, READER, offset=offset)).code != Response.PULL_NOT_FOUND
           or offset < int(answer.ext["maxOffset"])):
        found += bodies_of(answer) if answer.code == Response.SUCCESS else []
        offset = int(answer.ext["nextBeginOffset"])
    return found


@test("tier-space.light-queues-of-many-topics-keep-what-is-retained")
def light_queues_of_many_topics(context):
    site = Site(context)
    broker = site.started("enableLmq=true", "enableMultiDispatch=true", "tierEraseWithin=0", "tierDeleteAfter=0")
    topics, kept = ("kept", "a", "b", "c"), []
    with Session(broker.address) as client:
        client.send_bytes("archive", b"keeps the oldest segment")
        for n in range(160):
            topic, body = topics[n % 4], os.urandom(20_000)
            client.send_bytes(topic, body, INNER_MULTI_DISPATCH="%LMQ%four" + (",%LMQ%two" if n % 4 < 2 else ""))
            kept += [body] if topic == "kept" else []
        offload(broker)
        for topic in topics[1:]:
            purge(broker, topic)
        until("the rewrites", lambda: site.size("/segments/") < 1.2 * sum(map(len, kept)))
        assert read_light_queue(client, "%LMQ%two") == read_light_queue(client, "%LMQ%four") == kept
        purge(broker, "kept")
        until("the queues to go", lambda: client.fetch(Request.GET_BROKER_LITE_INFO)["currentLmqNum"] == 0)
        client.send_bytes("a", b"new", INNER_MULTI_DISPATCH="%LMQ%four")
        assert client.max_offset("%LMQ%four") == 161


@test("tier-space.a-lower-retention-needs-every-voter")
def settings(context):
    site, names = Site(context), NameServer(context)
    none = ("tieredStoreFileReservedTime=0", "fileReservedTime=0", "tierDeleteAfter=0")
    group = site.group(*none, f"namesrvAddr={names.address}", members=3)
    group.start()
    leader = group.leader()
    keeper = group.followers(leader)[0]
    with Session(keeper.address) as client:
        client.configure("tieredStoreFileReservedTime=2160")
    until("the raise", lambda: "retention_hours=2160" in leader.log_text())
    until("the doctor", lambda: ("tier-settings-differ", "broker set broker-a") in findings(names.address))
    with Session(leader.address) as client:
        client.send_bytes("T", b"kept")
        client.send_bytes("witness", os.urandom(300_000))
    offload(leader)
    keeper.kill()
    leader.stop()
    leader.start()
    leader = group.leader()
    purge(leader, "witness")  # its rewrite follows a round of expiry
    until("the rewrite", lambda: status(leader)["storedBytes"] < 300_000)
    assert read_queue(leader, "T", 0) == {0: b"kept"}
    keeper.start()  # without the raise
    with Session(leader.address) as client:
        until("the expiry",
              lambda: client.call(Request.DELETE_EXPIRED_COMMITLOG).code == Response.SUCCESS and not read_queue(leader, "T", 0))


@test("tier-space.a-file-whose-segment-has-disappeared-is-uploaded-again")
def emptied(context):
    site = Site(context)
    broker = site.started("tierLocalTime=1h")
    acked = loaded(broker)
    uploads(broker)
    lineage = site.owner()
    site.s3.objects.clear()
    with Session(broker.address) as client:
        client.configure("tierLocalTime=0")
        client.run_retention()
    until("the report", lambda: "no object `owner`" in status(broker)["error"])
    site.s3.objects["tier/broker-a/owner"] = lineage.encode()
    offload(broker)
    check_acked(broker, "T", acked)

# SPDX-License-Identifier: Apache-2.0
"""Sites that differ, and sites that fail in part."""

import contextlib
import json
import os
import shutil
import socket
import urllib.request

from harness import tiered_sets
from harness.broker import check_acked, pull, send_ext
from harness.disk import SmallDisk
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.session import READER, Session
from harness.sites import Site, surplus_of, two_sites
from harness.stores import filled
from harness.tiered_sets import FAILURES, PLACE, SETTINGS, log_of, trim_beyond, uploads
from harness.tool import gantry
from harness.wait import until
from wire import remoting

SMALL_FILES = ("mappedFileSizeCommitLog=1048576", "maxMessageSize=400000")


def differing(context, at_east, at_west, role="standby", disk=None, **options):
    east, west = (Site(context, name) for name in ("east", "west"))
    east.add_set(west, "primary", *at_east, **options).start()
    for member in west.add_set(east, role, *at_west, **options).members:
        member.store = disk.path / member.store.name if disk else member.store
    west.start()
    east.await_state("primary")
    west.await_copy_of(east)
    return east, west


def await_differences(site, *settings):
    site.wait(f"the differences {settings}", lambda: [one["setting"] for one in site.status()["differences"]] == list(settings))


def configure(broker, text):
    with broker.connect() as client:
        assert client.call(25, {}, text.encode()).code == 0


@test("standby.names-each-difference-and-refuses-the-switch", speed=Speed.LONG)
def differences(context):
    east, west = differing(context, ("fileReservedTime=100", "enableLmq=true"), ("enableLmq=true",))
    for site in east, west:
        await_differences(site, "fileReservedTime")
        assert "72h at the standby, but 100h at the primary" in gantry(site.names.address, "standby", "status").stdout
        assert "standby-not-ready" in gantry(site.names.address, "--json", "doctor", status=None).stdout
    with urllib.request.urlopen(f"http://127.0.0.1:{west.front().http_port}/metrics", timeout=20) as page:
        assert 'setting="fileReservedTime"' in page.read().decode()
    assert "fileReservedTime" in east.ask("switch", to="west").remark
    configure(west.front(), "fileReservedTime=200")
    west.take_over_from(east)
    await_differences(west, "fileReservedTime")


@test("standby.a-promoted-site-keeps-what-its-primary-would-have-kept", speed=Speed.LONG)
def inherited(context):
    with contextlib.closing(SmallDisk(context.work, 1024)) as disk:
        promote_with_a_small_disk(context, disk)


def promote_with_a_small_disk(context, disk):
    east, west = differing(context, SMALL_FILES, (*SMALL_FILES, "fileReservedTime=0"), disk=disk, members=3)
    acked = filled(east.group.leader(), 700)
    west.await_copy_of(east)
    space = shutil.disk_usage(disk.path)
    with open(disk.path / "ballast", "wb") as ballast:
        os.posix_fallocate(ballast.fileno(), 0, space.free - space.total // 20)
    await_differences(east, "fileReservedTime", "disk")
    east.kill()
    west.promote()
    first = west.group.leader()
    first.stop()
    first.start()
    leader = west.group.leader()
    with leader.connect() as client:
        assert client.call(329, {}).code == 0
        refusal = client.call(310, send_ext("T", 0), b"x")
    assert refusal.code == 14 and "gantry broker set fileReservedTime=0h" in refusal.remark, refusal
    check_acked(leader, "T", acked)
    assert log_of(leader)["begin"] == 0
    lower = ("broker", "set", "fileReservedTime=0h", "--yes")
    until("the restarted member to register", lambda: gantry(west.names.address, *lower, status=None).returncode == 0)
    until("the trim", lambda: log_of(leader)["begin"] > 0, 60)


@test("standby.says-that-it-cannot-read-the-bucket", speed=Speed.LONG)
def unreadable_bucket(context):
    bucket = tiered_sets.Site(context)
    east, west = differing(context, (*SETTINGS, f"tierPlace={PLACE}"), (*SETTINGS, f"tierPlace={PLACE}s"), inside=bucket.inside)
    standby = west.front()
    for broker in context.brokers:
        broker.expect_errors = FAILURES
    acked = filled(east.front(), 700)
    uploads(east.front())
    until("the standby to trim its log", lambda: log_of(standby)["begin"] > 0, 60)
    await_differences(east, "tierPlace")
    assert "no object `owner`" in east.ask("switch", to="west").remark

    def replicate(part):
        bucket.s3.objects.update({key.replace("tier/", "tiers/", 1): body for key, body in bucket.objects(part).items()})

    replicate("tier/broker-a/owner")
    east.wait("the missing segment", lambda: "lacks the segment" in east.ask("switch", to="west", onlyCheck="true").remark)
    replicate("tier/broker-a/")
    west.take_over_from(east)
    check_acked(west.front(), "T", acked)


@test("standby.is-fenced-by-an-older-copy-after-both-have-trimmed", speed=Speed.LONG)
def older_copy(context):
    east, west = two_sites(context, *SMALL_FILES, "fileReservedTime=0")
    primary, standby = east.front(), west.front()
    primary.create_topic("T")
    primary.stop()
    shutil.copytree(primary.store, context.work / "copy")
    primary.start()
    filled(primary, 700)
    trim_beyond(primary, 0)
    until("the standby to trim its log", lambda: log_of(standby)["begin"] > 0, 60)
    with Session(primary.address) as client:
        client.send_bytes("T", b"only at the standby")
    west.await_copy_of(east)
    east.kill()
    west.kill()
    primary.store = context.work / "copy"
    primary.start()
    until("a leader", lambda: east.status().get("state") == "primary")
    filled(primary, 2000, "longer")
    trim_beyond(primary, 6 << 20)
    west.start()
    west.await_state("fenced")
    west.change("rejoin", "following", acceptLoss="true")
    assert b"only at the standby" in surplus_of(west)


@test("standby.a-drill-site-never-becomes-the-primary", speed=Speed.LONG)
def drill(context):
    east, west = differing(context, (), (), role="drill")
    assert "installed for a drill" in east.ask("switch", to="west").remark
    east.kill()
    west.kill()
    west.group.members[0].settings.append("siteRole=standby")
    west.start()
    west.await_state("disconnected")
    assert "installed for a drill" in west.ask("promote", acceptLoss="true").remark
    west.change("drill", "drill")
    east.start()
    east.await_state("primary")


@test("standby.a-surplus-has-the-retries-of-messages-that-the-primary-has", speed=Speed.LONG)
def retries(context):
    east, west = two_sites(context, "messageDelayLevel=1s")
    old, new = east.front(), west.front()
    old.create_topic("T")

    def fail(client, topic, index, group, level=1):
        record = until("the message", lambda: remoting.decode_records(client.try_pull(topic, READER, offset=index).body))[0]
        client.send_back(group, record["physicalOffset"], level)

    with Session(old.address) as client:
        for body in b"twice", b"dead":
            client.send_bytes("T", body)
        west.await_copy_of(east)
        west.kill()
        fail(client, "T", 0, "svc_T")
        fail(client, "%RETRY%svc_T", 0, "svc_T")
        fail(client, "T", 1, "svc_T", -1)
    east.kill()
    west.start()
    west.promote()
    east.start()
    east.await_state("fenced")
    gantry(east.names.address, "standby", "rejoin", "--save", context.work / "surplus")
    assert json.loads(gantry(west.names.address, "--json", "produce", "--file", context.work / "surplus").stdout)["sent"] == 2
    with new.connect() as client:
        for topic, body, count in ("%RETRY%svc_T", b"twice", 2), ("%DLQ%svc_T", b"dead", 1):
            [record] = until(topic, lambda topic=topic: remoting.decode_records(pull(client, topic, 0, 0).body))
            assert (record["body"], record["reconsumeTimes"], record["properties"]["RETRY_TOPIC"]) == (body, count, "T")
        assert len(remoting.decode_records(pull(client, "T", 0, 0).body)) == 2


def route_code(connection, topic="T"):
    """None if the NameServer closes the connection."""
    try:
        return connection.call(105, {"topic": topic}).code
    except (OSError, EOFError):
        return None


def route_at(site):
    with remoting.Connection(site.names.address) as client:
        return route_code(client)


def takes_grpc(broker):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", int(broker.grpc.split(":")[1]))) == 0


@test("standby.turns-clients-away-while-it-cannot-serve", speed=Speed.LONG)
def turned_away(context):
    east, west = two_sites(context, linked=True)
    old, new = east.front(), west.front()
    old.create_topic("T")
    with remoting.Connection(east.names.address) as client:
        assert (route_code(client), route_code(client, "unknown")) == (0, 17)
        east.link.cut()
        until("the standby's gRPC port to close", lambda: not takes_grpc(new))
        until("the standby to turn clients away", lambda: route_at(west) is None)
        assert takes_grpc(old) and route_code(client) == 0
        east.kill()
        until("the client to be turned away", lambda: route_code(client) is None)
    with remoting.Connection(east.names.address) as client:
        assert route_code(client) is None
    assert "does not exist" in gantry(east.names.address, "topic", "describe", "T", status=3).stderr
    west.promote()
    until("the promoted site's gRPC port", lambda: takes_grpc(new))
    east.link.heal()
    east.start()
    east.await_state("fenced")
    assert not takes_grpc(old)
    east.change("rejoin", "following")
    until("the new standby's gRPC port", lambda: takes_grpc(old))
    for settings, code in ((), 17), (("siteName=east",), None):
        with remoting.Connection(NameServer(context, settings=settings).address) as client:
            assert route_code(client) == code


@test("standby.gives-no-route-that-lacks-a-set", speed=Speed.LONG)
def partial_routes(context):
    east, west = two_sites(context, sets=("broker-a", "broker-b"))
    for group in east.sets.values():
        group.leader().create_topic("T")
    until("the standby's route", lambda: route_at(west) == 0)
    (lost,) = west.sets["broker-b"].members
    lost.kill()
    until("the standby to turn clients away", lambda: route_at(west) is None)
    assert route_at(east) == 0
    lost.start()
    until("the standby's route", lambda: route_at(west) == 0)


@test("standby.a-site-gives-way-to-one-with-a-further-primary", speed=Speed.LONG)
def one_set_promoted(context):
    east, west = two_sites(context, sets=("broker-a", "broker-b"))
    for group in east.sets.values():
        group.leader().create_topic("T")
    west.await_copy_of(east)
    east.sets["broker-b"].members[0].kill()
    promote = ("standby", "promote", "--broker", "broker-b", "--accept-loss")
    until("the promotion", lambda: gantry(west.names.address, *promote, status=None).returncode == 0)
    until("the former primary to turn clients away", lambda: route_at(east) is None)
    assert route_at(west) == 0
    assert "broker-b is left out" in gantry(east.names.address, "backup", context.work / "backup").stderr


@test("standby.a-drill-site-is-no-standby", speed=Speed.LONG)
def drill_as_the_peer(context):
    east, west = differing(context, (), (), role="drill")
    await_differences(east, "siteRole")
    assert " drill " in gantry(west.names.address, "standby", "status").stdout

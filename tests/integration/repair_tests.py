# SPDX-License-Identifier: Apache-2.0
"""Corruption on one member loses no message. Corruption on all members stops uploads until an operator accepts it."""

import contextlib
import functools
import os
import re
import shutil
import time

from authority import Authority
from dedup_tests import create as create_deduplicated
from dedup_tests import send as send_once
from doctor_tests import findings
from harness.broker import StartError, check_acked, offsets_and_bodies, pull, read_queue, send_ext
from harness.codes import Response
from harness.corruption import (
    COUNT, ENTRY, ERRORS, GARBAGE, PAGE, ZEROS, check_consumer, fill_queue, log_file, overwrite, queue_file, tiered_settings,
)
from harness.group import Group
from harness.namesrv import NameServer
from harness.rolling import earlier_binaries
from harness.runner import Speed, test
from harness.session import HALF, Session
from harness.shim import shimmed
from harness.tiered_sets import FILE_BYTES, SETTINGS, fill_files, log_of, offload, status
from harness.tool import gantry
from harness.users import FIRST_USER, MEMBERS, secret_setting
from harness.wait import until
from tls_tests import SET, members_tls
from wire import remoting

LAST_FILE = 5  # after COUNT messages of 10,000 bytes
SKIP = ("tier", "skip-corrupt", "--broker", "broker-a", "--accept-loss")


def started(group):
    for member in group.members:
        member.expect_errors = ERRORS
    group.start()
    return group.leader()


def tiered_leader(group):
    started(group)
    until("tiered storage", lambda: status(group.leader())["enabled"])
    return group.leader()


def make_leader(group, member):
    def leads():
        if group.leader() is not member:
            group.ask_leader("POST", f"/v1/raft/transfer?target={group.uuid(member)}")
        return group.leader() is member

    until("the hand-over", leads)


# By topic. They get the queue's file and its number of entries.
QUEUE_FAULTS = {
    "first": lambda path, _: overwrite(path, 0, ZEROS),
    "middle": lambda path, _: overwrite(path, PAGE, GARBAGE),
    "last": lambda path, count: overwrite(path, count * ENTRY - 1000, ZEROS),
    "short": lambda path, _: os.truncate(path, PAGE),
    "missing": lambda path, _: shutil.rmtree(path.parent),
}


def damage_queues(member, sent):
    for topic, fault in QUEUE_FAULTS.items():
        fault(queue_file(member, topic), len(sent[topic]))


@test("repair.uploads-lose-nothing-to-the-leaders-disk", speed=Speed.HEAVY)
def uploads(context):
    names, authority = NameServer(context), Authority(context.work / "ca.pem")
    tls = members_tls(authority.issue(context.work / "member.pem", SET), authority.path)
    group = Group(
        context,
        *tiered_settings(context),
        f"namesrvAddr={names.address}",
        *tls,
        "raftTlsMode=enforcing",
        secret_setting(context),
        "authenticationEnabled=true",
        FIRST_USER,
        "anonymousAllowed=true",
        MEMBERS,
    )
    leader = tiered_leader(group)
    sent = {topic: fill_queue(leader, topic) for topic in QUEUE_FAULTS}
    group.converge()
    damage_queues(leader, sent)
    overwrite(log_file(leader), 0, ZEROS)
    overwrite(log_file(leader), 20 * PAGE, 3 * GARBAGE)
    for follower, page in zip(group.followers(leader), (20, 22), strict=True):  # neither has all three pages
        overwrite(log_file(follower), page * PAGE, ZEROS)
    offload(leader)
    for member in group.members:
        for topic, acked in sent.items():
            check_consumer(member, topic, acked)
    assert leader.metric("gantry_store_repairs_total") >= 2 and leader.metric("gantry_log_corrupt_bytes") == 0
    assert ("store-repaired", f"broker {leader.address}") in findings(names.address)
    assert "repairs of corrupt data" in gantry(names.address, "tier", "status").stdout


@test("repair.short-and-missing-log-files", speed=Speed.HEAVY)
def lost_files(context):
    group = Group(context, *tiered_settings(context))
    leader = tiered_leader(group)
    place = context.work / "bucket"
    until("the bucket", place.exists)
    place.rename(context.work / "away")
    place.write_text("an outage")
    acked = fill_queue(leader, "T", size=10_000)
    group.converge()
    leader.stop()
    log_file(leader, 0).unlink()
    os.truncate(log_file(leader, 1), FILE_BYTES // 2)
    log_file(leader, 2).unlink()
    leader.start()
    os.truncate(log_file(leader, 3), FILE_BYTES - 5 * PAGE)
    log_file(leader, 4).unlink()
    make_leader(group, leader)
    check_consumer(leader, "T", acked)
    place.unlink()
    (context.work / "away").rename(place)
    offload(leader)
    check_consumer(leader, "T", acked)


def lose_file_with_pending_messages(context, is_offloaded):
    group = Group(context, *tiered_settings(context), "tierLocalTime=1h", "messageDelayLevel=20s")
    leader = tiered_leader(group)
    place = context.work / "bucket"
    until("the bucket", place.exists)
    if not is_offloaded:
        place.rename(context.work / "away")
        place.write_text("an outage")
    kinds = {"timer": "TIMER_DELAY_SEC\x0120\2", "delayed": "DELAY\x011\2", "half": remoting.properties_text(HALF)}
    with leader.connect() as client:
        sent = {topic: client.call(310, send_ext(topic, 0, properties), b"pending").ext for topic, properties in kinds.items()}
    fill_files(leader, 2)
    until("the upload", lambda: not is_offloaded or status(leader)["offloadedEnd"] >= FILE_BYTES)
    group.converge()
    leader.stop()
    log_file(leader).unlink()
    leader.start()
    make_leader(group, leader)
    with Session(leader.address) as client:
        until("the commit", lambda: client.try_end_transaction(sent["half"]).code == Response.SUCCESS)
    for topic in kinds:
        until(topic, lambda topic=topic: list(read_queue(leader, topic, 0).values()) == [b"pending"], 60)
    assert leader.metric("gantry_store_repairs_total") >= 1


@test("repair.pending-messages-of-a-lost-oldest-file", speed=Speed.HEAVY)
def pending(context):
    lose_file_with_pending_messages(context, is_offloaded=False)


@test("repair.pending-messages-of-a-lost-offloaded-file", speed=Speed.HEAVY)
def pending_offloaded(context):
    lose_file_with_pending_messages(context, is_offloaded=True)


@test("repair.the-bucket-serves-a-lost-offloaded-file", speed=Speed.HEAVY)
def lost_offloaded(context):
    broker = tiered_leader(Group.of_one(context, *tiered_settings(context), "tierLocalTime=1h"))
    acked = fill_queue(broker, "T")
    fill_files(broker, 2)
    until("the upload", lambda: status(broker)["offloadedEnd"] >= FILE_BYTES)
    broker.stop()
    log_file(broker).unlink()
    broker.start()
    check_consumer(broker, "T", acked)


@test("repair.the-bucket-serves-a-corrupt-offloaded-file", speed=Speed.HEAVY)
def corrupt_offloaded(context):
    broker = tiered_leader(Group.of_one(context, *tiered_settings(context), "tierLocalTime=1h"))
    acked = fill_queue(broker, "T", size=5000)
    until("the upload", lambda: status(broker)["offloadedEnd"] >= FILE_BYTES)
    broker.stop()
    overwrite(log_file(broker), 20 * PAGE, 9 * ZEROS)
    broker.start()
    check_consumer(broker, "T", acked)


@test("repair.oldest-files-without-tiering", speed=Speed.HEAVY)
def oldest_files(context):
    group = Group(context, *SETTINGS)
    leader = started(group)
    acked = fill_queue(leader, "T", size=10_000)
    group.converge()
    for losers in ([leader], group.members):
        for member in losers:
            member.stop()
            for number in (0, 1):
                log_file(member, number).unlink()
        for member in losers:
            member.start()
        make_leader(group, leader)
        if len(losers) == 1:
            check_consumer(leader, "T", acked)
    until("the report", lambda: leader.metric("gantry_log_corrupt_bytes") >= FILE_BYTES)
    with leader.connect() as client:
        assert client.call(25, {}, b"fileReservedTime=0").code == 0
        until("retention", lambda: client.call(329, {}).code == 0 and log_of(leader)["begin"] > 2 * FILE_BYTES)


@test("repair.files-lost-past-the-checkpoint-stop-the-start", speed=Speed.HEAVY)
def past_the_checkpoint(context):
    group = Group(context, *SETTINGS)
    leader = started(group)
    member = group.followers(leader)[0]
    member.stop()
    shutil.copytree(member.store / "raft", context.work / "checkpoint")
    member.start()
    fill_files(leader, 3)
    group.converge()
    member.kill()
    shutil.rmtree(member.store / "raft")
    (context.work / "checkpoint").rename(member.store / "raft")
    log_file(member).unlink()
    member.expect_errors = ("log files are missing",)
    with contextlib.suppress(StartError):
        member.start()
    assert "log files are missing" in member.log_text() and member.process.wait(30) != 0


@test("repair.the-deduplication-index-is-rebuilt", speed=Speed.HEAVY)
def deduplication(context):
    group = Group.of_one(context, *tiered_settings(context))
    broker = tiered_leader(group)
    create_deduplicated(broker)
    results = [send_once(broker, UNIQ_KEY=str(n)) for n in range(COUNT)]
    for name, fault in {**QUEUE_FAULTS, "none": lambda *_: None}.items():
        broker.stop()
        fault(broker.store / "dedup/window/0" / f"{0:020}", COUNT)
        broker.start()
        group.leader()
        assert [send_once(broker, UNIQ_KEY=str(n)) for n in range(COUNT)] == results, name
        assert broker.metric("gantry_store_repairs_total") == (name != "none"), name


@test("repair.queues-keep-their-bounds-over-a-restart", speed=Speed.HEAVY)
def restart(context):
    check_queue_bounds(tiered_leader(Group.of_one(context, *tiered_settings(context))))


@test("repair.queues-keep-their-bounds-without-tiering", speed=Speed.HEAVY)
def restart_without_tiering(context):
    broker = context.broker(*(each for each in tiered_settings(context) if not each.startswith("tier")))
    broker.expect_errors = ERRORS
    broker.start()
    check_queue_bounds(broker)


def check_queue_bounds(broker):
    sent = {topic: fill_queue(broker, topic) for topic in QUEUE_FAULTS}
    broker.stop()
    for end in (broker.kill, broker.stop):
        damage_queues(broker, sent)
        broker.start()
        for topic, acked in sent.items():
            check_consumer(broker, topic, acked)
        end()


@test("repair.the-timer-index-is-rebuilt", speed=Speed.HEAVY)
def timers(context):
    broker = tiered_leader(Group.of_one(context, *tiered_settings(context)))
    broker.expect_errors = (*ERRORS, "reading the timer index failed")
    for topic, at in (("middle", PAGE), ("end", COUNT * ENTRY - 1000)):
        due = f"TIMER_DELIVER_MS\1{int(1000 * time.time()) + 10_000}\2"
        with broker.connect() as client:
            assert {client.call(310, send_ext(topic, 0, due), b"%d" % n).code for n in range(COUNT)} == {0}
        broker.stop()
        path = max(broker.store.glob("timers/*/0/0*"))
        written = len(path.read_bytes().rstrip(b"\0"))
        overwrite(path, max(0, written - COUNT * ENTRY) + at, ZEROS)
        broker.start()
        until(f"the timers of {topic}", lambda topic=topic: len(read_queue(broker, topic, 0)) == COUNT)


@test("repair.reads-and-catch-up-without-tiering", speed=Speed.HEAVY)
def reads(context):
    group = Group(context, *SETTINGS)
    leader = started(group)
    behind = group.followers(leader)[0]
    behind.stop()
    sent = {topic: fill_queue(leader, topic) for topic in QUEUE_FAULTS}
    leader.stop()  # empties its caches
    leader.start()
    make_leader(group, leader)
    overwrite(log_file(leader), 20 * PAGE, GARBAGE)
    behind.start()
    group.equal_logs()
    damage_queues(leader, sent)
    overwrite(log_file(leader), 30 * PAGE, ZEROS)
    for topic, acked in sent.items():
        check_consumer(leader, topic, acked)
    group.equal_logs()


@test("repair.a-leader-with-read-errors-hands-over", speed=Speed.HEAVY)
def read_errors(context):
    link = context.work / "bad"
    group = Group(context, *tiered_settings(context), inside=lambda: shimmed(context, SHIM_BAD_PAGE=link))
    leader = tiered_leader(group)
    acked = fill_queue(leader, "T")
    link.symlink_to(log_file(leader))
    fill_files(leader, 1)
    until("another leader", lambda: group.leader() is not leader)
    offload(group.leader())
    check_consumer(leader, "T", acked)


def accept_loss(names, leader, acked):
    until("the loss", lambda: "no member has a copy" in status(leader)["error"])
    assert status(leader)["offloadedEnd"] == log_of(leader)["begin"] == 0
    assert leader.metric("gantry_log_corrupt_bytes") >= PAGE
    assert ("store-corrupt", f"broker {leader.address}") in findings(names.address)
    gantry(names.address, *SKIP[:-1], status=2)
    gantry(names.address, *SKIP)
    offload(leader)
    assert check_acked(leader, "T", acked, queues=1, missing_allowed=PAGE // 100)
    assert not status(leader)["error"]


@test("repair.a-single-broker-needs-consent", speed=Speed.HEAVY)
def single(context):
    names = NameServer(context)
    broker = tiered_leader(Group.of_one(context, *tiered_settings(context), f"namesrvAddr={names.address}"))
    acked = fill_queue(broker, "T")
    gantry(names.address, *SKIP, status=1)
    overwrite(log_file(broker), 8 * PAGE, GARBAGE)
    fill_files(broker, 4)
    accept_loss(names, broker, acked)


def lose_the_only_copy(context, is_offloaded):
    """Returns a broker whose first message of each kind is corrupt and due, and a function that undoes the damage."""
    names = NameServer(context)
    group = Group.of_one(
        context, *tiered_settings(context), f"namesrvAddr={names.address}", "tierLocalTime=1h", "messageDelayLevel=15s"
    )
    broker = tiered_leader(group)
    broker.expect_errors = (*ERRORS, "cannot be read and is", "is unreadable")
    kinds = {"plain": "", "timer": "TIMER_DELAY_SEC\x0115\2", "delayed": "DELAY\x011\2", "half": remoting.properties_text(HALF)}
    with broker.connect() as client:
        for topic, properties in kinds.items():
            for body in (b"the only copy", b"later"):
                assert client.call(310, send_ext(topic, 0, properties), body).code == 0
        assert client.call(310, send_ext("early", 0, "TIMER_DELAY_SEC\x0110\2"), b"makes a stop rewrite the others").code == 0
    due = time.monotonic() + 17
    if is_offloaded:
        fill_files(broker, 2)
        until("the upload", lambda: status(broker)["offloadedEnd"] >= FILE_BYTES)
    else:
        fill_queue(broker, "T")
    broker.stop()
    broker.start()  # a start verifies the log only after the last checkpoint
    broker.stop()
    good = log_file(broker).read_bytes()[: 4 * PAGE]
    overwrite(log_file(broker), 0, good.replace(b"the only copy", b"a corrupt one"))
    broker.start()
    group.leader()
    time.sleep(max(0, due - time.monotonic()))
    until("the loss", lambda: "no member has a copy" in status(broker)["error"])
    with broker.connect() as client:
        assert len(offsets_and_bodies(pull(client, "plain", 0, 0).body)) == (2 if is_offloaded else 0)
    assert not read_queue(broker, "timer", 0) and not read_queue(broker, "delayed", 0)
    return names, broker, lambda: overwrite(log_file(broker), 0, good)


@test("repair.nothing-is-skipped-before-a-copy-returns", speed=Speed.HEAVY)
def copy_returns(context):
    _, broker, restore = lose_the_only_copy(context, is_offloaded=False)
    broker.stop()
    broker.start()
    restore()
    until("the repair", lambda: broker.metric("gantry_log_corrupt_bytes") == 0, 60)
    for topic in ("plain", "timer", "delayed"):
        until(topic, lambda topic=topic: list(read_queue(broker, topic, 0).values()) == [b"the only copy", b"later"])


@test("repair.lost-pending-messages-keep-their-file-until-consent", speed=Speed.HEAVY)
def pending_consent(context):
    names, broker, _ = lose_the_only_copy(context, is_offloaded=True)
    with broker.connect() as client:
        assert client.call(25, {}, b"tierLocalBytes=%d" % (2 * FILE_BYTES)).code == 0
    fill_files(broker, 4)
    until("the half message's turn", lambda: "the half message at" in broker.log_text(), 90)
    assert log_of(broker)["begin"] == 0
    gantry(names.address, *SKIP)
    for topic in ("timer", "delayed"):
        until(topic, lambda topic=topic: list(read_queue(broker, topic, 0).values()) == [b"later"])
    until("the trim", lambda: log_of(broker)["begin"] > 0, 90)


@test("repair.consent-does-not-skip-offloaded-messages", speed=Speed.HEAVY)
def consent_and_the_bucket(context):
    names, broker, _ = lose_the_only_copy(context, is_offloaded=True)
    gantry(names.address, *SKIP)
    check_consumer(broker, "plain", {(0, 0): b"the only copy", (0, 1): b"later"})


def crash_and_lose_a_file(context, count):
    """Returns the set, its messages, and the file that the first `count` members have lost."""
    group = Group(context, *tiered_settings(context), "tierLocalTime=1h")
    acked = fill_queue(tiered_leader(group), "T", size=10_000)
    until("the uploads", lambda: status(group.leader())["offloadedEnd"] >= log_of(group.leader())["end"] - FILE_BYTES)
    group.converge()
    good = log_file(group.members[0], 1).read_bytes()
    for member in group.members:
        member.kill()
    for member in group.members[:count]:
        log_file(member, 1).unlink()
    group.start()
    if count == len(group.members):
        until("the report", lambda: all("accept their loss" in member.log_text() for member in group.members))
        assert all(member.request("GET", "/v1/raft")[1]["leader"] == "" for member in group.members)
    return group, acked, good


def crash_alone(context, damage, number=1):
    """Returns a broker that refuses to start, its messages, the good file, and the setting that accepts the loss."""
    group = Group.of_one(context, *tiered_settings(context), "tierLocalTime=1h")
    broker = tiered_leader(group)
    acked = fill_queue(broker, "T", size=10_000)
    assert log_of(broker)["end"] // FILE_BYTES == LAST_FILE
    broker.kill()
    good = log_file(broker, number).read_bytes()
    damage(log_file(broker, number))
    broker.expect_errors = (*ERRORS, "no other member has a copy")
    for attempt in (1, 2):
        with contextlib.suppress(StartError):
            broker.start()
        assert broker.process.wait(10) != 0
        assert broker.log_text().count(f"put back the file {log_file(broker, number).name}") == attempt
    return group, acked, good, re.search(r"tierAcceptLossBefore=\d+", broker.log_text())[0]


def single_gets_its_file(context, number):
    group, acked, good, _ = crash_alone(context, os.unlink, number)
    log_file(group.members[0], number).write_bytes(good)
    group.start()
    check_consumer(group.leader(), "T", acked)


for _number in (0, 1, LAST_FILE):
    test(f"repair.a-single-broker-waits-for-lost-file-{_number}", speed=Speed.HEAVY)(
        functools.partial(single_gets_its_file, number=_number))


@test("repair.a-single-broker-starts-with-consent-after-a-crash", speed=Speed.HEAVY)
def single_accepts(context):
    group, acked, _, consent = crash_alone(context, lambda path: overwrite(path, PAGE, GARBAGE))
    broker = group.members[0]
    broker.settings += [consent]
    broker.start()
    end = int(consent.split("=")[1])
    saved = (broker.store / "raft/checkpoint").read_bytes
    until("a checkpoint", lambda: any(int(at) >= end for at in re.findall(rb"queuesApplied\W+(\d+)", saved())))
    broker.kill()
    broker.settings.remove(consent)
    broker.start()
    assert read_queue(group.leader(), "T", 0)[0] == dict(acked.items())[0, 0]


@test("repair.a-rebuild-waits-for-the-log-and-outlives-a-restart", speed=Speed.HEAVY)
def interrupted_rebuild(context):
    group = Group.of_one(context, *tiered_settings(context), "tierLocalTime=1h")
    broker = tiered_leader(group)
    acked = fill_queue(broker, "T", size=10_000)
    broker.stop()
    broker.start()
    with group.leader().connect() as client:
        assert client.call(310, send_ext("T", 0), b"after the checkpoint").code == 0
    broker.kill()
    shutil.rmtree(broker.store / "consumequeue")
    good = log_file(broker, 1).read_bytes()
    overwrite(log_file(broker, 1), PAGE, GARBAGE * 20)
    broker.start()
    until("the report", lambda: "the log is corrupt" in broker.log_text())
    broker.kill()
    log_file(broker, 1).write_bytes(good)
    broker.start()
    until("the rebuild", lambda: not (broker.store / "rebuilding-queues").exists())
    found = read_queue(group.leader(), "T", 0)
    assert all(found.get(offset) == body for (queue, offset), body in acked.items() if queue == 0)


def check_recovered(group, acked):
    check_consumer(group.leader(), "T", acked)
    until("the copies to go", lambda: not any((member.store / "commitlog/truncated").exists() for member in group.members))


@test("repair.one-member-has-the-file-after-a-crash", speed=Speed.HEAVY)
def one_copy_after_a_crash(context):
    group, acked, _ = crash_and_lose_a_file(context, 2)
    check_recovered(group, acked)


@test("repair.truncated-files-can-be-put-back-in-a-running-pod", speed=Speed.HEAVY)
def put_back_first(context):
    put_back(context, is_running=True)


@test("repair.truncated-files-can-be-put-back", speed=Speed.HEAVY)
def put_back(context, is_running=False):
    group, acked, good = crash_and_lose_a_file(context, 3)
    member = group.members[0]
    if not is_running:
        member.kill()
    for path in member.store.glob("commitlog/truncated/0*"):
        shutil.copy(path, member.store / "commitlog")
    log_file(member, 1).write_bytes(good)
    member.kill()
    member.start()
    check_recovered(group, acked)


@test("repair.deleting-truncated-files-accepts-their-loss", speed=Speed.HEAVY)
def accept_truncation(context):
    group, acked, _ = crash_and_lose_a_file(context, 3)
    for member in group.members:
        shutil.rmtree(member.store / "commitlog/truncated")
    assert read_queue(group.leader(), "T", 0)[0] == dict(acked.items())[0, 0]


@test("repair.a-member-that-is-down-may-have-a-copy", speed=Speed.HEAVY)
def member_down(context):
    names = NameServer(context)
    group = Group(context, *tiered_settings(context), f"namesrvAddr={names.address}")
    leader = tiered_leader(group)
    acked = fill_queue(leader, "T")
    group.converge()
    down = group.followers(leader)[0]
    down.stop()
    for member in group.members:
        overwrite(log_file(member), 8 * PAGE, ZEROS)
    overwrite(log_file(leader), 7 * PAGE, 4 * ZEROS)  # only the common page is lost
    fill_files(leader, 4)
    until("the report", lambda: f"waiting for a copy from {down.raft_address}" in status(leader)["error"])
    assert "nothing is lost yet" in gantry(names.address, *SKIP, status=1).stderr
    down.start()
    until("the other pages", lambda: leader.metric("gantry_log_corrupt_bytes") < 2 * PAGE)
    accept_loss(names, leader, acked)


@test("upgrade.a-repair-beside-the-earlier-release", speed=Speed.LONG)
def mixed(context):
    group = Group(context, f"mappedFileSizeCommitLog={FILE_BYTES}", "maxMessageSize=400000")
    damaged, _, earlier = group.members
    earlier.binaries = earlier_binaries()
    acked = fill_queue(started(group), "T")
    group.converge()
    damaged.stop()
    damaged.start()
    make_leader(group, damaged)
    overwrite(log_file(damaged), 8 * PAGE, GARBAGE)
    check_consumer(damaged, "T", acked)
    assert "no known kind" not in earlier.log_text()

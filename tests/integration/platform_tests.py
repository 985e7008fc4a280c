# SPDX-License-Identifier: Apache-2.0
"""File systems, volumes and process 1 as they are in production."""
import os
import signal
import subprocess
from pathlib import Path

from driver import install
from harness.broker import BINARIES, Load, StartError, check_acked, send_ext
from harness.disk import SmallDisk
from harness.group import Group
from harness.runner import Skip, Speed, test
from harness.shim import shimmed
from harness.wait import until

RECOVERS = "may have lost acknowledged writes"


def with_load(broker, messages=100, size=300):
    load = Load(broker, "T", queues=1, size=size)
    load.run(messages)
    load.drain()
    return load


def set_with_a_volume(context, disk):
    """The leader, the member whose store is on `disk`, and the third one."""
    group = Group(context, "flushDiskType=ASYNC_FLUSH", "flushIntervalCommitLog=5000")
    victim = group.members[0]
    victim.store = disk.path / "store"
    group.start()
    while group.leader() is victim:
        victim.request("POST", "/v1/raft/transfer")
    leader = group.leader()
    leader.create_topic("T", 1)
    group.converge()
    return group, leader, victim, next(m for m in group.followers(leader) if m is not victim)


@test("platform.a-volume-loses-its-page-cache-in-the-same-boot")
def lost_page_cache(context):
    disk = SmallDisk(context.work, 128)
    try:
        group, leader, victim, third = set_with_a_volume(context, disk)
        third.stop()
        for _ in range(5):  # a checkpoint may sync the messages just in time
            load = with_load(leader)
            disk.lose_page_cache([victim, leader])
            victim.start()
            if "has lost its page cache" in victim.log_text():
                break
            leader.start()
            leader = group.leader()
        assert victim.request("GET", "/v1/raft")[1]["recovering"] is True
        third.start()
        leader.start()
        check_acked(group.leader(), "T", load.acked, queues=1)
    finally:
        context.close()
        disk.close()


@test("platform.kill-9-costs-no-vote-while-the-write-mark-is-there")
def write_mark(context):
    marks = context.work / "tmpfs"
    marks.mkdir()
    group = Group(context, "flushDiskType=ASYNC_FLUSH", inside=lambda: ("env", f"GANTRY_RUNTIME_DIR={marks}"))
    group.start()
    leader = group.leader()
    leader.create_topic("T", 1)
    with_load(leader)
    group.converge()
    follower = group.followers(leader)[0]
    follower.kill()
    follower.start()
    assert RECOVERS not in follower.log_text()
    group.converge()
    follower.stop()
    assert len(list(marks.iterdir())) == 2, "a clean stop leaves no mark"
    follower.start()
    assert RECOVERS not in follower.log_text()
    follower.kill()
    for mark in marks.iterdir():
        mark.unlink()
    follower.start()
    assert RECOVERS in follower.log_text() and "nothing proves" in follower.log_text()


def full_disk(context, kind):
    disk = SmallDisk(context.work, 320, kind=kind)
    try:
        broker = context.broker("flushDiskType=SYNC_FLUSH", store=disk.path / "store")
        broker.start()
        broker.create_topic("T", 1)
        load = with_load(broker, 3500, 4000)
        for _ in range(2):
            disk.fill()
            with broker.connect() as connection:
                assert {connection.call(310, send_ext("T", 0), bytes(500)).code for _ in range(50)} <= {0, 14}
            broker.kill()
            disk.fill()
            broker.start()
            check_acked(broker, "T", load.acked, queues=1)
        disk.fill()
        with broker.connect() as connection:
            assert connection.call(25, {}, b"fileReservedTime=0").code == 0
            until("retention", lambda: connection.call(329).code == 0 and not (broker.store / f"commitlog/{0:020}").exists())
        broker.stop()
    finally:
        context.close()
        disk.close()


for each_kind, package in (("ext4", "e2fsprogs"), ("xfs", "xfsprogs"), ("btrfs", "btrfs-progs")):
    @test(f"platform.starts-serves-and-frees-space-on-full-{each_kind}", speed=Speed.QUICK if each_kind == "ext4" else Speed.LONG)
    def on_kind(context, kind=each_kind, package=package):
        if os.geteuid() == 0:
            install.need_tool(f"mkfs.{kind}", package)
        full_disk(context, kind)


@test("platform.locks-and-reads-as-on-nfs")
def nfs(context):
    if subprocess.check_output(["stat", "-f", "-c", "%T", context.work], text=True).strip() == "tmpfs":
        raise Skip("reads from a tmpfs never wait")
    blocked = context.work / "read-on-the-event-loop"
    broker = context.broker(inside=shimmed(context, SHIM_NFS=blocked))
    broker.start()
    broker.create_topic("T", 1)
    load = with_load(broker, 2000)
    second = context.broker(inside=broker.inside)
    try:
        second.start()
        raise AssertionError("two brokers use one store")
    except StartError as error:
        assert "in use by another process" in error.output, error
    broker.stop()
    broker.start()
    Path(f"{blocked}.watch").touch()
    check_acked(broker, "T", load.acked, queues=1)
    assert not blocked.exists(), "the event loop has waited for a read"


@test("platform.a-hung-process-1-obeys-its-stop-timer")
def process_1(context):
    own_pids = ["unshare", "--pid", "--fork", "--kill-child"]
    if subprocess.run([*own_pids, "true"], capture_output=True).returncode != 0:
        raise Skip("a PID namespace needs root")
    hang = context.work / "hang"
    broker = context.broker(inside=[*own_pids, *shimmed(context, SHIM_HANG=hang)])
    broker.start()
    inner = int(Path(f"/proc/{broker.pid()}/task/{broker.pid()}/children").read_text())
    hang.touch()
    until("the hang", lambda: any("nanosleep" in (task / "wchan").read_text() and (task / "comm").read_text() == "broker\n"
                                  for task in Path(f"/proc/{inner}/task").iterdir()))
    os.kill(inner, signal.SIGTERM)
    assert broker.process.wait(30) == 128 + signal.SIGALRM


@test("platform.timed-waits-ignore-the-wall-clock")
def monotonic_waits(_):
    """The standard library's condition variables can fall back to the wall clock silently. Asio's choose their clock."""
    code = subprocess.check_output(["objdump", "--disassemble", "--demangle", BINARIES / "gantry-sidecar"], text=True)
    assert "<pthread_cond_clockwait" in code
    callers = [text.partition("\n")[0] for text in code.split("\n\n") if "<pthread_cond_timedwait" in text.partition("\n")[2]]
    assert all("boost::asio::" in name or "plt" in name for name in callers), callers

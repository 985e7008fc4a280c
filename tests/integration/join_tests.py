# SPDX-License-Identifier: Apache-2.0
"""`gantry cluster join`: a new member that takes its time, or that stops answering."""
import contextlib
import subprocess
import threading
import time

from harness.broker import BINARIES, Load, check_acked
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import test


@contextlib.contextmanager
def slowed_down(member, leader):
    """For longer than the command waits without progress, it is paused whenever something has arrived. It runs until then,
    however long that takes: after a pause it first has to read what the leader has repeated meanwhile."""
    over = threading.Event()
    began = time.monotonic()

    def written():
        return [(each.get("progress") or {}).get("written") for each in leader.request("GET", "/v1/members")[1]["members"]]

    def pulses():
        while not over.is_set() and time.monotonic() - began < 3:
            before = written()
            while written() == before and not over.wait(0.001):
                pass
            member.pause()
            over.wait(0.4)
            member.resume()
    thread = threading.Thread(target=pulses)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


@test("join.waits-for-who-has-much-to-catch-up")
def join_waits(context):
    """`gantry cluster join` ends when the new member votes, however long that takes, or when nothing moves any more;
    then the same command goes on."""
    namesrv = NameServer(context)
    group = Group.of_one(context, f"namesrvAddr={namesrv.address}")
    group.start()
    first = group.leader()
    first.create_topic("T")
    load = Load(first, "T", size=1 << 20, window=8)
    load.run(120)
    load.drain()
    group.until("the broker to be registered", lambda: namesrv.master("T"))
    group.add_empty().start()
    new = group.members[-1]

    def join(*words):
        return subprocess.run([str(BINARIES / "gantry"), "cluster", "join", new.raft_address, *words, "--namesrv", namesrv.address,
                               "--timeout", "2000"], capture_output=True, text=True, timeout=120)

    def role():
        return [m["voter"] for m in group.leader().request("GET", "/v1/members")[1]["members"]]

    with slowed_down(new, first):
        assert join("--learner").returncode == 0 and role() == [True, False]
    new.pause()
    group.until("the leader to miss the learner",
                lambda: not first.request("GET", "/v1/members")[1]["members"][-1]["progress"]["answers"])
    done = join()
    assert done.returncode == 4 and "the new member has received nothing for 2 s" in done.stderr, done
    assert "missing" in done.stderr and "does not respond to the leader" in done.stderr, done
    new.resume()
    with slowed_down(new, first):
        done = join()
    assert done.returncode == 0 and done.stdout.rstrip().endswith("a voter") and role() == [True, True], done
    group.converge()
    for member in group.members:
        check_acked(member, "T", load.acked)

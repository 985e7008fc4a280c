# SPDX-License-Identifier: Apache-2.0
"""What a server does with what its surroundings give it: signals, a small volume, few threads."""
import os
import re
import resource
import shutil
import signal
from pathlib import Path

from harness.broker import Load, StartError, check_acked
from harness.disk import SmallDisk
from harness.namesrv import NameServer
from harness.runner import Skip, test
from harness.wait import until

POOR = 54321  # a user without any other process


def read_again(process, log, text):
    """SIGHUP; returns the line that it makes in the log."""
    before = log.read_text(errors="replace").count(text)
    process.send_signal(signal.SIGHUP)

    def lines():
        assert process.poll() is None, f"SIGHUP ended the process with {process.returncode}"
        found = [line for line in log.read_text(errors="replace").splitlines() if text in line]
        return found[before:]
    return until(f"'{text}' in the log", lines)[0]


@test("process.sighup-reads-the-configuration-again")
def sighup(context):
    broker, path = context.broker_with_file("traceOn=on\nfileReservedTime=48\n")
    broker.start()
    path.write_text("fileReservedTime=24\nserverSocketBacklog=7\ntraceOn=on\n")
    line = read_again(broker.process, broker.log, "the configuration was read again")
    assert "changed fileReservedTime;" in line and line.endswith("next start: serverSocketBacklog"), line
    with broker.connect() as c:
        assert b"fileReservedTime=24\n" in c.call(26).body
    path.write_text("fileReservedTime=soon\n")
    line = read_again(broker.process, broker.log, "the configuration was not reloaded")
    assert "broker.conf:1" in line, line
    broker.stop()

    names = NameServer(context)
    line = read_again(names.process, names.log, "the configuration was read again")
    assert "changed nothing;" in line and line.endswith("next start: nothing"), line


@test("process.the-table-of-descriptors-grows-at-the-start")
def descriptor_table(context):
    """Later, each doubling would stop the event loop."""
    broker = context.broker()
    broker.start()
    for server in (broker, NameServer(context)):
        size = int(re.search(r"FDSize:\s+(\d+)", Path(f"/proc/{server.process.pid}/status").read_text())[1])
        assert size >= min(resource.getrlimit(resource.RLIMIT_NOFILE)[1], 100_000), f"there is room for {size} descriptors"


@test("process.a-volume-of-one-gibibyte")
def small_volume(context):
    """With nothing set: it starts, takes messages, and keeps its file size at the next start."""
    disk = SmallDisk(context.work, 1024)
    try:
        broker = context.broker(store=str(disk.path / "store"))
        command = broker.command()
        size = command.index("mappedFileSizeCommitLog=4194304")
        del command[size - 1:size + 1]
        broker.command = lambda: command
        for _ in range(2):
            broker.start()
            broker.create_topic("Small")
            load = Load(broker, "Small", size=4000)
            load.run(200)
            load.drain()
            check_acked(broker, "Small", load.acked)
            assert broker.request("GET", "/v1/node")[1]["log"]["fileBytes"] == 64 << 20
            broker.stop()
    finally:
        disk.close()


@test("process.too-few-threads-are-a-sentence")
def threads(context):
    """The limit holds for nobody with the rights of root."""
    if os.geteuid() != 0 or not shutil.which("setpriv") or not shutil.which("prlimit"):
        raise Skip("needs root, setpriv and prlimit")
    poor = context.broker("shards=3", inside=["prlimit", "--nproc=10", "setpriv", f"--reuid={POOR}", "--clear-groups"])
    context.work.chmod(0o711)
    poor.store.mkdir()
    os.chown(poor.store, POOR, -1)
    try:
        poor.start()
        raise AssertionError("the broker started")
    except StartError as error:
        found = re.search(r"only \d+ of the (\d+) threads .* raise the limit of processes: .*ulimit -u: 10", error.output)
        assert error.status == 1 and found, (error.status, error.output)
    # What it asks for is enough.
    broker = context.broker("shards=3", store="rich")
    broker.start()
    broker.create_topic("T")
    names = [(task / "comm").read_text().strip() for task in Path(f"/proc/{broker.pid()}/task").iterdir()]
    assert len(names) <= int(found[1]), f"{len(names)} threads: {names}"
    of_sockets = sorted(name for name in names if name.startswith("sockets-"))
    assert of_sockets == ["sockets-0", "sockets-1"], names
    assert found[1] == "28", "they count"

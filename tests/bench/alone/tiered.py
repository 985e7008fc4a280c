# SPDX-License-Identifier: Apache-2.0
"""What tiered storage costs a producer, and how a replay from the bucket compares with one from a cold disk."""

import contextlib
import os
import re
import signal
import socket
import statistics
import tempfile
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import load
import markdown
import seaweedfs
from servers import Gantry, cpu_seconds, resident_mb, started
from wire import remoting
from wire.framework import send_ext

FILE_BYTES = 32 << 20
FRAMES = 50_000  # with distinct random bodies, so that nothing compresses
QUEUES_PER_TOPIC = 1000


class Tiered(Gantry):
    def __init__(self, work, variables):
        super().__init__(work, f"mappedFileSizeCommitLog={FILE_BYTES}", "tierPlace=s3://backups/tier", "tierLocalTime=0")
        self.variables = variables

    def broker_command(self):
        return super().broker_command()[0], {**os.environ, **self.variables}

    def metric(self, series):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.http_port}/metrics") as page:
            name, _, label = series.partition(" ")
            return float(re.search(rf"^{name}\S*{label}\S* (\S+)$", page.read().decode(), re.M)[1])

    def wait_for_uploads(self):
        time.sleep(1)  # until the last file is durable
        while (status := load.gantry(self, "tier", "status")["brokerSets"][0])["pendingBytes"] > 0:
            if status["error"]:
                raise SystemExit(status["error"])
            time.sleep(0.5)


def _frames(places, size):
    return b"".join(remoting.encode_json(310, send_ext(*places[n % len(places)]), os.urandom(size)) for n in range(FRAMES))


def _send(server, frames, rounds):
    """Counts the responses without decoding them, so that the broker is the bottleneck."""
    host, port = server.broker.split(":")
    with socket.create_connection((host, int(port)), 120) as connection, ThreadPoolExecutor() as pool:
        pool.submit(lambda: [connection.sendall(frames) for _ in range(rounds)])
        left, rest, success = rounds * FRAMES, b"", b'"code":0,'
        while left > 0:
            received = rest + connection.recv(1 << 20)
            if re.search(rb'"code":[1-9]', received) or received == rest:
                raise SystemExit(f"a send was refused: {received[-300:]}")
            left -= received.count(success)
            rest = received[1 - len(success) :]
    if isinstance(server, Tiered):
        server.wait_for_uploads()


def _send_ns(server, frames, rounds):
    os.sync()
    before = cpu_seconds(server.restartable.child.pid)
    _send(server, frames, rounds)
    return 1e9 * (cpu_seconds(server.restartable.child.pid) - before) / (rounds * FRAMES)


def _replay(server, topic):
    server.restart(signal.SIGTERM)
    os.sync()
    for path in server.store.glob("co*/**/0*"):
        if path.is_file():
            with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    return load.bench(server, "consume", topic)


def _puts(server, queues):
    """For segments and recovery points, per log file."""
    topics = [f"Wide{queues}x{number}" for number in range(max(1, queues // QUEUES_PER_TOPIC))]
    width = min(queues, QUEUES_PER_TOPIC)
    for topic in topics:
        load.create_topic(server, topic, width)
    series = ("gantry_tier_requests_total put", "gantry_tier_segments")
    before = [server.metric(each) for each in series]
    _send(server, _frames([(topic, queue) for topic in topics for queue in range(width)], 1024), 3)
    puts, segments = (server.metric(each) - earlier for each, earlier in zip(series, before, strict=True))
    return puts / segments


def _rows(plain, tiered, options):
    def compared(name, rounds):
        local, remote = map(statistics.median, zip(*rounds, strict=True))
        return [name, f"{local:,.0f}", f"{remote:,.0f}", f"{remote / local:.2f}"]

    servers = (plain, tiered)
    for size, rounds in ((1024, 3), (128, 10)):
        for server in servers:
            load.create_topic(server, f"Size{size}")
        frames = _frames([(f"Size{size}", queue) for queue in range(8)], size)
        costs = [[_send_ns(server, frames, rounds) for server in servers] for _ in range(options.rounds)]
        yield compared(f"CPU ns per single send, {size:,} B", costs)
    reports = [[_replay(server, "Size1024") for server in servers] for _ in range(options.rounds)]
    yield compared("replay, messages/s", [[report["messagesPerSecond"] for report in each] for each in reports])
    downloaded = tiered.metric('gantry_tier_transferred_bytes_total "in"')
    yield ["replay, downloaded bytes per body byte", "–", f"{downloaded / (1024 * reports[-1][1]['messages']):.2f}", "–"]
    yield compared("replay, peak memory in MiB", [[resident_mb(server, peak=True) for server in servers]])
    for queues in (1, 2000 if options.quick else 50_000):
        yield [f"PUTs per log file, {queues:,} active queues", "–", f"{_puts(tiered, queues):.1f}", "–"]


def measure(options):
    processes = []
    with tempfile.TemporaryDirectory(prefix="gantry-bucket-") as folder:
        try:
            variables = seaweedfs.start(Path(folder), processes, volume_mb=1024)
            makers = (lambda work: Gantry(work, f"mappedFileSizeCommitLog={FILE_BYTES}"), lambda work: Tiered(work, variables))
            with started(*makers) as (plain, tiered):
                rows = []
                for row in _rows(plain, tiered, options):
                    print(f"  {row}", flush=True)
                    rows.append(row)
        finally:
            for process in processes:
                process.kill()
                process.wait()
    text = (
        "The bucket is SeaweedFS on the same machine, over HTTP. Bodies are random, and log files have 32 MiB. "
        "Sends include their uploads. The local replay starts with an empty page cache; the bucket's server keeps its own."
    )
    return "\n\n".join(("## Tiered storage", text, markdown.table(["case", "local", "tiered", "ratio"], rows)))

# SPDX-License-Identifier: Apache-2.0
"""Consumers of messages that are only on disk: what the broker reads for them, and how long they hold its event loop."""

import array
import itertools
import os
import signal
import statistics
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import load
import markdown
from servers import gantries, started
from wire import remoting
from wire.framework import send_ext

BUCKETS, BUCKET_MS = 8192, 0.01  # as in loop_iterations.c
SIZE = 1024
TOPICS = {"1 % of the log": "Small", "99 % of the log, single sends": "Large", "the whole log, batches": "Batched"}


def _observed(make, library):
    def make_observed(work):
        server = make(work)
        server.iterations = work / "iterations"
        server.iterations.write_bytes(bytes(8 * BUCKETS))
        command, environment = server.broker_command()
        environment = {**(environment or os.environ), "LD_PRELOAD": str(library), "LOOP_ITERATIONS": str(server.iterations)}
        server.broker_command = lambda: (command, environment)
        return server

    return make_observed


def _fill(server, count):
    """Each hundredth of `count` messages goes to Small. Half as many follow in batches."""
    for topic in TOPICS.values():
        load.create_topic(server, topic)
    topics = ["Large" if n % 100 else "Small" for n in range(800)]
    frames = b"".join(remoting.encode_json(310, send_ext(t, (n // 100 + n) % 8), bytes(SIZE)) for n, t in enumerate(topics))
    rounds = count // len(topics)
    with remoting.Connection(server.broker, 60) as connection, ThreadPoolExecutor() as pool:
        sender = pool.submit(lambda: [connection.send_bytes(frames) for _ in range(rounds)])
        if any(connection.read_frame().code != 0 for _ in range(rounds * len(topics))):
            raise SystemExit("a send was refused")
        sender.result()
    load.bench(server, "produce", "Batched", "--size", SIZE, "--batch", 16, "--inflight", 8, "--count", count // 2)


def _disk_bytes(server):
    lines = Path(f"/proc/{server.restartable.child.pid}/io").read_text(encoding="ascii").splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("read_bytes"))


def _replay(server, topic):
    """Messages per second, disk bytes per delivered byte, and the 99.9th percentile and maximum of the iterations in ms."""
    server.restart(signal.SIGTERM)
    os.sync()
    for path in itertools.chain(server.store.glob("commitlog/0*"), server.store.glob("consumequeue/*/*/0*")):
        with open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    read_before, iterations_before = _disk_bytes(server), array.array("Q", server.iterations.read_bytes())
    report = load.bench(server, "consume", topic)
    iterations = array.array("Q", server.iterations.read_bytes())
    counts = [now - before for now, before in zip(iterations, iterations_before, strict=True)]
    up_to = list(itertools.accumulate(counts))
    shares = [BUCKET_MS * (1 + next(i for i, n in enumerate(up_to) if n >= share * up_to[-1])) for share in (0.999, 1)]
    return report["messagesPerSecond"], (_disk_bytes(server) - read_before) / (report["messages"] * SIZE), *shares


def measure(options):
    with tempfile.TemporaryDirectory() as folder:
        library = Path(folder) / "loop_iterations.so"
        subprocess.run(
            ["gcc", "-O2", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("loop_iterations.c")], check=True
        )
        with started(*(_observed(make, library) for make in gantries(options))) as servers:
            for server in servers:
                _fill(server, int(options.stored_gb * 1e9 / SIZE / 4))
            rows = []
            for case, topic in TOPICS.items():
                rounds = [[_replay(server, topic) for server in servers] for _ in range(options.rounds)]
                for server, runs in zip(servers, zip(*rounds, strict=True), strict=True):
                    rate, read, usual, longest = map(statistics.median, zip(*runs, strict=True))
                    rows.append([f"{case}: {server.name}", f"{rate:,.0f}", f"{read:.1f}", f"{usual:.2f}", f"{longest:.2f}"])
    header = ["topic", "messages/s", "disk bytes per body byte", "iteration, p99.9 in ms", "longest, ms"]
    text = (
        "A consumer reads the eight queues of a topic, with messages of 1 KiB and an empty page cache. "
        "An iteration is the CPU time of the log's event loop between two polls of its sockets."
    )
    return "\n\n".join(("## Replay from disk", text, markdown.table(header, rows)))

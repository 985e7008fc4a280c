# SPDX-License-Identifier: Apache-2.0
"""What tiered storage costs a producer, and how fast it uploads to a distant bucket and replays from it."""

import os
import re
import signal
import socket
import statistics
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import chain
from pathlib import Path

import distant_bucket
import load
import markdown
from servers import Gantry, cpu_seconds, resident_mb, started
from wire import remoting
from wire.framework import send_ext

FILE_BYTES, LARGE_FILE_BYTES = 32 << 20, 256 << 20
FRAMES = 50_000  # with distinct random bodies, so that nothing compresses
REPLAY_ROUNDS = 4


class Tiered(Gantry):
    def __init__(self, work, variables, programs, file_bytes=FILE_BYTES):
        super().__init__(work, f"mappedFileSizeCommitLog={file_bytes}", "tierLocalTime=0", "tierRecoveryInterval=0",
                         f"tierPlace=s3://backups{work}")
        self.variables, self.programs = variables, programs

    def broker_command(self):
        program, *arguments = super().broker_command()[0]
        if self.programs:
            program = str(self.programs / Path(program).name)
        return [program, *arguments], {**os.environ, **self.variables}

    def restart_with(self, variables):
        self.variables = variables
        self.restart(signal.SIGTERM)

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


def _send_ns(server, frames, rounds):
    os.sync()
    before = cpu_seconds(server.restartable.child.pid)
    _send(server, frames, rounds)
    server.wait_for_uploads() if isinstance(server, Tiered) else time.sleep(1)
    return 1e9 * (cpu_seconds(server.restartable.child.pid) - before) / (rounds * FRAMES)


def _topic(servers, name, queues, size=1024):
    """Creates it, and returns sends to it."""
    for server in servers:
        load.create_topic(server, name, queues)
    return _frames([(name, queue) for queue in range(queues)], size)


def _send_rows(builds, options):
    for tls, size, rounds in ((True, 1024, 3), (True, 128, 6), (False, 1024, 3)):
        with (distant_bucket.running(tls) as variables,
              started(lambda work: Gantry(work, f"mappedFileSizeCommitLog={FILE_BYTES}"),
                      *(partial(Tiered, variables=variables, programs=programs) for programs in builds)) as servers):
            frames = _topic(servers, "Sends", 8, size)
            costs = [[_send_ns(server, frames, rounds) for server in servers] for _ in range(1 + options.rounds)][1:]
            local, *tiered = map(statistics.median, zip(*costs, strict=True))
            yield [f"CPU per send of {size:,} B, {'HTTPS' if tls else 'HTTP'}, relative to {local:,.0f} ns without tiering",
                   *(f"{each / local:.2f}" for each in tiered)]


def _upload_rate(server, frames, rounds):
    """Of a backlog that has grown while the broker could not use the bucket."""
    variables = server.variables
    server.restart_with({**variables, "AWS_S3_ADDRESSING_STYLE": "invalid"})
    _send(server, frames, rounds)
    os.sync()
    server.restart_with(variables)
    while server.metric("gantry_tier_requests_total get") < 2:  # the first one only checks the owner
        time.sleep(0.01)
    began, pending = time.monotonic(), server.metric("gantry_tier_pending_bytes")
    while server.metric("gantry_tier_pending_bytes") > 0:
        time.sleep(0.05)
    return pending / (time.monotonic() - began) / 1e6


def _replay(server, command, topic, seconds):
    server.restart(signal.SIGTERM)
    report = load.bench(server, command, topic, "--seconds", seconds, "--count", REPLAY_ROUNDS * FRAMES, may_refuse=True)
    downloaded = server.metric('gantry_tier_transferred_bytes_total "in"') / (1024 * max(1, report["messages"]))
    return f"{report['messagesPerSecond'] * 1024 / 1e6:.1f} ({downloaded:.2f}; {resident_mb(server, peak=True):.0f})"


def _transfer_rows(builds, options):
    for file_bytes in (FILE_BYTES, LARGE_FILE_BYTES):
        with (distant_bucket.running(tls=True) as variables,
              started(*(partial(Tiered, variables=variables, programs=each, file_bytes=file_bytes)
                        for each in builds)) as servers):
            widths, files = (1, 1000), f"log files of {file_bytes >> 20} MiB"
            for queues in widths:
                frames = _topic(servers, f"Queues{queues}", queues)
                # Repeated bodies would meet in one block, and compress.
                places = [(f"Queues{queues}", queue) for queue in range(queues)]
                for each in chain([frames], (_frames(places, 1024) for _ in range(REPLAY_ROUNDS - 1))):
                    for server in servers:
                        _send(server, each, 1)
                for server in servers:
                    server.wait_for_uploads()
            frames = _topic(servers, "Filler", 8)  # also pushes the other topics out of the local log
            rounds = max(4, 1 + 2 * file_bytes // (1024 * FRAMES))
            yield [f"uploads, {files}, MB/s", *(f"{_upload_rate(server, frames, rounds):.0f}" for server in servers)]
            for server in servers:
                while load.gantry(server, "tier", "status")["brokerSets"][0]["localBytes"] > 2 * file_bytes:
                    time.sleep(0.5)
            for queues in widths:
                for name, command in (("pull", "consume"), ("POP", "pop")):
                    yield [f"replay of {queues:,} queue{'s' * (queues > 1)} by {name}, {files}, MB/s",
                           *(_replay(server, command, f"Queues{queues}", max(3, options.seconds)) for server in servers)]


def measure(options):
    builds = dict([("Gantry", None), *([options.baseline] if options.baseline else [])])
    rows = []
    for part in (_send_rows, _transfer_rows):
        for row in part(builds.values(), options):
            print(f"  {row}", flush=True)
            rows.append(row)
    text = (
        "The bucket is a server on the same machine that takes 50 ms per request and 90 MB/s per connection. It uses HTTPS "
        "unless the row says otherwise. Bodies are random, and recovery points are off. Sends include their uploads. "
        "Uploads and replays are single runs with bodies of 1 KiB. Replays start with an empty cache; "
        "in parentheses are the downloaded bytes per body byte, and the peak memory in MiB."
    )
    return "\n\n".join(("## Tiered storage", text, markdown.table(["case", *builds], rows)))

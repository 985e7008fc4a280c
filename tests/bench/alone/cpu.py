# SPDX-License-Identifier: Apache-2.0
"""The server's CPU time per message. Unlike throughput, it does not depend on a load generator that shares the CPUs."""

import itertools
import statistics
from typing import NamedTuple

import load
import markdown
from peers import Kafka, Nats, Peer
from servers import Apache, Limit, cpu_seconds, gantries, started

PLOT = "images/cpu-per-message.svg"
GROUPS = itertools.count()


class Case(NamedTuple):
    name: str
    size: int
    batch: int
    count: int
    then_read: str = ""


CASES = (
    Case("single sends, 128 B", 128, 1, 1_500_000),
    Case("batched sends, 128 B", 128, 128, 3_000_000, "reads, 128 B"),
    Case("batched sends, 1 KiB", 1024, 16, 600_000, "reads, 1 KiB"),
)
POPS = "POP and acknowledgement, 128 B"
ROWS = (*(case.name for case in CASES), *(case.then_read for case in CASES if case.then_read), POPS)


def _send(server, topic, case, count):
    if isinstance(server, Peer):
        return server.send(topic, case.size, count, case.batch)
    window = ("--batch", case.batch, "--inflight", 8) if case.batch > 1 else ("--inflight", 64)
    return load.bench(server, "produce", topic, "--size", case.size, "--count", count, *window)


def _read(server, topic, count):
    if isinstance(server, Peer):
        return server.read(topic, count)
    return load.bench(server, "consume", topic, "--count", count)


def _pop(server, topic, count):
    load.bench(server, "pop", topic, "--connections", 16, "--group", f"pop-{next(GROUPS)}", "--count", count)


def _round(server, number, options):
    """Nanoseconds per message, by row."""
    pid = server.process.pid if isinstance(server, Limit) else server.restartable.child.pid

    def cost(work, *arguments):
        before = cpu_seconds(pid)
        work(server, *arguments)
        return 1e9 * (cpu_seconds(pid) - before) / arguments[-1]

    found = {}
    for index, case in enumerate(CASES):
        if case.batch > 1 and isinstance(server, Nats):
            continue
        topic, count = f"t{number}x{index}", case.count // (100 if options.quick else 1)
        if case.batch == 1 and isinstance(server, Peer | Apache):
            count //= 8
        if not isinstance(server, Peer | Limit):
            load.create_topic(server, topic)
        found[case.name] = cost(_send, topic, case, count)
        if isinstance(server, Nats):
            found[CASES[1].then_read] = cost(_read, topic, count)
        elif case.then_read and not isinstance(server, Limit):
            found[case.then_read] = cost(_read, topic, count)
        if index == 1 and not isinstance(server, Peer | Limit):
            found[POPS] = cost(_pop, topic, count // 20)
    return found


def _medians(make, options):
    """The first round warms the server up."""
    with started(make) as (server,):
        rounds = [_round(server, number, options) for number in range(1 + options.rounds)][1:]
    medians = {row: statistics.median(one[row] for one in rounds) for row in rounds[0]}
    print(f"  {server.name}: " + "; ".join(f"{row} {ns:,.0f} ns" for row, ns in medians.items()), flush=True)
    return server.name, medians


def measure(options):
    peers = () if options.no_peers else (Apache, Kafka, Nats)
    costs = dict(_medians(make, options) for make in (*gantries(options), *peers, Limit))
    by_row = {row: {name: of[row] for name, of in costs.items() if row in of} for row in ROWS}
    rows = [[row, *(f"{found[name]:,.0f}" if name in found else "–" for name in costs)] for row, found in by_row.items()]
    parts = [
        "## CPU time per message",
        "The server's CPU time in nanoseconds, over all its threads. Each server runs alone, with eight queues or partitions, "
        "and acknowledges without syncing. Kafka and NATS are driven by their own load tools. A batch has 128 messages of 128 B, "
        "or 16 of 1 KiB. Reads come from the page cache. RocketMQ's clients ask for 32 messages at a time, while Kafka sends "
        "whole batches without looking at them.",
        markdown.table(["case", *costs], rows),
    ]
    if options.markdown:
        plot = options.markdown.parent / PLOT
        plot.parent.mkdir(exist_ok=True)
        plot.write_text(markdown.bar_chart(by_row, list(costs), "ns"), encoding="utf-8")
        parts.append(f"![CPU time per message]({PLOT})")
    return "\n\n".join(parts)

# SPDX-License-Identifier: Apache-2.0
"""Gantry beside Apache RocketMQ and the machine's limit. Servers and cases take turns, so that all share the machine's moods."""
import itertools
import statistics
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, NamedTuple

import load
from servers import Apache, Gantry, Limit, pids, resident_mb, started
from warm_up import warm_up

GROUPS = itertools.count()
SYNC_FLUSH = "flushDiskType=SYNC_FLUSH"
HEADER = ("| case | unit | Gantry | Apache RocketMQ 5.5.1 | limit | × Apache | of limit |", "|---|---|---:|---:|---:|---:|---:|")


class Case(NamedTuple):
    name: str
    figure: str
    run: Callable  # of a server and the seconds that a run takes about; returns the figure
    has_limit: bool = False
    is_synced: bool = False
    needs_warm_up: bool = True  # False: an earlier case runs the same code

    @property
    def less_is_better(self):
        return self.figure.startswith("µs")


def sends(*arguments, size=128):
    def run(server, seconds):
        return load.bench(server, "produce", "Sent", "--size", size, "--connections", 4, "--inflight", 64,
                          "--seconds", seconds, *arguments)["messagesPerSecond"]
    return run


def one_at_a_time(server, seconds):
    report = load.bench(server, "produce", "Sent", "--size", 128, "--connections", 1, "--inflight", 1, "--seconds", seconds)
    return report["latencyUs"]["p50"]


def batches(inflight):
    def run(server, seconds):
        return load.bench(server, "produce", "Sent", "--size", 128, "--batch", 32, "--connections", 4, "--inflight", inflight,
                          "--seconds", seconds)["messagesPerSecond"]
    return run


def stored(seconds):
    """How many messages there are to receive."""
    return 600_000 * seconds


def fill(server, seconds):
    """Messages of two regions, mixed."""
    def produce(region):
        load.bench(server, "produce", "Stored", "--size", 128, "--batch", 32, "--inflight", 4, "--property", f"region={region}",
                   "--count", stored(seconds) // 2)
    with ThreadPoolExecutor() as pool:
        list(pool.map(produce, ("eu", "us")))


def pulls(*arguments):
    def run(server, _):
        return load.bench(server, "consume", "Stored", *arguments)["messagesPerSecond"]
    return run


def examined(server, seconds):
    """The answers are empty, so it shows the cost of filtering without that of the network."""
    return stored(seconds) / load.bench(server, "consume", "Stored", "--sql", "region = 'none'")["seconds"]


def pops(server, seconds):
    """By a new group each time, which begins with the first message."""
    return load.bench(server, "pop", "Stored", "--connections", 16, "--group", f"pop-{next(GROUPS)}",
                      "--count", stored(seconds) // 10)["messagesPerSecond"]


def requests(server, seconds):
    return load.bench(server, "request", "Asked", "--size", 128, "--inflight", 16, "--seconds", seconds)["messagesPerSecond"]


SENDS = (
    Case("sends of 128 B", "messages/s", sends(), has_limit=True),
    Case("sends of 1 KiB", "messages/s", sends(size=1024), has_limit=True, needs_warm_up=False),
    Case("sends of 128 B, one at a time", "µs, median", one_at_a_time, has_limit=True, needs_warm_up=False),
    Case("sends of 128 B in batches of 32", "messages/s", batches(8), has_limit=True),
    Case("sends of 128 B, SYNC_FLUSH both", "messages/s", sends(), has_limit=True, is_synced=True),
)
RECEIVES = (
    Case("pulls", "messages/s", pulls()),
    Case("POP, each message acknowledged", "messages/s", pops),
)
FEATURES = (
    Case("pulls, SQL92 filter matching half", "messages/s", pulls("--sql", "region = 'eu'")),
    Case("pulls, SQL92 filter matching none", "messages examined/s", examined),
    Case("sends of timer messages", "messages/s", sends("--deliver-after", "1h")),
    Case("request-reply", "replies/s", requests),
)


def _compare(cases, options, servers, synced=()):
    """Rows of the table. `servers` and `synced` each are the limit, Apache RocketMQ and Gantry."""
    seconds = max(options.seconds // 2, 1)
    runs = {case: {server: [] for server in (synced if case.is_synced else servers)[0 if case.has_limit else 1:]} for case in cases}
    for case in cases:
        *_, apache, gantry = runs[case]
        if case.needs_warm_up:
            options.turns.give(apache)
            warm_up(options, case.name, pids(apache), lambda: case.run(apache, seconds) ** (-1 if case.less_is_better else 1))
            options.turns.give(gantry)
            case.run(gantry, seconds)
    for number in range(options.rounds):
        for case in cases[::-1 if number % 2 else 1]:
            for server, figures in runs[case].items():
                options.turns.begin(server)
                figures.append(case.run(server, seconds))
            print(f"  {case.name}, {case.figure}: " + ", ".join(f"{server.name} {figures[-1]:,.0f}" for server, figures in runs[case].items()), flush=True)
    return [_row(case, {server.name: statistics.median(figures) for server, figures in runs[case].items()}) for case in cases]


def _row(case, figures):
    ours, peer, limit = (figures.get(kind.name) for kind in (Gantry, Apache, Limit))

    def ratio(one, other):
        return other / max(one, 1) if case.less_is_better else one / max(other, 1)
    cells = (case.name, case.figure, f"{ours:,.0f}", f"{peer:,.0f}", f"{limit:,.0f}" if limit else "–",
             f"{ratio(ours, peer):.2f}", f"{100 * ratio(ours, limit):.0f} %" if limit else "–")
    return f"| {' | '.join(cells)} |"


def _receive(cases, options, servers, topics):
    for broker in servers[1:]:
        options.turns.create_topics(broker, topics)
        fill(broker, max(options.seconds // 2, 1))
    return _compare(cases, options, servers)


def measure(options):
    makers = (Limit, Gantry, lambda work: Limit(work, disk=True), lambda work: Gantry(work, SYNC_FLUSH))
    with started(*makers) as (limit, gantry, synced_limit, synced_gantry):
        idle = resident_mb(gantry)
        apache = options.turns.apache()
        servers, synced = (limit, apache, gantry), (synced_limit, options.turns.apache(SYNC_FLUSH), synced_gantry)
        for broker in (*servers[1:], *synced[1:]):
            options.turns.create_topics(broker, ["Sent"])
        rows = _compare(SENDS, options, servers, synced)
        busy = {broker: resident_mb(broker) for broker in (gantry, apache)}
        rows += _receive(RECEIVES, options, servers, ["Stored"])
    return "\n".join((
        "## Throughput and memory", "",
        "Producers have 256 messages in flight, or 32 batches. Consumers read messages of 128 B from memory. The *limit* is a "
        "server that only frames, copies and responds; for `SYNC_FLUSH`, it also writes and syncs. "
        "For small messages, the client's own speed bounds it.", "", *HEADER,
        *rows, "",
        f"Resident memory: {idle:.0f} MB idle on an empty store, {busy[gantry]:.0f} MB after the sends "
        f"(Apache RocketMQ: {apache.idle_mb:.0f} MB and {busy[apache]:.0f} MB, which includes its mapped log files)."))


def measure_features(options):
    apache = options.turns.apache("enablePropertyFilter=true")  # not the JVM whose store has the messages of other cases
    with started(Gantry) as (gantry,):
        rows = _receive(FEATURES, options, (None, apache, gantry), ["Sent", "Stored", "Asked"])
    return "\n".join(("## Filters, timers and request-reply", "", *HEADER, *rows))

# SPDX-License-Identifier: Apache-2.0
"""What a message costs a broker, and how much of that falls on its shard."""

import functools
import itertools
import os
import statistics
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import grpc_calls
import load
import markdown
from driver import install, target
from servers import started
from threads import Cluster, Cost, CountedBroker, TimedBroker

GROUPS = itertools.count()
SLOWDOWN = 40  # callgrind gets this many times fewer messages


class Case(NamedTuple):
    name: str
    count: int
    run: Callable  # takes a cluster and a count, and returns the number of messages


def bench(*arguments):
    return lambda cluster, count: load.bench(cluster, *arguments, "--count", count)["messages"]


def sends(inflight):
    return bench("produce", "Sent", "--size", 128, "--inflight", inflight)


def pops(cluster, count):
    return bench("pop", "Batched", "--connections", 16, "--group", f"pop-{next(GROUPS)}")(cluster, count)


def grpc_sends(cluster, count):
    before = grpc_calls.stored(cluster)
    subprocess.run(grpc_calls.load_command(cluster, cluster.grpc, f"--requests={count}"), check=True, capture_output=True)
    return grpc_calls.stored(cluster) - before


BATCHES = Case("batches of 32", 640_000, bench("produce", "Batched", "--size", 128, "--batch", 32, "--inflight", 8))
ALONE = (
    Case("single sends", 200_000, sends(64)),
    BATCHES,
    Case("pulls", 640_000, bench("consume", "Batched")),
    Case("POP and ack", 100_000, pops),
    Case("gRPC sends", 60_000, grpc_sends),
)
REPLICATED = tuple(Case(f"{inflight} in flight", count, sends(inflight)) for inflight, count in ((8, 60_000), (64, 200_000)))


def costs_of(cluster, case, count):
    """Per message, for each broker."""
    os.sync()  # so that no broker is slowed by the write-back of another
    for broker in cluster.brokers:
        broker.begin()
    messages = case.run(cluster, count)
    costs = [Cost(*(part / messages for part in broker.end())) for broker in cluster.brokers]
    cluster.check_leader()
    return costs


def medians(options, cases, builds, **shape):
    """The Cost by case name, index of the build and index of the broker. The builds take turns."""
    is_timed = shape["kind"] is TimedBroker
    samples = {}
    with started(*(functools.partial(Cluster, programs=folder, **shape) for folder in builds)) as clusters:
        for cluster in clusters:
            for topic in ("Sent", "Batched"):
                load.create_topic(cluster, topic)
            if is_timed and not options.quick:
                BATCHES.run(cluster, BATCHES.count)  # fills the tail cache
        for number, case in itertools.product(range(options.rounds if is_timed else 1), cases):
            count = case.count if is_timed and not options.quick else case.count // SLOWDOWN
            for build, cluster in list(enumerate(clusters))[:: 1 if number % 2 else -1]:
                for member, cost in enumerate(costs_of(cluster, case, count)):
                    samples.setdefault((case.name, build, member), []).append(cost)
    return {key: Cost(*map(statistics.median, zip(*found, strict=True))) for key, found in samples.items()}


def rows(options, cases, roles):
    builds = [Path(target.program("gantry-broker")).parent, *([options.baseline[1]] if options.baseline else [])]
    members = 1 if len(roles) == 1 else 3
    inline, threaded = (medians(options, cases, builds, kind=TimedBroker, members=members, shards=shards) for shards in (1, 3))
    counted = medians(options, cases, builds[:1], kind=CountedBroker, members=members, shards=3)
    for (member, role), case in itertools.product(enumerate(roles), cases):
        own, baseline = (case.name, 0, member), (case.name, 1, member)
        cells = [
            f"{found[own][part]:,.0f}" + (f" ({found[own][part] / found[baseline][part]:.2f})" if baseline in found else "")
            for found, part in ((inline, 0), (threaded, 0), (threaded, 1), (counted, 0), (counted, 1))
        ]
        total, shard = threaded[own]
        yield [role + case.name, *cells, f"{round(1e9 / shard, -3):,.0f}", f"{total / shard:.1f}"]


def measure(options):
    install.need_tool("h2load", "nghttp2-client")
    install.need_tool("valgrind", "valgrind")
    header = [
        "case",
        "ns, `shards=1`",
        "ns, all threads",
        "ns, shard",
        "instructions, all threads",
        "instructions, shard",
        "bound, messages/s",
        "usable cores",
    ]
    ratios = (
        f" Parentheses give the ratio to {options.baseline[0]}, which takes turns with this build." if options.baseline else ""
    )
    parts = (
        "## CPU per message",
        f"Messages have 128 B. All columns but the first use `shards=3`.{ratios} Producers have four connections, each with 64 "
        "requests or 8 batches in flight. The rows for a leader and a follower show single sends to a set of three, by "
        "requests in flight per connection. Timed consumers read from the page cache. Callgrind counts the instructions "
        "outside the kernel, in a shorter run whose consumers read from the tail cache.",
        markdown.table(header, [*rows(options, ALONE, [""]), *rows(options, REPLICATED, ["leader, ", "follower, "])]),
        "A broker has one shard, so the shard's time bounds its rate. *Usable cores* is the time of all threads divided by "
        "the shard's. Both are bounds, not measured scaling: they omit the traffic between many cores.",
    )
    return "\n\n".join(parts)

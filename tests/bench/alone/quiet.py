# SPDX-License-Identifier: Apache-2.0
"""How long a producer that sends little waits for its answers, alone and beside clients that keep the broker busy."""
import statistics

import load
from busy_clients import BusyClients, large_headers, newcomers
from servers import Apache, Gantry, alone, pids, started
from warm_up import warm_up

RATE = 200
BESIDE = {
    "none": None,
    "500 clients a second that connect, send a heartbeat and leave": newcomers,
    "2,000 connections that each send a message with 16 kB of properties a second": large_headers,
}


def quiet_p99(server, seconds):
    report = load.bench(server, "produce", "Quiet", "--size", 128, "--rate", RATE, "--connections", 1, "--seconds", seconds)
    return report["latencyUs"]["p99"]


def _measure(server, clients, seconds):
    """The producer's p99, and which share of the others' load was there."""
    if clients is None:
        return quiet_p99(server, seconds), 1.0
    with BusyClients(clients(server)) as busy:
        p99 = quiet_p99(server, seconds)
    return p99, busy.share


def _row(beside, ours, peers):
    """Of runs of Gantry and of Apache RocketMQ."""
    cells, medians = [], []
    for runs in (ours, peers):
        p99, share = (statistics.median(values) for values in zip(*runs))
        medians.append(p99)
        cells.append(f"{p99:,.0f}" + (f" with {100 * share:.0f} % of that load" if share < 0.9 else ""))
    return f"| {beside} | {' | '.join(cells)} | {medians[1] / max(medians[0], 1):.2f} |"


def measure(options):
    lines = ["## Latency with many clients", "",
             f"The p99 latency in µs of one producer at {RATE} messages/s (Gantry with `shards=3`):", "",
             "| other load | Gantry | Apache RocketMQ 5.5.1 | × Apache |", "|---|---:|---:|---:|"]
    with started(Apache, lambda work: Gantry(work, "shards=3")) as servers:
        for server in servers:
            for topic in ("Quiet", "Busy"):
                load.create_topic(server, topic)
            load.bench(server, "produce", "Quiet", "--size", 128, "--seconds", options.seconds)  # warm
        for beside, clients in BESIDE.items():
            warm_up(options, beside, pids(servers[0]), lambda: 1 / _measure(servers[0], clients, options.seconds)[0])
        runs = {(beside, server.name): [] for beside in BESIDE for server in servers}
        for _ in range(options.rounds):
            for beside, clients in BESIDE.items():
                for server in servers:
                    with alone(server, servers):
                        runs[beside, server.name].append(_measure(server, clients, options.seconds))
    lines += [_row(beside, runs[beside, Gantry.name], runs[beside, Apache.name]) for beside in BESIDE]
    return "\n".join(lines)

# SPDX-License-Identifier: Apache-2.0
"""The whole distribution of the time from sending to arrival, and how late the machine woke a thread meanwhile."""
import json
import statistics
import subprocess

import load
from driver import target
from servers import Apache, Gantry, alone, pids, started
from warm_up import warm_up

RATE = 2000
PERCENTILES = ("p50", "p99", "p99.9")


def _end_to_end(server, seconds):
    report = load.bench(server, "e2e", "Latency", "--size", 128, "--rate", RATE, "--connections", 1, "--warmup", 1,
                        "--seconds", seconds)
    return report["received"]["endToEndUs"]


def _beside_wakeup(server, seconds):
    """The same, and the lateness of a thread that only sleeps."""
    command = [target.program("wakeup"), str(seconds + 1)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as sleeper:
        latency = _end_to_end(server, seconds)
        late = json.loads(sleeper.stdout.read())["late_us"]
    return latency, late


def measure(options):
    rounds = {Gantry.name: [], Apache.name: [], "late": []}
    with started(Apache, Gantry) as (apache, gantry):
        for server in (apache, gantry):
            load.create_topic(server, "Latency")
            _end_to_end(server, options.seconds)  # warm
        warm_up(options, "latency", pids(apache), lambda: 1 / _end_to_end(apache, 2)["p99"])
        for _ in range(options.rounds):
            with alone(apache, (apache, gantry)):
                rounds[apache.name].append(_end_to_end(apache, options.seconds))
            with alone(gantry, (apache, gantry)):
                latency, late = _beside_wakeup(gantry, options.seconds)
                rounds[gantry.name].append(latency)
                rounds["late"].append(late)
    lines = ["## End-to-end latency", "",
             f"Latency in µs at {RATE:,} messages/s, with the other broker stopped. *Wake-up delay* is the scheduling delay of a "
             "sleeping thread during Gantry's run.", "",
             "| percentile | Gantry | Apache RocketMQ 5.5.1 | × Apache | wake-up delay |", "|---|---:|---:|---:|---:|"]
    for percentile in PERCENTILES:
        ours, peer, late = (statistics.median(one[percentile] for one in rounds[who]) for who in (Gantry.name, Apache.name, "late"))
        lines.append(f"| {percentile} | {ours:,.0f} | {peer:,.0f} | {peer / max(ours, 1):.2f} | {late:,.0f} |")
    return "\n".join(lines)

# SPDX-License-Identifier: Apache-2.0
"""Whether large tables make a broker pause: a lone sender's delays before and after they are filled."""

import statistics

import load
import many_topics
import markdown
from servers import gantries, started

RATE = 1000


def _p999(options, server):
    def run(warm_up_seconds):
        options.turns.begin(server)
        lone = ("--connections", 1, "--inflight", 1, "--rate", RATE, "--size", 512)
        report = load.bench(server, "produce", "Probe", *lone, "--warmup", warm_up_seconds, "--seconds", 1.5 * options.seconds)
        return report["latencyUs"]["p99.9"]

    runs = [run(0.2 if number else options.seconds) for number in range(options.rounds)]
    print(f"  {server.name}: p99.9 {runs} µs", flush=True)
    return statistics.median(runs)


def measure(options):
    topics = 500 if options.quick else 5000
    rows = []
    for make in gantries(options):
        with started(make) as (server,):
            load.create_topic(server, "Probe")
            empty = _p999(options, server)
            many_topics.fill(server, topics, topics)
            full = _p999(options, server)
            rows.append([server.name, f"{empty:,.0f}", f"{full:,.0f}", f"{full / empty:.1f}"])
    text = (
        f"One connection sends {RATE:,} messages/s, one at a time; delays count from when a send was due. Each topic has "
        f"{many_topics.QUEUES} queues with messages, and a group that has committed offsets in them."
    )
    header = ["p99.9 of a send, µs", "empty broker", f"{topics:,} topics and groups", "ratio"]
    return "\n\n".join(("## Large tables", text, markdown.table(header, rows)))

# SPDX-License-Identifier: Apache-2.0
"""What deduplication and quotas cost a send, and how closely a synchronous producer follows its quota."""

import os
import statistics

import load
import markdown
from servers import Gantry, cpu_seconds, gantries, started

QUOTA = 500
TOPICS = {"neither": "Plain", "`dedup=true`": "Once", "a quota that is not reached": "Limited"}


def _send_ns(server, topic, count):
    os.sync()
    before = cpu_seconds(server.restartable.child.pid)
    load.bench(server, "produce", topic, "--size", 128, "--inflight", 64, "--count", count)
    return 1e9 * (cpu_seconds(server.restartable.child.pid) - before) / count


def measure(options):
    count = 20_000 if options.quick else 200_000
    with started(Gantry, Gantry, *gantries(options)) as servers:
        _, _, limited, *baselines = servers
        topics = {**TOPICS, **{f"neither, in {baseline.name}": "Plain" for baseline in baselines}}
        cases = list(zip(servers, topics.values(), strict=True))
        for server, topic in cases:
            load.gantry(server, "topic", "create", topic, *(("--attribute", "dedup=true") if topic == "Once" else ()))
        load.gantry(limited, "quota", "set", "--topic", "Limited", "--send-rate", 10**9)
        rounds = [[_send_ns(*case, count) for case in cases] for _ in range(3 * options.rounds)]
        load.gantry(limited, "quota", "set", "--topic", "Limited", "--send-rate", QUOTA)
        synchronous = ("produce", "Limited", "--connections", 1, "--inflight", 1, "--seconds")
        load.bench(limited, *synchronous, 1)  # empties the bucket
        report = load.bench(limited, *synchronous, options.seconds)
    rows = []
    for i, name in enumerate(topics):
        low, ratio, high = statistics.quantiles(each[i] / each[0] for each in rounds)
        rows.append([name, f"{statistics.median(each[i] for each in rounds):,.0f}", f"{ratio:.2f}", f"{low:.2f} to {high:.2f}"])
    text = (
        f"The broker's CPU time per single send of 128 B. With a quota of {QUOTA} messages/s, a synchronous producer sends "
        f"{report['messagesPerSecond']:.0f} per second, with {report['errors']} errors."
    )
    return "\n\n".join(("## Deduplication and quotas", text, markdown.table(["topic with", "ns", "ratio", "quartiles"], rows)))
